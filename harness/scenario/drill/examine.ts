// Tries a cluster before and after a drill. Afterwards it tries again and again, until the cluster is whole or will not become so.
import type { Cluster } from '../../cluster/cluster.ts';
import {
  createSteadyStatePoller,
  inspectSteadyState,
  type SteadyStateReport,
} from '../../cluster/state/steady.ts';
import { hostsWithRole } from '../../domain/description.ts';
import {
  describeMembership,
  describeNewDefect,
  etcdClustersOf,
  type Examinations,
  isWhole,
  wholePartsOf,
} from '../../judge/drill/whole.ts';
import { requestJson } from '../../kube/calls.ts';
import type { ClusterExamined } from '../../record/events.ts';
import { scaleTimeout } from '../../util/timeout-scale.ts';
import { sleepFor } from '../../util/wait.ts';
import type { ExecuteScenarioOptions } from '../context.ts';
import { findDefects, findDefectsBefore } from './defects.ts';
import { readEtcdViews } from './etcd-views.ts';
import type { Witnesses } from './witnesses.ts';

/** As for the steady state after any other scenario. */
const WHOLE_TIMEOUT_MS = 210_000;
/** A state that waiting does not mend, such as a split, ends the wait once it has lasted this long. */
const LASTING_DAMAGE_MS = 30_000;
/** A host that returns needs this long to start its old etcd member and apiserver. */
const RETURN_MS = 30_000;
const EXAMINATION_PAUSE_MS = 2_000;

export interface Examiner extends Pick<ExecuteScenarioOptions, 'recorder' | 'clock' | 'signal'> {
  /** All hosts. */
  readonly cluster: Cluster;
  /** Only the hosts that must work afterwards. */
  readonly expected: Cluster;
  readonly without: readonly string[];
  readonly witnesses: Witnesses;
}

export async function examineBefore({
  cluster,
  without,
  witnesses,
  recorder,
  clock,
}: Examiner): Promise<ClusterExamined> {
  const [etcd, defects] = await Promise.all([
    readEtcdViews(cluster.testbed, witnesses.secretKey),
    without.length > 0 ? undefined : findDefectsBefore(cluster),
  ]);
  const before = { type: 'drill.examined', atMs: clock.now(), when: 'before', etcd, defects } as const;
  recorder.append(before);
  return before;
}

/**
 * @param wait `untilMs` is the earliest time to give up on an API that is down; without `wait`, the cluster is examined only once
 * @returns the steady state, if the cluster is whole
 */
export async function examineAfter(
  examiner: Examiner,
  before: ClusterExamined,
  wait?: { readonly returnedMs: number; readonly untilMs: number },
): Promise<SteadyStateReport | undefined> {
  const { cluster, expected, without, recorder, clock, signal } = examiner;
  const endMs = wait ? Math.max(wait.untilMs, clock.now() + scaleTimeout(WHOLE_TIMEOUT_MS)) : 0;
  const earliestMs = wait && without.length > 0 ? wait.returnedMs + scaleTimeout(RETURN_MS) : 0;
  const pollSteadyState = createSteadyStatePoller(expected);
  let [undamagedMs, hasNewDefect] = [clock.now(), false];
  for (;;) {
    let examined: Examinations = {
      topology: cluster.topology,
      without,
      before,
      after: await tryCluster(examiner),
    };
    const amended = (fields: Partial<ClusterExamined>): Examinations => ({
      ...examined,
      after: { ...examined.after, ...fields },
    });
    if (!hasNewDefect && !hasLastingDamage(examined)) undamagedMs = clock.now();
    const isLast = clock.now() >= Math.min(endMs, undamagedMs + scaleTimeout(LASTING_DAMAGE_MS));
    const mayBeWhole =
      isWhole(wholePartsOf(amended({ unmet: [], defects: [] }))) !== false && examined.after.watch;
    const polled = mayBeWhole && clock.now() >= earliestMs ? await pollSteadyState() : undefined;
    const steady =
      polled && 'done' in polled ? polled.done : isLast ? await inspectSteadyState(expected) : undefined;
    if (steady) {
      const unmet = steady.broken.map(({ line }) => line);
      const defects = steady.ok && before.defects ? await findDefects(cluster) : undefined;
      examined = amended({ unmet, defects, atMs: clock.now() });
    }
    hasNewDefect = describeNewDefect(examined) !== undefined;
    const isDone = steady !== undefined && isWhole(wholePartsOf(examined)) === true;
    if (steady && (isDone || isLast)) {
      const { ok, findings } = steady;
      recorder.append({
        type: 'steady',
        atMs: clock.now(),
        when: 'after',
        ok,
        findings,
        ...(!ok && { unmet: examined.after.unmet ?? [] }),
      });
      recorder.append(examined.after);
      return isDone ? steady : undefined;
    }
    await sleepFor(EXAMINATION_PAUSE_MS, signal);
  }
}

async function tryCluster({
  cluster,
  expected,
  witnesses,
  clock,
  signal,
}: Examiner): Promise<ClusterExamined> {
  const [etcd, secret, watch, nodesWithoutPod] = await Promise.all([
    readEtcdViews(cluster.testbed, witnesses.secretKey),
    witnesses.readSecret(expected),
    witnesses.tryWatch(expected, signal).catch(() => undefined),
    witnesses.tryPods(expected).catch(() => undefined),
    labelWorkers(expected).catch(() => undefined),
  ]);
  signal.throwIfAborted();
  return { type: 'drill.examined', atMs: clock.now(), when: 'after', etcd, secret, watch, nodesWithoutPod };
}

/** A worker that the runbook has joined again lacks the label that holdfast's own pods select. */
async function labelWorkers(cluster: Cluster): Promise<void> {
  if (!cluster.topology.cluster.isLab) return;
  const body = { metadata: { labels: { 'kubeadm.alpha.kubernetes.io/role': 'node' } } };
  for (const { name } of hostsWithRole(cluster.topology, 'node'))
    await requestJson(cluster, 'PATCH', `/api/v1/nodes/${name}`, body);
}

function hasLastingDamage(examined: Examinations): boolean {
  const { etcd, secret = [], watch } = examined.after;
  const clusters = etcdClustersOf(examined.after);
  const planned = etcd.filter(({ host }) => !examined.without.includes(host));
  return (
    clusters.length > 1 ||
    etcd.some((member) => member.secret === 'absent') ||
    secret.some(({ status, missingKeyFile }) => status === 500 || missingKeyFile !== undefined) ||
    (watch?.staleObjects ?? 0) > 0 ||
    (describeMembership(examined) !== undefined &&
      (clusters[0]?.[0]?.peers?.length ?? Infinity) < planned.length)
  );
}
