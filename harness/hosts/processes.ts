// Inspects the processes of this machine, through /proc on Linux and through ps on other systems.
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';

/** Identifies a process even if its PID is reused. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The start time as a string of digits. On Linux, it counts clock ticks since boot (field 22 of /proc/<pid>/stat). */
  readonly startTime: string;
}

/** Returns undefined if the process does not exist or is a zombie. */
export async function readProcessIdentity(pid: number): Promise<ProcessIdentity | undefined> {
  const read = process.platform === 'linux' ? readStateFromProc : readStateFromPs;
  const [state = 'Z', startTime] = await read(pid).catch(() => []);
  return state.startsWith('Z') || startTime === undefined ? undefined : { pid, startTime };
}

export async function isProcessAlive({ pid, startTime }: ProcessIdentity): Promise<boolean> {
  return (await readProcessIdentity(pid))?.startTime === startTime;
}

async function readStateFromProc(pid: number): Promise<readonly (string | undefined)[]> {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8');
  // The second field is the name in parentheses, which may contain spaces and parentheses.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return [fields[0], fields[19]];
}

async function readStateFromPs(pid: number): Promise<readonly (string | undefined)[]> {
  const [state, ...start] = (await runPs('-o', 'stat=', '-o', 'lstart=', '-p', String(pid))).split(/\s+/);
  return [state, String(Date.parse(`${start.join(' ')} UTC`))];
}

/** Returns the PIDs of the process and of all its descendants. */
export async function listProcessTree(pid: number): Promise<readonly number[]> {
  const pairs = (await runPs('-A', '-o', 'pid=', '-o', 'ppid='))
    .split('\n')
    .map((line) => line.trim().split(/\s+/).map(Number));
  const family = new Set([pid]);
  for (const member of family)
    for (const [child = 0, parent] of pairs) if (parent === member) family.add(child);
  return [...family];
}

async function runPs(...words: readonly string[]): Promise<string> {
  const env = { PATH: process.env.PATH, LC_ALL: 'C', TZ: 'UTC' };
  return (await promisify(execFile)('ps', words, { env })).stdout.trim();
}
