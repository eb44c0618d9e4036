// Converts the log lines of keepalived and HAProxy to the states of their health checks. The messages are those of keepalived 2.2 and
// HAProxy 2.6. A line in other words changes no state, so a check whose results are logged otherwise stays unknown.
import { posix } from 'node:path';
import type { TrackScript } from '../../domain/vrrp.ts';
import type { HealthCheckChange, HealthCheckState } from '../../record/health-checks.ts';

export interface TimedLine {
  readonly atMs: number;
  readonly text: string;
}

/** The reader puts this line at the start of a container's log. */
export const CONTAINER_STARTED = 'the container has started';

const KEEPALIVED_BOUNDARY_PATTERN = /Starting (VRRP child|Keepalived)|(^|: )Stopp(ing|ed)\b/;
/** These patterns capture the name of the vrrp_script. */
const DISABLED_BY_NAME_PATTERNS = [
  /Disabling track script (\S+) (?:due to|since)/,
  /Unable to set (?:default user for vrrp|uid\/gid for) script (\S+)/,
  /track script (\S+) not found, ignoring/,
  /ignoring tracked script (\S+) with weights/,
  /Cannot have weighted track script '(\S+)' with priority/,
];
const NOT_EXECUTABLE_PATTERN = /script '(.+)' is not executable .* disabling/;
const START_ERROR_PATTERN = /Error exec-ing command '(.+?)'/;

export type CheckScript = Pick<TrackScript, 'name'> & Partial<Pick<TrackScript, 'command' | 'cannotStart'>>;

/**
 * Returns the states of one vrrp_script.
 * @param fromMs the start of the scenario
 */
export function scriptChanges(
  lines: readonly TimedLine[],
  { name, command = '', cannotStart }: CheckScript,
  fromMs: number,
): HealthCheckChange[] {
  const [program = ''] = command.replace(/^["']/, '').split(/[\s"']/);
  // keepalived logs the path that it has found in PATH.
  const isOwn = (pattern: RegExp, text: string): boolean => {
    const [, path] = pattern.exec(text) ?? [];
    return path !== undefined && (program.startsWith('/') ? path : posix.basename(path)) === program;
  };
  // The error is repeated at every interval, so an older one is about a script that has been repaired since.
  const startError = lines.find(({ atMs, text }) => atMs >= fromMs && isOwn(START_ERROR_PATTERN, text));
  // keepalived never writes that error to its console, so in a container only the script's file shows the problem.
  const reason = startError?.text ?? (cannotStart && `${program} cannot start: ${cannotStart}`);
  const changes: HealthCheckChange[] = [];
  for (const { atMs, text } of lines) {
    const state = isOwn(NOT_EXECUTABLE_PATTERN, text)
      ? 'disabled'
      : scriptStateAfter(text, name, changes.at(-1)?.state);
    if (state === 'up' && reason) changes.push({ atMs, state: 'cannot-start', text: reason });
    else if (state) changes.push({ atMs, state, text });
  }
  // The errors themselves may have pushed keepalived's start out of the lines that were read.
  if (startError && changes.length === 0)
    return [{ atMs: fromMs, state: 'cannot-start', text: startError.text }];
  return sinceStart(changes, fromMs);
}

function scriptStateAfter(
  text: string,
  name: string,
  before: HealthCheckState | undefined,
): HealthCheckState | undefined {
  if (KEEPALIVED_BOUNDARY_PATTERN.test(text)) return 'unknown';
  if (DISABLED_BY_NAME_PATTERNS.some((pattern) => pattern.exec(text)?.[1] === name)) return 'disabled';
  const [, counted, result] =
    /VRRP_Script\((.+?)\) (succeeded|failed|timed.out|considered \w+)/.exec(text) ?? [];
  if (counted === name) return result === 'succeeded' || result === 'considered successful' ? 'up' : 'down';
  const [, script, code] = /Script `(.+?)` now returning (\d+)/.exec(text) ?? [];
  if (script !== name) return undefined;
  if (code === '0') return before === 'failing' ? 'up' : undefined;
  return before === 'up' ? 'failing' : undefined;
}

const SERVER_PATTERN = /Server (\S+\/\S+) is (UP|DOWN|going DOWN)\b/;

/** Returns the "backend/server" of each server that HAProxy has logged a change of. */
export function serversInLog(lines: readonly TimedLine[]): string[] {
  return [...new Set(lines.flatMap(({ text }) => SERVER_PATTERN.exec(text)?.[1] ?? []))];
}

/** Returns the states of one server. HAProxy uses every server from its start until a check fails. */
export function serverChanges(
  lines: readonly TimedLine[],
  name: string,
  fromMs: number,
): HealthCheckChange[] {
  const changes = lines.flatMap(({ atMs, text }): HealthCheckChange[] => {
    if (/[Nn]ew worker/.test(text) || text === CONTAINER_STARTED) return [{ atMs, state: 'up' }];
    const found = SERVER_PATTERN.exec(text);
    if (found?.[1] !== name) return [];
    // The counts of servers and sessions follow the reason.
    const reason = text.slice(found.index).replace(/\. \d+ active and .*/, '');
    return [{ atMs, state: found[2] === 'UP' ? 'up' : 'down', text: reason }];
  });
  return sinceStart(changes, fromMs);
}

function sinceStart(changes: readonly HealthCheckChange[], fromMs: number): HealthCheckChange[] {
  const initial = changes.findLast(({ atMs }) => atMs <= fromMs) ?? ({ state: 'unknown' } as const);
  const all = [{ ...initial, atMs: fromMs }, ...changes.filter(({ atMs }) => atMs > fromMs)];
  // A start of HAProxy has no text. It is kept, because it ends the time in which a fault had stopped the program.
  return all.filter(({ state, text }, index) => text === undefined || state !== all[index - 1]?.state);
}
