// Tries a cluster before and after a drill. Afterwards it tries again and again, until the cluster is whole or will not become so.
import type { V1Deployment } from '@kubernetes/client-node';
import type { Cluster } from '../../cluster/cluster.ts';
import {
  createSteadyStatePoller,
  inspectSteadyState,
  type SteadyStateReport,
} from '../../cluster/state/steady.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { REPLICATED_WORKLOAD_PATHS, isHoldfastNamespace } from '../../domain/workloads/owners.ts';
import {
  describeMembership,
  describeNewDefect,
  etcdClustersOf,
  type Examinations,
  isWhole,
  isWholeBeforeSearch,
  wholePartsOf,
} from '../../judge/verdict/drill/whole.ts';
import { requestJson, listNodes, listObjectsAtPath } from '../../kube/calls.ts';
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
const EXAMINATION_PAUSE_MS = 1_000;

export interface Examiner extends Pick<ExecuteScenarioOptions, 'recorder' | 'clock' | 'signal'> {
  /** All hosts. */
  readonly cluster: Cluster;
  /** Only the hosts that must work afterwards. */
  readonly expected: Cluster;
  readonly without: readonly string[];
  readonly witnesses: Witnesses;
}

export async function examineBefore(
  { cluster, without, witnesses, recorder, clock }: Examiner,
  skipsDefects = false,
): Promise<ClusterExamined> {
  const [etcd, defects, use] = await Promise.all([
    readEtcdViews(cluster.testbed, witnesses.secretKey),
    without.length > 0 || skipsDefects ? undefined : findDefectsBefore(cluster),
    readUseOfNodes(cluster),
  ]);
  const before = {
    type: 'drill.examined',
    atMs: clock.now(),
    when: 'before',
    etcd,
    defects,
    ...use,
  } as const;
  recorder.append(before);
  return before;
}

export interface ExaminationAfter {
  readonly examined: Examinations;
  /** The steady state, if the cluster is whole as far as is known without a search for defects. */
  readonly whole?: SteadyStateReport | undefined;
}

/** @param wait `untilMs` is the earliest time to give up on an API that is down; without `wait`, the cluster is examined only once */
export async function examineAfter(
  examiner: Examiner,
  before: ClusterExamined,
  wait?: { readonly returnedMs: number; readonly untilMs: number },
): Promise<ExaminationAfter> {
  const { cluster, expected, without, recorder, clock, signal } = examiner;
  const endMs = wait ? Math.max(wait.untilMs, clock.now() + scaleTimeout(WHOLE_TIMEOUT_MS)) : 0;
  const earliestMs = wait && without.length > 0 ? wait.returnedMs + scaleTimeout(RETURN_MS) : 0;
  const pollSteadyState = createSteadyStatePoller(expected);
  let undamagedMs = clock.now();
  for (;;) {
    const tried = { topology: cluster.topology, without, before, after: await tryCluster(examiner) };
    if (!hasLastingDamage(tried)) undamagedMs = clock.now();
    const isLast = clock.now() >= Math.min(endMs, undamagedMs + scaleTimeout(LASTING_DAMAGE_MS));
    const mayBeWhole = isWhole(wholePartsOf(amend(tried, { unmet: [] }))) !== false && tried.after.watch;
    const polled = mayBeWhole && clock.now() >= earliestMs ? await pollSteadyState() : undefined;
    const steady =
      polled && 'done' in polled ? polled.done : isLast ? await inspectSteadyState(expected) : undefined;
    if (steady) {
      const { ok, findings, broken } = steady;
      const [atMs, unmet] = [clock.now(), broken.map(({ line }) => line)];
      const examined = amend(tried, { unmet, atMs });
      const isDone = isWholeBeforeSearch(examined);
      if (isDone || isLast) {
        recorder.append({ type: 'steady', atMs, when: 'after', ok, findings, ...(!ok && { unmet }) });
        return { examined, whole: isDone ? steady : undefined };
      }
    }
    await sleepFor(EXAMINATION_PAUSE_MS, signal);
  }
}

/** Searches a steady cluster for new defects, and records the examination. A defect may pass, such as pods that are still spreading. */
export async function recordExamination(
  { cluster, recorder, clock, signal }: Examiner,
  examined: Examinations,
): Promise<void> {
  const untilMs = clock.now() + scaleTimeout(LASTING_DAMAGE_MS);
  let searched = examined;
  while (examined.before.defects && examined.after.unmet?.length === 0 && !signal.aborted) {
    searched = amend(examined, { defects: await findDefects(cluster), atMs: clock.now() });
    const isClean = searched.after.defects !== undefined && describeNewDefect(searched) === undefined;
    if (isClean || clock.now() >= untilMs) break;
    await sleepFor(EXAMINATION_PAUSE_MS);
  }
  recorder.append(searched.after);
}

function amend(examined: Examinations, fields: Partial<ClusterExamined>): Examinations {
  return { ...examined, after: { ...examined.after, ...fields } };
}

async function tryCluster({
  cluster,
  expected,
  witnesses,
  clock,
  signal,
}: Examiner): Promise<ClusterExamined> {
  const [etcd, secret, watch, nodesWithoutPod, use] = await Promise.all([
    readEtcdViews(cluster.testbed, witnesses.secretKey),
    witnesses.readSecret(expected),
    witnesses.tryWatch(expected, signal).catch(() => undefined),
    witnesses.tryPods(expected).catch(() => undefined),
    readUseOfNodes(expected).catch(() => undefined),
    labelWorkers(expected).catch(() => undefined),
  ]);
  signal.throwIfAborted();
  return {
    type: 'drill.examined',
    atMs: clock.now(),
    when: 'after',
    etcd,
    secret,
    watch,
    nodesWithoutPod,
    ...use,
  };
}

async function readUseOfNodes(cluster: Cluster): Promise<Pick<ClusterExamined, 'cordoned' | 'workloads'>> {
  const [nodes, ...lists] = await Promise.all([
    listNodes(cluster),
    ...Object.entries(REPLICATED_WORKLOAD_PATHS).map(async ([kind, path]) =>
      (await listObjectsAtPath<V1Deployment>(cluster, path))
        .filter(({ metadata }) => !isHoldfastNamespace(metadata?.namespace ?? ''))
        .map(
          ({ metadata, status }) =>
            [`${kind} ${metadata?.namespace}/${metadata?.name}`, status?.readyReplicas ?? 0] as const,
        ),
    ),
  ]);
  return {
    cordoned: nodes.flatMap(({ metadata, spec }) => (spec?.unschedulable && metadata?.name) || []),
    workloads: Object.fromEntries(lists.flat()),
  };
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
