// `holdfast inject`: injects one fault into a running cluster, and heals the fault after the requested duration.
import { randomInt } from 'node:crypto';
import type { Cluster } from '../cluster/cluster.ts';
import { ClusterLock } from '../cluster/lock/cluster-lock.ts';
import { readControlPlaneState } from '../cluster/snapshot/state.ts';
import { loadTopology } from '../config/read-topology.ts';
import type { FaultParams } from '../faults/fault.ts';
import { faultByName } from '../faults/index.ts';
import { resolveFaultParams } from '../faults/parameters.ts';
import type { Testbed } from '../hosts/provider.ts';
import { readCreationMarker } from '../lab/build/marker.ts';
import type { FaultEffect } from '../record/events.ts';
import { makeJournalFolder, newRunId } from '../record/run-folder.ts';
import { assumedRolesFromTopology } from '../scenario/assumed-roles.ts';
import { resolveHostsInParams } from '../scenario/declared-faults.ts';
import { type OneFault, singleFaultScenario } from '../scenario/one-fault.ts';
import { requireAllowed, requireHealthy } from '../scenario/safeguard.ts';
import { needsConsent, type ClusterRecord, requireConsent } from '../scenario/safety/policy.ts';
import { faultHeadline, type FaultPreview } from '../scenario/safety/preview.ts';
import { type PlannedFault, planFault } from '../scenario/safety/refusals.ts';
import { resolveTargetsOffline, resolveTargets } from '../scenario/targets.ts';
import { EnvironmentError, HoldfastError, UsageError } from '../util/errors.ts';
import { seededRandom } from '../util/random.ts';
import {
  type SingleFaultRequest,
  type SingleFaultOutcome,
  type InjectHooks,
  runSingleFault,
} from './single-fault.ts';
import { withDefaultHooks, type CallerHooks } from './caller.ts';
import { describeClusterWithDefects } from './defects.ts';
import { requireReachable } from './healing/leftovers.ts';
import { INJECT_OPTIONS, type InjectRequest } from './options/inject-options.ts';
import { DEFAULT_REPORTS_FOLDER, SAFETY_OPTIONS } from './options/options.ts';
import { equivalentCommandLine, pickOptions, requireValidOptions } from './options/request.ts';
import { readLiveClusterState } from './live-cluster-state.ts';
import { previewScenarioDefinition, type PreviewRequest } from './scenario-preview.ts';
import { connectToCluster, findTestbeds, pickCluster, withCluster, withTestbed } from './testbeds/find.ts';
import { claimTestbed, requireTestbedsUnused } from './testbeds/leases.ts';

export interface InjectionOutcome extends SingleFaultOutcome {
  readonly run: string;
  /** The path of the journal. */
  readonly record: string;
  readonly fault: string;
  readonly targets: readonly string[];
  readonly params: FaultParams;
  readonly forMs: number;
  readonly limitMs: number;
}

interface RequestedFault extends OneFault {
  readonly limitMs: number;
}

/** By default, the fault's time limit is this much longer than its duration, to leave time for the injection and the evidence. */
const INJECTION_MARGIN_MS = 30_000;
const RANDOM_SEED_BOUND = 2 ** 31;

/** @throws HoldfastError only before the cluster is changed; later errors are returned in the result's `failure` */
export async function injectSingleFault(
  request: InjectRequest,
  hooks: InjectHooks = {},
): Promise<InjectionOutcome> {
  const requested = parseRequestedFault(request);
  const caller = { evidence: () => undefined, ...hooks, ...withDefaultHooks(hooks) };
  const found = pickCluster(await findTestbeds(caller.note), request.cluster);
  const { descriptor } = found;
  const { topology } = descriptor;
  const named = resolveTargetsOffline(topology, request.target);
  const safety = pickOptions(SAFETY_OPTIONS, request);
  requireConsent(descriptor, safety, `${request.fault} on ${request.target}`);
  // With --force, a lab may get faults from two processes at once. An attached cluster never may.
  const isShared = request.force === true && !needsConsent(descriptor);
  return withTestbed(found, async (testbed) => {
    const lock = isShared ? undefined : await ClusterLock.take(testbed, { what: `inject ${request.fault}` });
    try {
      if (!request.force) await requireTestbedsUnused([found]);
      const seed = randomInt(RANDOM_SEED_BOUND);
      const targets = await resolveTargetsOnTestbed(testbed, named ?? request.target, seed);
      const params = await resolveHostsInParams(requested.params, (role) =>
        resolveTargetsOnTestbed(testbed, role, seed),
      );
      await lock?.requireHeld();
      const planned = planFault(requested.fault, { topology, targets, params });
      const signal = AbortSignal.any([caller.signal, ...(lock ? [lock.lost] : [])]);
      return await withClusterIfAvailable(testbed, async (cluster) => {
        await requireInjectable(planned, { testbed, cluster, safety }, caller);
        signal.throwIfAborted();
        const order = { ...requested, targets, params, safety, seed, cluster, lock: lock?.id };
        return injectOnTestbed(testbed, request, order, { ...caller, signal });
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
async function withClusterIfAvailable<T>(
  testbed: Testbed,
  work: (cluster: Cluster | undefined) => Promise<T>,
): Promise<T> {
  const cluster = await connectToCluster(testbed).catch((thrown: unknown) => {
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
  { testbed, cluster, safety: policy }: Pick<SingleFaultRequest, 'testbed' | 'cluster' | 'safety'>,
  caller: Required<CallerHooks>,
): Promise<void> {
  const { descriptor } = testbed;
  const attached = needsConsent(descriptor) ? cluster : undefined;
  const snapshot = attached && (await readControlPlaneState(attached));
  const circumstances = { policy, snapshot, standing: [], losesQuorum: true, isUnjudged: true };
  requireAllowed(planned, { ...circumstances, clusterRecord: descriptor });
  if (!attached) return;
  await requireHealthy(attached);
  requireAllowed(planned, {
    ...circumstances,
    clusterRecord: await clusterRecordForFault(planned.effect, testbed, caller),
  });
}

/**
 * Returns the cluster's record. If the fault restarts something on an attached cluster, the record includes the hidden defects, which could
 * forbid the fault.
 */
async function clusterRecordForFault(
  { hostsDown, processesDown = [] }: FaultEffect,
  testbed: Testbed,
  { note }: Required<CallerHooks>,
): Promise<ClusterRecord> {
  const isRestart = hostsDown !== undefined || processesDown.some(({ how }) => how !== 'paused');
  if (!isRestart || !needsConsent(testbed.descriptor)) return testbed.descriptor;
  return { ...testbed.descriptor, topology: await describeClusterWithDefects(testbed, note) };
}

async function injectOnTestbed(
  testbed: Testbed,
  request: InjectRequest,
  requested: RequestedFault & Pick<SingleFaultRequest, 'safety' | 'seed' | 'cluster' | 'lock'>,
  caller: Required<InjectHooks>,
): Promise<InjectionOutcome> {
  const { topology, runId } = testbed.descriptor;
  const { fault, targets, params, forMs, limitMs } = requested;
  const profile = topology.cluster.isLab
    ? ((await readCreationMarker(testbed)) ?? 'unfinished')
    : topology.cluster.kubernetesVersion;
  await claimTestbed(runId);
  const folder = makeJournalFolder(request.reports ?? DEFAULT_REPORTS_FOLDER, newRunId(new Date()));
  caller.note(`${faultHeadline(fault.name, targets, params)}; journal: ${folder.journal}`);
  const command =
    request.command ??
    equivalentCommandLine(['inject', request.fault, request.target], INJECT_OPTIONS, request);
  const outcome = await runSingleFault({ ...requested, testbed, profile, folder, command }, caller);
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
  hooks: CallerHooks = {},
  topology?: string,
): Promise<InjectionPreview> {
  const requested = parseRequestedFault(request);
  const { target } = request;
  const seed = randomInt(RANDOM_SEED_BOUND);
  if (topology !== undefined) {
    const clusterRecord = { provider: 'none', topology: loadTopology(topology).topology };
    const context = { cluster: assumedRolesFromTopology(clusterRecord.topology), random: seededRandom(seed) };
    const targets =
      resolveTargetsOffline(clusterRecord.topology, target) ?? (await resolveTargets(context, target));
    const note = 'roles are taken from the topology, not from a running cluster';
    return { ...(await previewRequestedFault({ clusterRecord }, { ...requested, targets }, request)), note };
  }
  const found = pickCluster(await findTestbeds(withDefaultHooks(hooks).note), request.cluster);
  const named = resolveTargetsOffline(found.descriptor.topology, target);
  return withTestbed(found, async (testbed) => {
    const targets = await resolveTargetsOnTestbed(testbed, named ?? target, seed);
    const { fault, limitMs } = requested;
    const params = await resolveHostsInParams(requested.params, (role) =>
      resolveTargetsOnTestbed(testbed, role, seed),
    );
    const call = { topology: found.descriptor.topology, targets, params, limitMs };
    const unavailable = await fault.unavailable?.({ ...call, id: `${fault.name}-00000000`, testbed });
    if (unavailable !== undefined) {
      throw new EnvironmentError(`${fault.name} is not supported here: ${unavailable}`);
    }
    const note = named
      ? undefined
      : `${target} is currently ${targets.join(', ')}; it is resolved again at injection`;
    const inspected = await clusterRecordForFault(fault.effect(call), testbed, withDefaultHooks(hooks));
    const now = needsConsent(inspected) ? await withCluster(testbed, readLiveClusterState) : undefined;
    const on = { clusterRecord: inspected, testbed, now };
    return { ...(await previewRequestedFault(on, { ...requested, targets, params }, request)), note };
  });
}

async function previewRequestedFault(
  found: Pick<PreviewRequest, 'clusterRecord' | 'testbed' | 'now'>,
  one: RequestedFault,
  request: InjectRequest,
): Promise<FaultPreview> {
  const { forMs, limitMs } = one;
  const on = {
    ...found,
    policy: pickOptions(SAFETY_OPTIONS, request),
    who: assumedRolesFromTopology(found.clusterRecord.topology),
    seed: 0,
    isUnjudged: true,
  };
  const {
    faults,
    refused = [],
    stops,
  } = await previewScenarioDefinition(one.fault.name, singleFaultScenario(one), on);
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

/** @throws UsageError for an unknown fault or parameter, or if the deadline is shorter than the duration */
function parseRequestedFault(request: InjectRequest): Omit<RequestedFault, 'targets'> {
  requireValidOptions('inject', INJECT_OPTIONS, request);
  const fault = faultByName(request.fault);
  const params = resolveFaultParams(fault, request.params ?? {});
  const { durationMs: forMs, limitMs = forMs + INJECTION_MARGIN_MS } = request;
  if (limitMs >= forMs) return { fault, params, forMs, limitMs };
  throw new UsageError('--deadline is shorter than --for', {
    hint: 'the hosts would heal the fault too early; use a later --deadline or omit it',
  });
}

/** @param target a list of host names, or a text with roles; roles can be resolved only if the cluster responds */
async function resolveTargetsOnTestbed(
  testbed: Testbed,
  target: readonly string[] | string,
  seed: number,
): Promise<readonly string[]> {
  await requireReachable(testbed);
  if (typeof target !== 'string') return target;
  const random = seededRandom(seed);
  return withCluster(testbed, (cluster) => resolveTargets({ cluster, random }, target));
}
