// Kills a process and all its descendants immediately.
import { readdirSync, readFileSync } from 'node:fs';
import { signalProcess } from '../../harness/util/processes/own-process.ts';

/** Watchdogs are made to survive the harness, so they are not killed. */
const WATCHDOG = 'holdfast-watchdog';

/** @returns the PIDs of the killed processes, the root first */
export function killTree(root: number): readonly number[] {
  // Stops parents before their children, so that no process can fork while the tree is read.
  const stopped: number[] = [];
  for (
    let fresh = [root];
    fresh.length > 0;
    fresh = descendants(root).filter((pid) => !stopped.includes(pid))
  ) {
    for (const pid of fresh) signalProcess(pid, 'SIGSTOP');
    stopped.push(...fresh);
  }
  for (const pid of stopped) signalProcess(pid, 'SIGKILL');
  return stopped;
}

/** All descendants, except watchdogs and their descendants. */
function descendants(root: number): readonly number[] {
  const children = new Map<number, number[]>();
  for (const pid of pids()) {
    const parent = parentOf(pid);
    if (parent === undefined || isWatchdog(pid)) continue;
    children.set(parent, [...(children.get(parent) ?? []), pid]);
  }
  const found: number[] = [];
  for (let generation = [root]; generation.length > 0;) {
    generation = generation.flatMap((pid) => children.get(pid) ?? []);
    found.push(...generation);
  }
  return found;
}

function pids(): readonly number[] {
  return readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? [Number(name)] : []));
}

/** proc(5): the fourth field of stat. Counted after the name, which may contain spaces and parentheses. */
function parentOf(pid: number): number | undefined {
  const stat = read(`/proc/${pid}/stat`);
  const parent = stat?.slice(stat.lastIndexOf(')') + 2).split(' ')[1];
  return parent === undefined ? undefined : Number(parent);
}

function isWatchdog(pid: number): boolean {
  return read(`/proc/${pid}/cmdline`)?.startsWith(WATCHDOG) ?? false;
}

function read(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
