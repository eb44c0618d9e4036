// Runs one scenario: waits for steady state, starts the measurement, injects and heals the faults, and waits for steady state again. The
// verdict is computed later from the journal.
import { Cluster, asPublicCluster } from '../cluster/cluster.ts';
import type { HostStates } from '../cluster/state/host-state.ts';
import { defaultLimitFor } from '../judge/promise/limits.ts';
import { APPLY_CHECKS, resolveChecks } from '../judge/verdict/checks/index.ts';
import { describeLeftovers } from '../judge/assembly/cleanliness.ts';
import type { Description } from '../domain/description.ts';
import { missingRequirement } from '../domain/facts.ts';
import type { UnreadyApplication } from '../record/application.ts';
import type {
  FingerprintTaken,
  JournalEvent,
  JournalWriter,
  SteadyStateEvent,
  HostVitalsEvent,
  VrrpConfigured,
} from '../record/events.ts';
import { asError, EnvironmentError, explainError } from '../util/errors.ts';
import { raceWithAbortSignal, withTimeout } from '../util/wait.ts';
import { AbortMonitor } from './abort-monitor.ts';
import { runCommandChecks } from './command-checks.ts';
import type { ExecuteScenarioOptions } from './context.ts';
import { isFaultless } from './definition.ts';
import { Drill } from './drill/drill.ts';
import { appliedBy } from './drill/plan.ts';
import { FaultInjector, UnavailableFaultError } from './injections.ts';
import { recoverAndCheck } from './recovery.ts';
import { UnhealthyClusterError } from './safeguard.ts';
import { effectiveAbortConditions } from './safety/policy.ts';
import { ScenarioBodyRunner } from './stage.ts';
import {
  waitAndRecordSteadyState,
  isLogapiSpread,
  recordHealthChecks,
  recordHostFingerprints,
  recordNodeStates,
  requireApplicationBack,
} from './state.ts';
import { type FailoverRequests, prepareFailoverRequests, FailoverTester } from './survivor.ts';
import { bodyLimitMs, scenarioLimitMs } from './time-limits.ts';

/** The timeout is long because the setup of an upgrade copies 130 MB to each host and unpacks it. */
const SETUP_TIMEOUT_MS = 300_000;

/** For this long, the next scenario may reuse the state that the previous scenario recorded at its end. */
const MAX_HANDOVER_AGE_MS = 30_000;

type ClusterStateEvent = SteadyStateEvent | FingerprintTaken | HostVitalsEvent | VrrpConfigured;

/** The results of a scenario's final checks, which the next scenario reuses instead of repeating the checks. */
export interface ScenarioHandover {
  readonly state: readonly ClusterStateEvent[];
  readonly questionnaire: FailoverRequests | undefined;
  /** Set if the user's application was not ready at the end. */
  readonly unready?: Pick<UnreadyApplication, 'since'>;
}

/**
 * Runs the scenario and writes the journal. Errors of the scenario are recorded, not thrown.
 * @param known the handover from the previous scenario; without it, the cluster is checked again
 * @returns the handover for the next scenario, which has no state if this scenario ended with an error or has a `setting`
 */
export async function executeScenario(
  executed: ExecuteScenarioOptions,
  known?: ScenarioHandover,
): Promise<ScenarioHandover | undefined> {
  const recorded: RecordedSoFar = { faults: false, state: new Map(), changes: [] };
  const recorder: JournalWriter = {
    append: (event) => {
      executed.recorder.append(event);
      recorded.faults ||= event.type === 'fault.prepared';
      if (event.type === 'fault.prepared') recorded.changes.push(...(event.changes ?? []));
      if (isClusterStateEvent(event)) recorded.state.set(event.type, event);
    },
  };
  const byDefault = defaultLimitOf(executed);
  const options = { ...executed, recorder, limits: [...(executed.limits ?? []), ...byDefault] };
  const { name, iteration, attempt = 1, definition, testbed, clock } = options;
  const limits = [...(definition.limits ?? []), ...options.limits];
  const applies = appliedBy(definition.drill);
  const named = [
    ...(definition.checks ?? []),
    ...(applies ? APPLY_CHECKS : []),
    ...(limits.length > 0 ? ['limits-kept'] : []),
  ];
  recorder.append({
    type: 'scenario.started',
    atMs: clock.now(),
    scenario: name,
    iteration,
    ...(attempt > 1 && { attempt }),
    hypothesis: definition.hypothesis,
    checks: resolveChecks(named, definition.drill !== undefined).map((check) => check.name),
    ...(definition.commandChecks && { commandChecks: definition.commandChecks.map((check) => check.name) }),
    ...(limits.length > 0 && { limits }),
    ...(byDefault.length > 0 && { hasDefaultLimit: true }),
    ...(isFaultless(definition) && { faultless: true }),
    ...(applies && { applies }),
  });
  const { topology } = testbed.descriptor;
  const missing = missingRequirement(topology, definition.needs);
  const { failure, questionnaire }: ScenarioAttemptResult =
    missing === undefined
      ? await connectAndRunScenario(options, recorded, known)
      : { failure: new EnvironmentError(missing) };
  const unavailable = missing ?? (recorded.faults ? undefined : unavailableReasonOf(failure, topology));
  recorder.append({
    type: 'scenario.finished',
    atMs: clock.now(),
    scenario: name,
    iteration,
    ...(failure && { error: explainError(failure) }),
    ...(unavailable !== undefined && { unavailable }),
  });
  const unready = unreadyApplicationAfter(name, recorded, known);
  if (unready) return { state: [], questionnaire: undefined, unready };
  return (failure ?? definition.setting ?? definition.drill)
    ? undefined
    : { state: [...recorded.state.values()], questionnaire };
}

function defaultLimitOf({
  name,
  definition,
  limits = [],
  testbed,
}: ExecuteScenarioOptions): readonly string[] {
  const applies = appliedBy(definition.drill);
  // A repair is judged by its recovery.
  if (!applies && (definition.drill ?? isFaultless(definition))) return [];
  const set = [...(definition.limits ?? []), ...limits];
  const limit = defaultLimitFor(testbed.descriptor.topology, set, { scenario: name, applies });
  return limit === undefined ? [] : [limit];
}

function unreadyApplicationAfter(
  scenario: string,
  { state }: RecordedSoFar,
  known: ScenarioHandover | undefined,
): ScenarioHandover['unready'] {
  const steady = state.get('steady');
  if (steady?.type !== 'steady') return known?.unready;
  return steady.application && { since: steady.when === 'before' ? steady.application.since : scenario };
}

/**
 * Returns the error's message if the error makes the scenario unavailable rather than invalid. In a lab, that is the case only for a fault
 * that the machine does not support.
 */
export function unavailableReasonOf(failure: Error | undefined, topology: Description): string | undefined {
  const lacking = topology.cluster.isLab ? UnavailableFaultError : EnvironmentError;
  return failure instanceof lacking && !(failure instanceof UnhealthyClusterError)
    ? failure.message
    : undefined;
}

function isClusterStateEvent(event: JournalEvent): event is ClusterStateEvent {
  return ['steady', 'fingerprint', 'vitals', 'vrrp.configured'].includes(event.type);
}

/** A summary of the events that the scenario has written to the journal so far. */
interface RecordedSoFar {
  faults: boolean;
  /** The latest state event of each type. */
  readonly state: Map<ClusterStateEvent['type'], ClusterStateEvent>;
  /** The parts of the hosts' fingerprint that maintenance steps have changed on purpose. */
  readonly changes: string[];
}

/**
 * Returns a test of whether a fingerprint matches the one from before the scenario. Call this before the second fingerprint is recorded.
 */
function fingerprintRestoredTest({
  state,
  changes,
}: RecordedSoFar): (parts: FingerprintTaken['parts']) => boolean {
  const before = state.get('fingerprint');
  return (parts) =>
    before?.type !== 'fingerprint' || describeLeftovers(before.parts, parts, changes).length === 0;
}

interface ScenarioAttemptResult {
  readonly failure?: Error;
  /** The failover requests that were prepared for the next scenario. */
  readonly questionnaire?: FailoverRequests | undefined;
}

async function connectAndRunScenario(
  options: ExecuteScenarioOptions,
  recorded: RecordedSoFar,
  known?: ScenarioHandover,
): Promise<ScenarioAttemptResult> {
  const { testbed, definition } = options;
  const cluster = await Cluster.attach(testbed);
  try {
    if (known?.unready) await requireApplicationBack(options, cluster, known.unready.since);
    return await withScenarioSetup(options, cluster, async () => {
      const drill = definition.drill && (await Drill.open(options, definition.drill, cluster));
      const handover = (definition.setting ?? drill) ? undefined : known;
      return runBodyAndRecover({ ...options, drill }, cluster, recorded, handover).finally(() =>
        drill?.close(),
      );
    });
  } catch (thrown) {
    return { failure: asError(thrown) };
  } finally {
    cluster.close();
  }
}

/** Runs `work` between the scenario's `setting.prepare` and `setting.clear`. The teardown also runs if the scenario fails. */
async function withScenarioSetup(
  { definition: { setting } }: ExecuteScenarioOptions,
  cluster: Cluster,
  work: () => Promise<ScenarioAttemptResult>,
): Promise<ScenarioAttemptResult> {
  if (!setting) return work();
  try {
    await withTimeout('preparing the setting', SETUP_TIMEOUT_MS, setting.prepare(asPublicCluster(cluster)));
    return await work();
  } finally {
    await withTimeout('clearing the setting', SETUP_TIMEOUT_MS, setting.clear(asPublicCluster(cluster)));
  }
}

/** Records the cluster's state before the scenario, and opens the scenario's measurement window. */
async function beginMeasurement(
  options: ExecuteScenarioOptions,
  cluster: Cluster,
  known?: ScenarioHandover,
): Promise<FailoverTester> {
  const { recorder, clock, signal, measuring, processes, definition } = options;
  const isRecent =
    known?.state.length && known.state.every(({ atMs }) => atMs > clock.now() - MAX_HANDOVER_AGE_MS);
  const recent = isRecent && (await isLogapiSpread(cluster)) ? known : undefined;
  const nowMs = clock.now();
  // The window starts when the previous scenario found the cluster steady, because the samples since then are this scenario's baseline.
  const fromMs = recent ? Math.min(...recent.state.map(({ atMs }) => atMs)) : nowMs;
  for (const event of recent?.state ?? []) {
    const when = event.type !== 'vrrp.configured' && ({ when: 'before' } as const);
    recorder.append({ ...event, ...when, atMs: nowMs });
  }
  const hostsBefore = recent ? undefined : await waitAndRecordSteadyState(options, cluster, 'before');
  const isChanged = definition.setting !== undefined;
  const window = { fromMs, probes: definition.probes ?? {}, isChanged, processes };
  const [questionnaire] = await Promise.all([
    isFaultless(definition) || definition.drill
      ? undefined
      : (recent?.questionnaire ?? prepareFailoverRequests(cluster, scenarioLimitMs(options))),
    recent
      ? recordNodeStates(options, cluster)
      : recordHostFingerprints(options, cluster, 'before', hostsBefore),
    unlessAborted(signal, measuring.open(window)),
  ]);
  for (const text of questionnaire?.notes ?? []) recorder.append({ type: 'note', atMs: clock.now(), text });
  return new FailoverTester(options, cluster, questionnaire?.questions ?? []);
}

/**
 * Prepares the next scenario's failover requests while the API connections are still open. If anything fails, the next scenario prepares
 * them itself.
 */
async function prepareNextFailoverRequests(
  options: ExecuteScenarioOptions,
  cluster: Cluster,
): Promise<FailoverRequests | undefined> {
  const { next, signal } = options;
  if (!next || options.definition.drill || signal.aborted) return undefined;
  // The tokens must last for either scenario, because a retry of this scenario may come before the next one.
  const forMs = Math.max(scenarioLimitMs(options), scenarioLimitMs({ ...options, definition: next }));
  const found = await prepareFailoverRequests(cluster, forMs).catch(() => undefined);
  return found?.notes.length === 0 ? found : undefined;
}

function injectorFor(options: ExecuteScenarioOptions, cluster: Cluster): FaultInjector {
  const { testbed, recorder, clock, definition, lock, safety = {} } = options;
  return new FaultInjector(testbed, recorder, clock, {
    policy: safety,
    losesQuorum: definition.losesQuorum === true,
    hasLastingChanges: definition.lastingChanges !== undefined,
    hasRunbook: definition.drill?.runbook !== undefined,
    cluster,
    lock,
  });
}

async function runBodyAndRecover(
  { drill, ...options }: ExecuteScenarioOptions & { readonly drill: Drill | undefined },
  cluster: Cluster,
  recorded: RecordedSoFar,
  known?: ScenarioHandover,
): Promise<ScenarioAttemptResult> {
  const { name, recorder, clock, signal, measuring, definition, testbed, safety = {} } = options;
  const beganMs = clock.now();
  const survivor = await beginMeasurement(options, cluster, known);
  const conditions = effectiveAbortConditions(
    testbed.descriptor,
    safety,
    definition.losesApi && options.durationMs,
  );
  const abortMonitor = new AbortMonitor({ live: measuring.live, recorder, clock, signal, conditions });
  const monitoredOptions = { ...options, signal: abortMonitor.signal };
  const injections = injectorFor(options, cluster);
  const errors: Error[] = [];
  const note = (thrown: unknown): undefined => void errors.push(asError(thrown));
  try {
    abortMonitor.start();
    await runCommandChecks(monitoredOptions, cluster, 'before');
    const runner = new ScenarioBodyRunner(monitoredOptions, cluster, injections, survivor);
    const body = (): Promise<void> =>
      withTimeout(`body of ${name}`, bodyLimitMs(options), unlessAborted(abortMonitor.signal, runner.run()));
    await (drill ? drill.around(body) : body());
  } catch (thrown) {
    note(thrown);
  }
  errors.push(...(await injections.healAll()));
  const healedMs = clock.now();
  // After --abort-when has stopped the scenario, the recovery is still recorded, so the monitor's aborted signal is not used.
  const ending = abortMonitor.signal.aborted ? options : monitoredOptions;
  const recover = (): Promise<HostStates | undefined> =>
    drill ? drill.finish(healedMs) : recoverAndCheck(ending, cluster, injections, healedMs);
  const hostsAfter = signal.aborted ? undefined : await recover().catch(note);
  abortMonitor.close();
  // The measurement ends first. The commands that follow can stall a busy lab, and failed last samples look like an outage without an end.
  await measuring.close(awaitsEveryPod(options) ? undefined : healedMs).catch(note);
  const [questionnaire] = await Promise.all([
    errors.length === 0 ? prepareNextFailoverRequests(options, cluster) : undefined,
    drill?.conclude().catch(note),
    recordHealthChecks(options, beganMs),
    signal.aborted || definition.drill?.runbook
      ? undefined
      : recordHostFingerprints(
          options,
          cluster,
          'after',
          hostsAfter,
          fingerprintRestoredTest(recorded),
        ).catch(note),
  ]);
  if (errors.length === 1) throw errors[0] as Error;
  if (errors.length > 1) throw new AggregateError(errors, `${errors.length} errors`);
  return { questionnaire };
}

/**
 * Returns whether the measurement waits for every pending probe pod. If not, it skips the pods that were created after the first pod that
 * ran again.
 */
function awaitsEveryPod({ definition, limits = [] }: ExecuteScenarioOptions): boolean {
  return isFaultless(definition) || [...(definition.limits ?? []), ...limits].length > 0;
}

/** Throws as soon as the signal is aborted, even if `work` ignores the signal. */
async function unlessAborted(signal: AbortSignal, work: Promise<void>): Promise<void> {
  if (!(await raceWithAbortSignal(signal, work))) signal.throwIfAborted();
}
