// Words the error for files that programs have rejected, with the cause of each rejection.
import { userFilesOn } from '../../../config/lab-files/host-files.ts';
import type { Description } from '../../../domain/description.ts';
import { UsageError } from '../../../util/errors.ts';
import { createSecretMasker } from '../../../util/secrets.ts';

export const MAX_LINES_QUOTED = 12;

export interface Rejection {
  readonly host: string;
  /** The headline, such as "haproxy rejects deploy/haproxy.cfg". */
  readonly what: string;
  /** The output of the program. */
  readonly words: string;
}

const DEFAULT_ADVICE =
  "correct the file; if production accepts it, compare its version of the program with the lab's in docs/your-files.md";

/** In these cases the file may well be right, and the lab differs from production. */
const ADVICE_BY_WORDS: readonly (readonly [words: RegExp, advice: (found: string) => string])[] = [
  [
    /(?<![\w.])(\/[\w./+-]*\w)(?!.*[\s'"(]\/).*(?:No such file or directory|: not found)/,
    (path) =>
      `the lab has no ${path}; add it to the key files, or create its folder with a line in etc/tmpfiles.d`,
  ],
  [
    /(?:could not resolve address|host not found in \w+) ["']([\w.-]+)/,
    (name) => `a lab has no name service; list ${name} in etc/hosts among your files`,
  ],
  [
    /(?:cannot find (?:user|group) id for |get(?:pw|gr)nam\()["']([\w.-]+)/,
    (name) => `the lab has no user or group ${name}; create it with a line in etc/sysusers.d`,
  ],
  [
    /interface (\S+) .*doesn't exist/,
    (name) => `a host of a lab has only the interface of the VIP; leave out what uses ${name}`,
  ],
  [
    /Module (\w+) not found/,
    (name) => `a lab uses the kernel of this machine; load the module ${name} there`,
  ],
  [
    /Cannot raise FD limit to (\d+)/,
    (needed) =>
      `maxconn needs ${needed} open files; raise the limit of this machine's Docker Engine (ulimit -Hn), or LimitNOFILE in your unit`,
  ],
];

/** Returns one error for all rejections. Hosts with the same rejection share an entry. */
export function errorOfRejections(topology: Description, rejections: readonly Rejection[]): UsageError {
  const quoted = rejections.map(({ host, what, words }) => ({
    host,
    text: `${what}:\n${quoteWords(topology, host, words)}`,
    advice: adviceFor(words),
  }));
  const entries = [...Map.groupBy(quoted, ({ text }) => text)].map(([text, same]) => ({
    text: `${same.map(({ host }) => host).join(', ')}: ${text}`,
    advice: same[0]?.advice ?? DEFAULT_ADVICE,
  }));
  // The advice for the last entry is the hint of the error, which is printed in the same way.
  const lines = entries.flatMap(({ text, advice }, index) =>
    advice === (entries[index + 1]?.advice ?? advice) ? [text] : [text, `→ ${advice}`],
  );
  return new UsageError(lines.join('\n'), { hint: entries.at(-1)?.advice ?? DEFAULT_ADVICE });
}

function adviceFor(words: string): string {
  const causes = createSecretMasker()(words)
    .split('\n')
    .flatMap((line) =>
      ADVICE_BY_WORDS.flatMap(([pattern, advice]) => {
        const [, found] = pattern.exec(line) ?? [];
        return found === undefined ? [] : advice(found);
      }),
    );
  return [...new Set(causes)].join('\n→ ') || DEFAULT_ADVICE;
}

/** Each path on the host is replaced by the path in the user's repository. Times and process ids would make equal rejections differ. */
function quoteWords(topology: Description, host: string, words: string): string {
  const files = userFilesOn(topology, host);
  const located = words
    .replaceAll(/\/[\w./+-]*\w/g, (path) =>
      Object.hasOwn(files, path) ? (files[path]?.source ?? path) : path,
    )
    .replaceAll(/^(\[[A-Z]+\]) +\(\d+\) :/gm, '$1')
    .replaceAll(/^[\d/]+ [\d:]+ (\[\w+\]) \d+#\d+:/gm, '$1');
  return [...new Set(createSecretMasker()(located).trim().split('\n'))]
    .slice(0, MAX_LINES_QUOTED)
    .map((line) => `  ${line}`)
    .join('\n');
}
