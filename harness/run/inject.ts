// `holdfast inject`: injects one fault into a running cluster, and heals the fault after the requested duration.
import { randomInt } from 'node:crypto';
import type { Cluster } from '../cluster/cluster.ts';
import { ClusterLock } from '../cluster/lock/cluster-lock.ts';
import { readState } from '../cluster/snapshot/state.ts';
import { loadTopology } from '../config/read-topology.ts';
import type { FaultParams } from '../faults/fault.ts';
import { faultNamed } from '../faults/index.ts';
import { completeParams } from '../faults/parameters.ts';
import type { Testbed } from '../hosts/provider.ts';
import { readMarker } from '../lab/build/marker.ts';
import type { FaultEffect } from '../record/events.ts';
import { makeJournalFolder, newRunId } from '../record/run-folder.ts';
import { rolesByDesign } from '../scenario/by-design.ts';
import { withHosts } from '../scenario/declared-faults.ts';
import { type OneFault, scenarioWith } from '../scenario/one-fault.ts';
import { requireAllowed, requireHealthy } from '../scenario/safeguard.ts';
import { needsConsent, type ClusterRecord, requireConsent } from '../scenario/safety/policy.ts';
import { faultHeadline, type FaultPreview } from '../scenario/safety/preview.ts';
import { type PlannedFault, plannedFault } from '../scenario/safety/refusals.ts';
import { namedTargets, resolveTargets } from '../scenario/targets.ts';
import { EnvironmentError, HoldfastError, UsageError } from '../util/errors.ts';
import { seededRandom } from '../util/random.ts';
import { type HandOrder, type HandOutcome, type InjectCaller, injectByHand } from './by-hand.ts';
import { withDefaults, type Caller } from './caller.ts';
import { withDefects } from './defects.ts';
import { requireReachable } from './healing/leftovers.ts';
import { INJECT_OPTIONS, type InjectRequest, REPORTS, SAFETY_OPTIONS } from './options/options.ts';
import { commandFor, partOf, requireOptions } from './options/request.ts';
import { presentOf } from './present.ts';
import { previewDefinition, type PreviewRequest } from './scenario-preview.ts';
import { attachCluster, findTestbeds, pickCluster, withCluster, withTestbed } from './testbeds/find.ts';
import { claimTestbed, requireUnused } from './testbeds/leases.ts';

export interface Injected extends HandOutcome {
  readonly run: string;
  /** The path of the journal. */
  readonly record: string;
  readonly fault: string;
  readonly targets: readonly string[];
  readonly params: FaultParams;
  readonly forMs: number;
  readonly limitMs: number;
}

interface Intended extends OneFault {
  readonly limitMs: number;
}

/** By default, the fault's time limit is this much longer than its duration, to leave time for the injection and the evidence. */
const INJECTION_MS = 30_000;
const SEED_LIMIT = 2 ** 31;

/** @throws HoldfastError only before the cluster is changed; later errors are returned in the result's `failure` */
export async function inject(request: InjectRequest, hooks: InjectCaller = {}): Promise<Injected> {
  const intended = intendedFault(request);
  const caller = { evidence: () => undefined, ...hooks, ...withDefaults(hooks) };
  const found = pickCluster(await findTestbeds(caller.note), request.cluster);
  const { descriptor } = found;
  const { topology } = descriptor;
  const named = namedTargets(topology, request.target);
  const safety = partOf(SAFETY_OPTIONS, request);
  requireConsent(descriptor, safety, `${request.fault} on ${request.target}`);
  // With --force, a lab may get faults from two processes at once. An attached cluster never may.
  const isShared = request.force === true && !needsConsent(descriptor);
  return withTestbed(found, async (testbed) => {
    const lock = isShared ? undefined : await ClusterLock.take(testbed, { what: `inject ${request.fault}` });
    try {
      if (!request.force) await requireUnused([found]);
      const seed = randomInt(SEED_LIMIT);
      const targets = await targetsOn(testbed, named ?? request.target, seed);
      const params = await withHosts(intended.params, (role) => targetsOn(testbed, role, seed));
      await lock?.requireHeld();
      const planned = plannedFault(intended.fault, { topology, targets, params });
      const signal = AbortSignal.any([caller.signal, ...(lock ? [lock.lost] : [])]);
      return await withApi(testbed, async (cluster) => {
        await requireInjectable(planned, { testbed, cluster, safety }, caller);
        signal.throwIfAborted();
        const order = { ...intended, targets, params, safety, seed, cluster, lock: lock?.id };
        return injectOn(testbed, request, order, { ...caller, signal });
      });
    } finally {
      await lock?.release();
    }
  });
}

/**
 * Runs `work` with a client for the cluster. In a lab, the client is undefined if no control-plane node has credentials, because a lab
 * accepts faults in any state.
 */
async function withApi<T>(testbed: Testbed, work: (cluster: Cluster | undefined) => Promise<T>): Promise<T> {
  const cluster = await attachCluster(testbed).catch((thrown: unknown) => {
    if (needsConsent(testbed.descriptor)) throw thrown;
    return undefined;
  });
  try {
    return await work(cluster);
  } finally {
    cluster?.close();
  }
}

/**
 * Applies the safety rules twice: first to the quickly read state, then with the hidden defects, which take longer to find. The rules are
 * applied again just before the injection.
 * @throws the errors of `requireAllowed`
 */
async function requireInjectable(
  planned: PlannedFault,
  { testbed, cluster, safety: policy }: Pick<HandOrder, 'testbed' | 'cluster' | 'safety'>,
  caller: Required<Caller>,
): Promise<void> {
  const { descriptor } = testbed;
  const attached = needsConsent(descriptor) ? cluster : undefined;
  const snapshot = attached && (await readState(attached));
  const circumstances = { policy, snapshot, standing: [], losesQuorum: true, isUnjudged: true };
  requireAllowed(planned, { ...circumstances, clusterRecord: descriptor });
  if (!attached) return;
  await requireHealthy(attached);
  requireAllowed(planned, {
    ...circumstances,
    clusterRecord: await inspectedFor(planned.effect, testbed, caller),
  });
}

/**
 * Returns the cluster's record. If the fault restarts something on an attached cluster, the record includes the hidden defects, which could
 * forbid the fault.
 */
async function inspectedFor(
  { hostsDown, processesDown = [] }: FaultEffect,
  testbed: Testbed,
  { note }: Required<Caller>,
): Promise<ClusterRecord> {
  const isRestart = hostsDown !== undefined || processesDown.some(({ how }) => how !== 'paused');
  if (!isRestart || !needsConsent(testbed.descriptor)) return testbed.descriptor;
  return { ...testbed.descriptor, topology: await withDefects(testbed, note) };
}

async function injectOn(
  testbed: Testbed,
  request: InjectRequest,
  intended: Intended & Pick<HandOrder, 'safety' | 'seed' | 'cluster' | 'lock'>,
  caller: Required<InjectCaller>,
): Promise<Injected> {
  const { topology, runId } = testbed.descriptor;
  const { fault, targets, params, forMs, limitMs } = intended;
  const profile = topology.cluster.isLab
    ? ((await readMarker(testbed)) ?? 'unfinished')
    : topology.cluster.kubernetesVersion;
  await claimTestbed(runId);
  const folder = makeJournalFolder(request.reports ?? REPORTS, newRunId(new Date()));
  caller.note(`${faultHeadline(fault.name, targets, params)}; journal: ${folder.journal}`);
  const command =
    request.command ?? commandFor(['inject', request.fault, request.target], INJECT_OPTIONS, request);
  const outcome = await injectByHand({ ...intended, testbed, profile, folder, command }, caller);
  const applied = { fault: fault.name, targets, params, forMs, limitMs };
  return { run: folder.id, record: folder.journal, ...applied, ...outcome };
}

export interface InjectionPreview extends FaultPreview {
  /** A sentence for the user that explains how the targets were resolved. */
  readonly note: string | undefined;
}

/**
 * Shows what `inject` would do, without changing anything.
 * @param topology the name or file of a topology to preview on, instead of a running cluster
 */
export async function previewInjection(
  request: InjectRequest,
  hooks: Caller = {},
  topology?: string,
): Promise<InjectionPreview> {
  const intended = intendedFault(request);
  const { target } = request;
  const seed = randomInt(SEED_LIMIT);
  if (topology !== undefined) {
    const clusterRecord = { provider: 'none', topology: loadTopology(topology).topology };
    const context = { cluster: rolesByDesign(clusterRecord.topology), random: seededRandom(seed) };
    const targets = namedTargets(clusterRecord.topology, target) ?? (await resolveTargets(context, target));
    const note = 'roles are taken from the topology, not from a running cluster';
    return { ...(await previewOn({ clusterRecord }, { ...intended, targets }, request)), note };
  }
  const found = pickCluster(await findTestbeds(withDefaults(hooks).note), request.cluster);
  const named = namedTargets(found.descriptor.topology, target);
  return withTestbed(found, async (testbed) => {
    const targets = await targetsOn(testbed, named ?? target, seed);
    const { fault, limitMs } = intended;
    const params = await withHosts(intended.params, (role) => targetsOn(testbed, role, seed));
    const call = { topology: found.descriptor.topology, targets, params, limitMs };
    const unavailable = await fault.unavailable?.({ ...call, id: `${fault.name}-00000000`, testbed });
    if (unavailable !== undefined) {
      throw new EnvironmentError(`${fault.name} is not supported here: ${unavailable}`);
    }
    const note = named
      ? undefined
      : `${target} is currently ${targets.join(', ')}; it is resolved again at injection`;
    const inspected = await inspectedFor(fault.effect(call), testbed, withDefaults(hooks));
    const now = needsConsent(inspected) ? await withCluster(testbed, presentOf) : undefined;
    const on = { clusterRecord: inspected, testbed, now };
    return { ...(await previewOn(on, { ...intended, targets, params }, request)), note };
  });
}

async function previewOn(
  found: Pick<PreviewRequest, 'clusterRecord' | 'testbed' | 'now'>,
  one: Intended,
  request: InjectRequest,
): Promise<FaultPreview> {
  const { forMs, limitMs } = one;
  const on = {
    ...found,
    policy: partOf(SAFETY_OPTIONS, request),
    who: rolesByDesign(found.clusterRecord.topology),
    seed: 0,
    isUnjudged: true,
  };
  const { faults, refused = [], stops } = await previewDefinition(one.fault.name, scenarioWith(one), on);
  const [fault] = faults;
  if (fault && 'preview' in fault)
    return {
      ...fault.preview,
      ...(stops && { stops }),
      forMs,
      limitMs,
      refused: [...refused, ...fault.preview.refused],
    };
  throw new HoldfastError(fault?.unresolved ?? `${one.fault.name} cannot be previewed`);
}

/** @throws UsageError for an unknown fault or parameter, or if the time limit is shorter than the duration */
function intendedFault(request: InjectRequest): Omit<Intended, 'targets'> {
  requireOptions('inject', INJECT_OPTIONS, request);
  const fault = faultNamed(request.fault);
  const params = completeParams(fault, request.params ?? {});
  const { durationMs: forMs, limitMs = forMs + INJECTION_MS } = request;
  if (limitMs >= forMs) return { fault, params, forMs, limitMs };
  throw new UsageError('--limit is shorter than --for', {
    hint: 'the hosts would heal the fault too early; use a longer --limit or omit it',
  });
}

/** @param target a list of host names, or a text with roles; roles can be resolved only if the cluster responds */
async function targetsOn(
  testbed: Testbed,
  target: readonly string[] | string,
  seed: number,
): Promise<readonly string[]> {
  await requireReachable(testbed);
  if (typeof target !== 'string') return target;
  const random = seededRandom(seed);
  return withCluster(testbed, (cluster) => resolveTargets({ cluster, random }, target));
}
