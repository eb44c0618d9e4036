// Measures the CPU time that holdfast uses beside a lab in containers: its processes, the Docker Engine, and its commands on the hosts.
import { readdirSync, readFileSync } from 'node:fs';
import { CPU_TICKS_PER_SECOND } from '../harness/util/processes/cpu-time.ts';

/** What a host has used since the last reading is lost when it is switched off. */
const READING_INTERVAL_MS = 1_000;

interface ProcessTimes {
  readonly pid: number;
  readonly parent: number;
  readonly name: string;
  readonly ownS: number;
  /** The time of the children that have ended. */
  readonly childrenS: number;
}

export type CpuSecondsByPart = Readonly<Record<'processes' | 'engine' | 'on hosts', number>>;

/** @param work starts holdfast as a child of this process */
export async function measureOwnCpu(work: () => Promise<unknown>): Promise<CpuSecondsByPart> {
  const first = readCounters();
  const last = new Map(first);
  const read = (): void => readCounters().forEach((seconds, key) => last.set(key, seconds));
  const timer = setInterval(read, READING_INTERVAL_MS);
  await work().finally(() => clearInterval(timer));
  read();
  const used = (part: keyof CpuSecondsByPart): number =>
    sum([...last].flatMap(([key, seconds]) => (key.startsWith(part) ? seconds - (first.get(key) ?? 0) : [])));
  return { processes: used('processes'), engine: used('engine'), 'on hosts': used('on hosts') };
}

/**
 * Each container has a shim, which is the parent of its process 1 and of every command that the engine starts in it. The tree of process 1 is
 * the cluster.
 */
function readCounters(): Map<string, number> {
  const all = readdirSync('/proc').flatMap((entry) => (/^\d+$/.test(entry) && readProcess(entry)) || []);
  const children = Map.groupBy(all, ({ parent }) => parent);
  const childrenOf = ({ pid }: ProcessTimes): readonly ProcessTimes[] => children.get(pid) ?? [];
  const treeS = (one: ProcessTimes): number => one.ownS + one.childrenS + sum(childrenOf(one).map(treeS));
  const counters = new Map<string, number>();
  for (const one of all) {
    if (one.pid === process.pid) counters.set('processes', treeS(one) - one.ownS);
    if (!/^(dockerd|containerd)/.test(one.name) || pidsOf(one).length > 1) continue;
    counters.set(`engine ${one.pid}`, one.ownS + (one.name === 'containerd-shim' ? 0 : one.childrenS));
    const init = childrenOf(one).find((child) => pidsOf(child)[1] === '1');
    if (init) counters.set(`on hosts ${one.pid}`, treeS(one) - one.ownS - treeS(init));
  }
  return counters;
}

/** See proc(5) for the fields. */
function readProcess(pid: string): ProcessTimes | undefined {
  const [, name, rest = ''] = /^\d+ \((.*)\) (.*)/.exec(readIfThere(`/proc/${pid}/stat`)) ?? [];
  const fields = rest.split(' ').map(Number);
  const seconds = (at: number): number => sum(fields.slice(at, at + 2)) / CPU_TICKS_PER_SECOND;
  return name === undefined
    ? undefined
    : { pid: Number(pid), parent: fields[1] ?? 0, name, ownS: seconds(11), childrenS: seconds(13) };
}

/** The process's pid in each of its namespaces, from the outside in. */
function pidsOf({ pid }: ProcessTimes): readonly string[] {
  return /^NSpid:\t(.*)/m.exec(readIfThere(`/proc/${pid}/status`))?.[1]?.split('\t') ?? [];
}

function readIfThere(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
