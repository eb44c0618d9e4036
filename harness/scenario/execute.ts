// Runs one scenario: waits for steady state, starts the measurement, injects and heals the faults, and waits for steady state again. The
// verdict is computed later from the journal.
import { Cluster, publicCluster } from '../cluster/cluster.ts';
import type { HostStates } from '../cluster/state/host-state.ts';
import { checksOf } from '../judge/checks/index.ts';
import { leftovers } from '../judge/results/cleanliness.ts';
import type { Description } from '../domain/description.ts';
import { missingRequirement } from '../domain/facts.ts';
import type {
  FingerprintTaken,
  JournalEvent,
  JournalWriter,
  SteadyState,
  VitalsTaken,
  VrrpConfigured,
} from '../record/events.ts';
import { asError, EnvironmentError, explainError } from '../util/errors.ts';
import { letTimePass, untilAborted, withTimeout } from '../util/wait.ts';
import { AbortMonitor } from './abort-monitor.ts';
import type { ExecuteOptions } from './context.ts';
import type { ScenarioDefinition } from './definition.ts';
import { Injections, UnavailableFaultError } from './injections.ts';
import { HARM_SHOWS_MS, outlastFailures, outlastPendingPods, patienceWithWorkloads } from './observing.ts';
import { UnfitClusterError } from './safeguard.ts';
import { abortConditions } from './safety/policy.ts';
import { Performance } from './stage.ts';
import { awaitSteady, isLogapiSpread, recordHosts, recordNodes } from './state.ts';
import { type Questionnaire, questionnaireOf, Survivor } from './survivor.ts';
import { bodyLimitMs, scenarioLimitMs } from './time-limits.ts';

/** The timeout is long because the setup of an upgrade copies 130 MB to each host and unpacks it. */
const SETTING_TIMEOUT_MS = 300_000;
/** The recovery after healing is measured for at least this long, even if the cluster is steady immediately. */
const RETURN_MS = 7_000;

/** For this long, the next scenario may reuse the state that the previous scenario recorded at its end. */
const STATE_LASTS_MS = 30_000;

type State = SteadyState | FingerprintTaken | VitalsTaken | VrrpConfigured;

/** The results of a scenario's final checks, which the next scenario reuses instead of repeating the checks. */
export interface Handover {
  readonly state: readonly State[];
  readonly questionnaire: Questionnaire | undefined;
}

/**
 * Runs the scenario and writes the journal. Errors of the scenario are recorded, not thrown.
 * @param known the handover from the previous scenario; without it, the cluster is checked again
 * @returns the handover for the next scenario, or undefined if this scenario ended with an error or has a `setting`
 */
export async function executeScenario(
  executed: ExecuteOptions,
  known?: Handover,
): Promise<Handover | undefined> {
  const seen: Seen = { faults: false, state: new Map(), changes: [] };
  const recorder: JournalWriter = {
    append: (event) => {
      executed.recorder.append(event);
      seen.faults ||= event.type === 'fault.prepared';
      if (event.type === 'fault.prepared') seen.changes.push(...(event.changes ?? []));
      if (isState(event)) seen.state.set(event.type, event);
    },
  };
  const options = { ...executed, recorder };
  const { name, iteration, attempt = 1, definition, testbed, clock } = options;
  const limits = [...(definition.limits ?? []), ...(options.limits ?? [])];
  const named = [...(definition.checks ?? []), ...(limits.length > 0 ? ['limits-kept'] : [])];
  recorder.append({
    type: 'scenario.started',
    atMs: clock.now(),
    scenario: name,
    iteration,
    ...(attempt > 1 && { attempt }),
    hypothesis: definition.hypothesis,
    checks: checksOf(named).map((check) => check.name),
    ...(limits.length > 0 && { limits }),
    ...(isFaultless(definition) && { faultless: true }),
  });
  const { topology } = testbed.descriptor;
  const missing = missingRequirement(topology, definition.needs);
  const { failure, questionnaire }: Outcome =
    missing === undefined
      ? await attempted(options, seen, known)
      : { failure: new EnvironmentError(missing) };
  const unavailable = missing ?? (seen.faults ? undefined : whatIsLacking(failure, topology));
  recorder.append({
    type: 'scenario.finished',
    atMs: clock.now(),
    scenario: name,
    iteration,
    ...(failure && { error: explainError(failure) }),
    ...(unavailable !== undefined && { unavailable }),
  });
  return failure || definition.setting ? undefined : { state: [...seen.state.values()], questionnaire };
}

/**
 * Returns the error's message if the error makes the scenario unavailable rather than invalid. In a lab, that is the case only for a fault
 * that the machine does not support.
 */
export function whatIsLacking(failure: Error | undefined, topology: Description): string | undefined {
  const lacking = topology.cluster.isLab ? UnavailableFaultError : EnvironmentError;
  return failure instanceof lacking && !(failure instanceof UnfitClusterError) ? failure.message : undefined;
}

function isState(event: JournalEvent): event is State {
  return ['steady', 'fingerprint', 'vitals', 'vrrp.configured'].includes(event.type);
}

/** A summary of the events that the scenario has written to the journal so far. */
interface Seen {
  faults: boolean;
  /** The latest state event of each type. */
  readonly state: Map<State['type'], State>;
  /** The parts of the hosts' fingerprint that maintenance steps have changed on purpose. */
  readonly changes: string[];
}

/**
 * Returns a test of whether a fingerprint matches the one from before the scenario. Call this before the second fingerprint is recorded.
 */
function restoredBy({ state, changes }: Seen): (parts: FingerprintTaken['parts']) => boolean {
  const before = state.get('fingerprint');
  return (parts) => before?.type !== 'fingerprint' || leftovers(before.parts, parts, changes).length === 0;
}

interface Outcome {
  readonly failure?: Error;
  /** The failover requests that were prepared for the next scenario. */
  readonly questionnaire?: Questionnaire | undefined;
}

async function attempted(options: ExecuteOptions, seen: Seen, known?: Handover): Promise<Outcome> {
  const { testbed, definition } = options;
  const cluster = await Cluster.attach(testbed);
  try {
    return await inSetting(options, cluster, () =>
      perform(options, cluster, seen, definition.setting ? undefined : known),
    );
  } catch (thrown) {
    return { failure: asError(thrown) };
  } finally {
    cluster.close();
  }
}

/** Runs `work` between the scenario's `setting.prepare` and `setting.clear`. The teardown also runs if the scenario fails. */
async function inSetting(
  { definition: { setting } }: ExecuteOptions,
  cluster: Cluster,
  work: () => Promise<Outcome>,
): Promise<Outcome> {
  if (!setting) return work();
  try {
    await withTimeout('preparing the setting', SETTING_TIMEOUT_MS, setting.prepare(publicCluster(cluster)));
    return await work();
  } finally {
    await withTimeout('clearing the setting', SETTING_TIMEOUT_MS, setting.clear(publicCluster(cluster)));
  }
}

/** Records the cluster's state before the scenario, and opens the scenario's measurement window. */
async function begin(options: ExecuteOptions, cluster: Cluster, known?: Handover): Promise<Survivor> {
  const { recorder, clock, signal, measuring, processes, definition } = options;
  const isRecent =
    known?.state.length && known.state.every(({ atMs }) => atMs > clock.now() - STATE_LASTS_MS);
  const recent = isRecent && (await isLogapiSpread(cluster)) ? known : undefined;
  const nowMs = clock.now();
  // The window starts when the previous scenario found the cluster steady, because the samples since then are this scenario's baseline.
  const fromMs = recent ? Math.min(...recent.state.map(({ atMs }) => atMs)) : nowMs;
  for (const event of recent?.state ?? []) {
    const when = event.type !== 'vrrp.configured' && ({ when: 'before' } as const);
    recorder.append({ ...event, ...when, atMs: nowMs });
  }
  const hostsBefore = recent ? undefined : await awaitSteady(options, cluster, 'before');
  const isChanged = definition.setting !== undefined;
  const window = { fromMs, probes: definition.probes ?? {}, isChanged, processes };
  const [questionnaire] = await Promise.all([
    isFaultless(definition)
      ? undefined
      : (recent?.questionnaire ?? questionnaireOf(cluster, scenarioLimitMs(options))),
    recent ? recordNodes(options, cluster) : recordHosts(options, cluster, 'before', hostsBefore),
    unlessAborted(signal, measuring.open(window)),
  ]);
  for (const text of questionnaire?.notes ?? []) recorder.append({ type: 'note', atMs: clock.now(), text });
  return new Survivor(options, cluster, questionnaire?.questions ?? []);
}

/**
 * Prepares the next scenario's failover requests while the API connections are still open. If anything fails, the next scenario prepares
 * them itself.
 */
async function prepareNext(options: ExecuteOptions, cluster: Cluster): Promise<Questionnaire | undefined> {
  const { next, signal } = options;
  if (!next || signal.aborted) return undefined;
  // The tokens must last for either scenario, because a retry of this scenario may come before the next one.
  const forMs = Math.max(scenarioLimitMs(options), scenarioLimitMs({ ...options, definition: next }));
  const found = await questionnaireOf(cluster, forMs).catch(() => undefined);
  return found?.notes.length === 0 ? found : undefined;
}

async function perform(
  options: ExecuteOptions,
  cluster: Cluster,
  seen: Seen,
  known?: Handover,
): Promise<Outcome> {
  const { name, recorder, clock, signal, measuring, definition, testbed, safety = {} } = options;
  const survivor = await begin(options, cluster, known);
  const conditions = abortConditions(testbed.descriptor, safety, definition.losesApi && options.durationMs);
  const guard = new AbortMonitor({ live: measuring.live, recorder, clock, signal, conditions });
  const guarded = { ...options, signal: guard.signal };
  const losesQuorum = definition.losesQuorum === true;
  const hasLastingChanges = definition.lastingChanges !== undefined;
  const injections = new Injections(testbed, recorder, clock, {
    policy: safety,
    losesQuorum,
    hasLastingChanges,
    cluster,
    lock: options.lock,
  });
  const errors: Error[] = [];
  const note = (thrown: unknown): undefined => void errors.push(asError(thrown));
  try {
    guard.start();
    const body = new Performance(guarded, cluster, injections, survivor).run();
    await withTimeout(`body of ${name}`, bodyLimitMs(options), unlessAborted(guard.signal, body));
  } catch (thrown) {
    note(thrown);
  }
  errors.push(...(await injections.healAll()));
  const healedMs = clock.now();
  // After --abort-when has stopped the scenario, the recovery is still recorded, so the monitor's aborted signal is not used.
  const ending = guard.signal.aborted ? options : guarded;
  const hostsAfter = signal.aborted
    ? undefined
    : await seeTheEnd(ending, cluster, injections, healedMs).catch(note);
  guard.close();
  const [questionnaire] = await Promise.all([
    errors.length === 0 ? prepareNext(options, cluster) : undefined,
    measuring.close(awaitsEveryPod(options) ? undefined : healedMs).catch(note),
    signal.aborted
      ? undefined
      : recordHosts(options, cluster, 'after', hostsAfter, restoredBy(seen)).catch(note),
  ]);
  if (errors.length === 1) throw errors[0] as Error;
  if (errors.length > 1) throw new AggregateError(errors, `${errors.length} errors`);
  return { questionnaire };
}

function isFaultless({ faultless, faults }: ScenarioDefinition): boolean {
  return faultless ?? Object.keys(faults).length === 0;
}

/**
 * Returns whether the measurement waits for every pending probe pod. If not, it skips the pods that were created after the first pod that
 * ran again.
 */
function awaitsEveryPod({ definition, limits = [] }: ExecuteOptions): boolean {
  return isFaultless(definition) || [...(definition.limits ?? []), ...limits].length > 0;
}

/** Throws as soon as the signal is aborted, even if `work` ignores the signal. */
async function unlessAborted(signal: AbortSignal, work: Promise<void>): Promise<void> {
  if (!(await untilAborted(signal, work))) signal.throwIfAborted();
}

/** Waits for steady state, and then until all probes succeed again, so that the journal contains the end of every outage. */
async function seeTheEnd(
  options: ExecuteOptions,
  cluster: Cluster,
  injections: Injections,
  healedMs: number,
): Promise<HostStates | undefined> {
  const { clock, signal, definition, measuring } = options;
  const untilMs = healedMs + (isFaultless(definition) ? 0 : RETURN_MS);
  await injections.settle(signal);
  const hosts = await awaitSteady(options, cluster, 'after');
  const patienceMs = patienceWithWorkloads(options);
  await letTimePass(Math.max(patienceMs === undefined ? 0 : HARM_SHOWS_MS, untilMs - clock.now()), signal);
  const observed = { live: measuring.live, topology: cluster.topology, signal };
  if (!isFaultless(definition)) await outlastPendingPods(observed, healedMs, () => clock.now());
  await outlastFailures(measuring.live, signal, patienceMs);
  return hosts;
}
