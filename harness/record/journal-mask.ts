// Keeps secrets out of journals, and thus out of every report. Only the stored record of a cluster keeps the user's commands and passwords.
import type { Description } from '../domain/description.ts';
import { keepPassedSecret } from '../util/passed-secrets.ts';
import { createSecretMasker } from '../util/secrets.ts';

const MASKED_PLACEHOLDER = '(not told)';

/** The fields of a cluster description to mask, by parent key. Each holds a password, or a user's command that may contain a password. */
const SECRET_FIELDS_BY_PARENT: ReadonlyMap<string, readonly string[]> = new Map([
  ['keepalived', ['authPass']],
  ['power', ['off', 'on']],
  ['upgrade', ['kubeadm', 'kubelet', 'flags']],
  ['application', ['commands']],
  ['ssh', ['proxyCommand']],
]);

/**
 * Matches the strings that are searched for secrets: sentences, commands and URLs. Names and IDs are never masked, because healing and
 * judging depend on them.
 */
const FREE_TEXT_PATTERN = /[\s=]|:\/\/|^exec:/;

/** Returns a replacer for JSON.stringify that masks secrets. */
export function secretMaskingReplacer(cluster?: Description): (key: string, value: unknown) => unknown {
  if (cluster?.provision) keepPassedSecret(cluster.provision, cluster.hosts);
  const reached = cluster ? [...cluster.hosts, cluster.observer] : [];
  const withoutSecrets = createSecretMasker(reached.flatMap(({ ssh }) => ssh?.passwordFrom ?? []));
  const commands = cluster ? userCommandsOf(cluster).map(quotedCommandPattern) : [];
  return (key, value) => {
    if (typeof value === 'string' && (key === 'text' || FREE_TEXT_PATTERN.test(value)))
      return withoutSecrets(
        commands.reduce((text, command) => text.replace(command, MASKED_PLACEHOLDER), value),
      );
    const hidden = SECRET_FIELDS_BY_PARENT.get(key);
    if (!hidden || typeof value !== 'object' || value === null || Array.isArray(value)) return value;
    return Object.fromEntries(
      Object.entries(value).map(([name, one]) => [
        name,
        one !== undefined && hidden.includes(name) ? MASKED_PLACEHOLDER : one,
      ]),
    );
  };
}

/**
 * Returns the user's commands, which must be masked where errors quote them, with the longest first. A command without arguments is left
 * out, because it holds no secret and may be an ordinary word.
 */
function userCommandsOf({ hosts, observer, upgrade }: Description): readonly string[] {
  const commands = [
    ...hosts.flatMap(({ power }) => [power?.off, power?.on]),
    ...[...hosts, observer].map(({ ssh }) => ssh?.proxyCommand),
    ...(upgrade && 'kubeadm' in upgrade ? [upgrade.kubeadm, upgrade.kubelet] : []),
  ];
  return [...new Set(commands.flatMap((command) => command?.trim() ?? []))]
    .filter((command) => /\s/.test(command))
    .sort((one, other) => other.length - one.length);
}

/** Returns a pattern that matches the command even if it was quoted for a shell or indented, or ssh has replaced its %h and %p. */
function quotedCommandPattern(command: string): RegExp {
  const words = command
    .split(/[\s'\\]+/)
    .filter((word) => word !== '')
    .map((word) => word.replaceAll(/[$()*+.?[\]^{|}]/g, '\\$&').replaceAll(/%[hnpr]/g, '\\S{1,253}'));
  return new RegExp(words.join(String.raw`(?:\\[0-7]{3}|[\s'\\])+`), 'g');
}
