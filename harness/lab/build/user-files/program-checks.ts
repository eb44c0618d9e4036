// Asks keepalived, HAProxy and nginx on a host about their files, and separates what stops a program from what it only reports.
import { posix } from 'node:path';
import { userFilesOn, userStaticPodOf } from '../../../config/lab-files/host-files.ts';
import { CONFIG_PATH_BY_PROGRAM } from '../../../config/lab-files/programs.ts';
import type { BuildRemark } from '../../../domain/build-remarks.ts';
import { type Description, vipCandidateHosts } from '../../../domain/description.ts';
import { ANY_EXIT_CODE, type Host, type RunResult } from '../../../hosts/host.ts';
import type { Rejection } from './rejection-error.ts';

type Program = keyof typeof CONFIG_PATH_BY_PROGRAM;

export interface CheckResult {
  readonly rejections: readonly Rejection[];
  readonly remarks: readonly BuildRemark[];
}

/** A message of a program, with the path and the line that it names. */
interface Message {
  readonly kind: BuildRemark['kind'];
  readonly path: string | undefined;
  readonly line: string | undefined;
  readonly text: string;
}

const CHECK_COMMANDS: Readonly<Record<Program, string>> = {
  // If a script has another user than root, the test of keepalived 2.2 takes its parent for dead, and sends itself SIGTERM.
  keepalived: `trap '' TERM; keepalived --config-test`,
  haproxy: `haproxy -c -f ${CONFIG_PATH_BY_PROGRAM.haproxy}`,
  nginx: 'nginx -t',
};

/** keepalived's test has the same exit code for a line that keepalived skips, and for these messages, after which it stops. */
const KEEPALIVED_STOPS_PATTERN =
  /Non-existent interface|Unknown interface!|virtual router id must be set|both use VRID|duplicate VRID|at least one is required|Unicast (peers are not supported|instances must have)|link-local address required|Unable to (read|find) configuration file/;
/** After these messages, keepalived runs as its file intends. */
const KEEPALIVED_WARNING_PATTERN =
  /WARNING|NOTICE|Truncating auth_pass|SECURITY VIOLATION - .* script_security not enabled|Unsafe permissions found for script '[^']*'\.$|nopreempt will not work|is deprecated|setting default/i;
/** A shell has these exit codes for a program that cannot run, or that a signal has ended. */
const MIN_EXIT_CODE_OF_SHELL = 126;

/** A program in a static pod is not asked, because its image may have another version. */
export async function checkPrograms(
  topology: Description,
  host: Host,
  signal: AbortSignal,
): Promise<readonly CheckResult[]> {
  const files = userFilesOn(topology, host.name);
  const canHoldVip = vipCandidateHosts(topology).some(({ name }) => name === host.name);
  const results: CheckResult[] = [];
  for (const program of ['haproxy', 'nginx', 'keepalived'] as const) {
    const path = CONFIG_PATH_BY_PROGRAM[program];
    const file = files[path];
    if (!file || userStaticPodOf(topology, host.name, program)) continue;
    if (program === 'keepalived' && !canHoldVip) continue;
    const argv = ['sh', '-c', `${CHECK_COMMANDS[program]} 2>&1`];
    const answer = await host.run(argv, { signal, acceptExitCodes: ANY_EXIT_CODE });
    if (!isRejection(program, answer)) {
      const messages = MESSAGE_READERS[program](answer);
      results.push({ rejections: [], remarks: toRemarks(program, messages, `${host.name}:`, path) });
    } else if (program === 'keepalived' || !isStartedDifferently(program, Object.keys(files))) {
      const words = answer.stdout.replaceAll(/^\[NOTICE\].*\n/gm, '') || `exit code ${answer.exitCode}`;
      const what = `${program} rejects ${file.source}`;
      results.push({ rejections: [{ host: host.name, what, words }], remarks: [] });
    }
  }
  return results;
}

function isRejection(program: Program, { exitCode, stdout }: RunResult): boolean {
  if (program !== 'keepalived') return exitCode !== 0;
  return exitCode >= MIN_EXIT_CODE_OF_SHELL || KEEPALIVED_STOPS_PATTERN.test(stdout);
}

/** The user's unit may run another version of the program, or pass more files and variables. Only the start of the unit can then decide. */
function isStartedDifferently(program: Program, paths: readonly string[]): boolean {
  return paths.some((path) => posix.basename(path) === program || path.includes(`/${program}.service`));
}

const MESSAGE_READERS: Readonly<Record<Program, (answer: RunResult) => readonly Message[]>> = {
  keepalived: ({ exitCode, stdout }) =>
    [...stdout.matchAll(/^(?:\((?:(\S+): )?Line (\d+)\) )?(.+)$/gm)].map(([, path, line, text = '']) => ({
      kind: exitCode === 0 || KEEPALIVED_WARNING_PATTERN.test(text) ? 'warning' : 'ignored',
      path,
      line,
      text,
    })),
  haproxy: ({ stdout }) =>
    [...stdout.matchAll(/^\[WARNING\].*?: (?:config ?: )?(?:(?:parsing )?\[(\S+):(\d+)\] ?: )?(.+)$/gm)].map(
      ([, path, line, text = '']) => ({ kind: 'warning', path, line, text }),
    ),
  nginx: ({ stdout }) =>
    [...stdout.matchAll(/\[warn\] (?:\d+#\d+: )?(.+?)(?: in (\S+):(\d+))?$/gm)].map(
      ([, text = '', path, line]) => ({ kind: 'warning', path, line, text }),
    ),
};

/** The messages about one line become one remark. */
function toRemarks(
  program: Program,
  messages: readonly Message[],
  prefix: string,
  mainPath: string,
): readonly BuildRemark[] {
  const located = messages.map(({ kind, path = mainPath, line, text }) => {
    const where = `${prefix}${posix.resolve(posix.dirname(mainPath), path)}${line ? `:${line}` : ''}`;
    return { key: `${kind} ${where} ${line ?? text}`, remark: { kind, program, where, text } };
  });
  return [...Map.groupBy(located, ({ key }) => key).values()].flatMap((same) => {
    const text = [...new Set(same.map(({ remark }) => remark.text))].join('; ');
    return same.slice(0, 1).map(({ remark }) => ({ ...remark, text }));
  });
}
