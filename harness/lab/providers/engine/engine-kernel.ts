// Removes what a Docker Engine leaves in the kernel: docker0, Docker's firewall chains and the rules that jump to them, the
// FORWARD policy and IP forwarding. Other rules are not changed.
import { runLocal } from '../../../hosts/local.ts';

const IPTABLES_PROGRAMS = ['iptables', 'ip6tables'] as const;
const IP_FORWARD_PATH = '/proc/sys/net/ipv4/ip_forward';
const DOCKER_BRIDGE = 'docker0';

export interface KernelNetworkState {
  readonly hadBridge: boolean;
  readonly ipForward: string;
  /** The output of iptables-save and ip6tables-save. It is empty for a program that is not installed. */
  readonly rules: Readonly<Record<(typeof IPTABLES_PROGRAMS)[number], string>>;
}

/** @param prefix the prefix of every command, such as `nsenter --net=<path>` */
export async function readKernelState(prefix: readonly string[]): Promise<KernelNetworkState> {
  const [iptables, ip6tables] = await Promise.all(
    IPTABLES_PROGRAMS.map((family) => dumpIptablesRules(prefix, family)),
  );
  return {
    hadBridge: await hasBridge(prefix),
    ipForward: (await runLocal([...prefix, 'cat', IP_FORWARD_PATH])).stdout.trim(),
    rules: { iptables: iptables ?? '', ip6tables: ip6tables ?? '' },
  };
}

/** Reverts the Docker Engine's changes to the kernel's network state. The operation is idempotent. */
export async function restoreKernelState(
  before: KernelNetworkState,
  prefix: readonly string[],
): Promise<void> {
  for (const family of IPTABLES_PROGRAMS) {
    const script = undoDockerRules(before.rules[family], await dumpIptablesRules(prefix, family));
    if (script !== '')
      await runLocal([...prefix, `${family}-restore`, '--noflush', '--wait', '10'], { stdin: script });
  }
  if (!before.hadBridge && (await hasBridge(prefix)))
    await runLocal([...prefix, 'ip', 'link', 'delete', DOCKER_BRIDGE]);
  await runLocal([...prefix, 'tee', IP_FORWARD_PATH], { stdin: `${before.ipForward}\n` });
}

async function dumpIptablesRules(prefix: readonly string[], family: string): Promise<string> {
  try {
    return (await runLocal([...prefix, `${family}-save`])).stdout;
  } catch {
    return '';
  }
}

async function hasBridge(prefix: readonly string[]): Promise<boolean> {
  const argv = [...prefix, 'ip', 'link', 'show', 'dev', DOCKER_BRIDGE];
  return (await runLocal(argv, { acceptExitCodes: [0, 1] })).exitCode === 0;
}

interface IptablesTable {
  /** Maps each chain to its policy. User-defined chains have the policy "-". */
  readonly policies: Map<string, string>;
  readonly rules: string[];
}

/**
 * Compares two outputs of iptables-save and returns the input of iptables-restore --noflush that removes Docker's rules; empty
 * if there are none. Keeps chains that existed before, and a DOCKER-USER chain with user-defined rules.
 */
export function undoDockerRules(before: string, after: string): string {
  const formerTables = parseIptablesSave(before);
  return [...parseIptablesSave(after)]
    .map(([name, table]) => {
      const lines = undoLinesForTable(formerTables.get(name) ?? { policies: new Map(), rules: [] }, table);
      return lines.length === 0 ? '' : [`*${name}`, ...lines, 'COMMIT', ''].join('\n');
    })
    .join('');
}

function undoLinesForTable(former: IptablesTable, table: IptablesTable): readonly string[] {
  const chains = [...table.policies.keys()].filter(
    (chain) => isDockerChain(chain) && !former.policies.has(chain) && !hasUserDefinedRules(chain, table),
  );
  const rules = table.rules.filter((rule) => isDockerRule(rule, chains) && !former.rules.includes(rule));
  const policy = former.policies.get('FORWARD') ?? 'ACCEPT';
  return [
    ...((table.policies.get('FORWARD') ?? policy) === policy ? [] : [`:FORWARD ${policy} [0:0]`]),
    ...rules.map((rule) => rule.replace(/^-A /, '-D ')),
    ...chains.map((chain) => `-F ${chain}`),
    ...chains.map((chain) => `-X ${chain}`),
  ];
}

function isDockerChain(chain: string): boolean {
  return /^DOCKER(-|$)/.test(chain);
}

function hasUserDefinedRules(chain: string, table: IptablesTable): boolean {
  const ownRule = `-A ${chain} -j RETURN`;
  return (
    chain === 'DOCKER-USER' && table.rules.some((rule) => rule.startsWith(`-A ${chain} `) && rule !== ownRule)
  );
}

/** Returns whether a rule outside Docker's chains jumps to a chain that is being removed, or refers to docker0. */
function isDockerRule(rule: string, leavingChains: readonly string[]): boolean {
  const chain = rule.split(' ')[1] ?? '';
  if (isDockerChain(chain)) return false;
  const target = /(?:^| )-j (\S+)/.exec(rule)?.[1] ?? '';
  return leavingChains.includes(target) || new RegExp(`-[io] ${DOCKER_BRIDGE}( |$)`).test(rule);
}

function parseIptablesSave(text: string): Map<string, IptablesTable> {
  const tables = new Map<string, IptablesTable>();
  let table: IptablesTable = { policies: new Map(), rules: [] };
  for (const line of text.split('\n')) {
    if (line.startsWith('*')) {
      table = { policies: new Map(), rules: [] };
      tables.set(line.slice(1), table);
    } else if (line.startsWith(':')) {
      const [chain = '', policy = ''] = line.slice(1).split(' ');
      table.policies.set(chain, policy);
    } else if (line.startsWith('-A ')) {
      table.rules.push(line);
    }
  }
  return tables;
}
