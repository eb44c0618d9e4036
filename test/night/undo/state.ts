// Compares the state of a lab with its previous one: the fingerprint, and anything that holdfast could leave on a host.
import { TOPOLOGY } from '../../fixtures/runs/good-run-plan.ts';
import { Cluster } from '../../../harness/cluster/cluster.ts';
import { takeFingerprint } from '../../../harness/cluster/state/fingerprint.ts';
import { type SteadyStateReport, createSteadyStatePoller } from '../../../harness/cluster/state/steady.ts';
import { printPidsCommand } from '../../../harness/faults/process/processes.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { type PollResult, waitFor } from '../../../harness/util/wait.ts';
import { LOSS_HANDLE } from './network-loss.ts';

const INTERVAL_MS = 1_000;

/** Files, units, control groups, firewall rules and queueing disciplines. The folder of the undos may remain, and so does the lock of a killed run, which expires. */
const REMAINS = `
ls -d /var/lib/holdfast/* /var/lib/holdfast/undo/* /run/holdfast-* /etc/systemd/system/holdfast-* /etc/systemd/system/*/holdfast-* \\
  /run/systemd/system/holdfast-* /run/systemd/system/*/holdfast-* /run/systemd/transient/holdfast-* 2> /dev/null |
  grep -vx -e /var/lib/holdfast/undo -e /var/lib/holdfast/lock -e /run/holdfast-lock
find /etc/kubernetes /var/lib/kubelet -maxdepth 2 -name '*.holdfast-*' 2> /dev/null
find /sys/fs/cgroup -maxdepth 4 -type d -name '*holdfast*' 2> /dev/null | grep -v holdfast-guard
systemctl list-units --all --plain --no-legend 'holdfast-*' 2> /dev/null | awk '{ print $1, $3 }'
{ iptables-save; ip6tables-save; } 2> /dev/null | grep -i holdfast
tc qdisc show 2> /dev/null | grep -v 'noqueue\\| ${LOSS_HANDLE}:'
true`;

const NOT_RUNNING = (['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const)
  .map((process) => `[ -n "$({ ${printPidsCommand(process, TOPOLOGY)}; })" ] || echo ${process}`)
  .join('\n');

/** "<host> <aspect>" → its text. */
export type LabState = Readonly<Record<string, string>>;

/** Waits for steady state, then returns the state of the lab. */
export async function steadyState(lab: Testbed, timeoutMs: number, signal: AbortSignal): Promise<LabState> {
  const cluster = await attached(lab, timeoutMs, signal);
  try {
    const limit = { timeoutMs, intervalMs: INTERVAL_MS, signal };
    const attemptComplete = completeStateAttempts(cluster);
    // Terminating pods are still counted for a moment, so the cluster must be steady before and after the state is taken.
    return await waitFor('steady state', limit, async () => {
      const steady = await attemptComplete();
      if ('missing' in steady) return steady;
      const state = await takeState(cluster);
      const still = await attemptComplete();
      if ('missing' in still) return still;
      // A pod may have been missing only while the state was taken, which would make every later comparison fail.
      const replicas = state['cluster logapi replicas'] ?? '';
      return /^(\d+) of \1$/.test(replicas)
        ? { done: state }
        : { missing: `${replicas} logapi pods available` };
    });
  } finally {
    cluster.close();
  }
}

/** Waits until the lab is steady and in its previous state. @throws WaitTimeoutError that lists the differences */
export async function waitUntilRestored(
  lab: Testbed,
  before: LabState,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<void> {
  const cluster = await attached(lab, timeoutMs, signal);
  try {
    const limit = { timeoutMs, intervalMs: INTERVAL_MS, signal };
    const attemptComplete = completeStateAttempts(cluster);
    await waitFor('the previous state of the lab', limit, async () => {
      const steady = await attemptComplete();
      if ('missing' in steady) return steady;
      const changes = changesBetween(before, await takeState(cluster));
      return changes.length === 0 ? { done: undefined } : { missing: changes.join('; ') };
    });
  } finally {
    cluster.close();
  }
}

/** Steady state with all control-plane processes. kubelet delays the restart of a static pod that has ended several times. */
function completeStateAttempts(cluster: Cluster): () => Promise<PollResult<SteadyStateReport>> {
  const attemptSteadyState = createSteadyStatePoller(cluster);
  return async () => {
    const steady = await attemptSteadyState();
    if ('missing' in steady) return steady;
    const problems = await missingProcesses(cluster);
    return problems.length === 0 ? steady : { missing: problems.join('; ') };
  };
}

async function missingProcesses({ masters }: Cluster): Promise<readonly string[]> {
  const missing = await Promise.all(
    masters.map(async (host) => {
      const { stdout } = await host.run(['sh', '-c', NOT_RUNNING], { timeoutMs: 10_000 });
      return stdout
        .split('\n')
        .filter(Boolean)
        .map((process) => `no ${process} runs on ${host.name}`);
    }),
  );
  return missing.flat();
}

/** Connects through any master that answers. Right after a fault there may be none. */
async function attached(lab: Testbed, timeoutMs: number, signal: AbortSignal): Promise<Cluster> {
  const limit = { timeoutMs, intervalMs: INTERVAL_MS, signal };
  return waitFor('a master with credentials', limit, async () => ({ done: await Cluster.attach(lab) }));
}

async function takeState(cluster: Cluster): Promise<LabState> {
  const { hosts, observer } = cluster.testbed;
  const remains = [...hosts, observer].map(async (host) => {
    const { stdout } = await host.run(['sh', '-s'], { stdin: REMAINS, timeoutMs: 20_000 });
    return [`${host.name} remains`, stdout.trim()] as const;
  });
  const [fingerprint, ...left] = await Promise.all([takeFingerprint(cluster), ...remains]);
  return { ...fingerprint.parts, ...Object.fromEntries(left) };
}

/** One description per difference. */
export function changesBetween(before: LabState, after: LabState): readonly string[] {
  return [...new Set([...Object.keys(before), ...Object.keys(after)])].sort().flatMap((part) => {
    const [was = '', is = ''] = [before[part], after[part]];
    if (was === is) return [];
    const [old, fresh] = [was.split('\n'), is.split('\n')];
    const gone = old.filter((line) => !fresh.includes(line)).map((line) => `-${line}`);
    const added = fresh.filter((line) => !old.includes(line)).map((line) => `+${line}`);
    return `${part}: ${[...gone, ...added].join(' ')}`;
  });
}
