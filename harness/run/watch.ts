// `holdfast watch`: measures what the clients of a cluster experience while someone else changes the cluster. A watch is a run without
// faults, and needs only the API.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { recordPods } from '../cluster/pods/read.ts';
import {
  appliesToWatch,
  limitAppliesTo,
  parseLimit,
  requireMeasuredSubjects,
  WATCH_CHECKS,
} from '../judge/promise/limits.ts';
import { connectWithKubeconfig } from '../kube/login/access.ts';
import { SleepAwareClock } from '../measure/clock/sleep-aware-clock.ts';
import { scaleSeriesToPace, describeProbeLoad } from '../measure/probes/baseline.ts';
import { limitSubjectsOfSeries } from '../measure/probes/selection.ts';
import { defineUserProbe } from '../measure/probes/user-probes.ts';
import { discoverWatchedCluster, planDryRunWrites } from '../measure/recorder/api-series.ts';
import { InClusterProbes } from '../measure/recorder/inside-cluster.ts';
import { startWatchProbing, type WatchProbingInputs } from '../measure/recorder/through-api.ts';
import { BYSTANDERS_LIMIT_SUBJECT, NODES_LIMIT_SUBJECT } from '../record/capabilities.ts';
import type { JournalWriter, SettingsOfRun } from '../record/events.ts';
import { linkLatestRun, makeJournalFolder, newRunId } from '../record/run-folder.ts';
import { WORKLOAD_HARM_DELAY_MS } from '../scenario/observing.ts';
import type { RunClock } from '../util/clock.ts';
import { UsageError } from '../util/errors.ts';
import { formatDuration } from '../util/text.ts';
import { withDefaultHooks, type CallerHooks } from './caller.ts';
import { runExperiment, type ExperimentOutcome } from './experiment.ts';
import { DEFAULT_REPORTS_FOLDER, WATCH_OPTIONS, type WatchRequest } from './options/options.ts';
import { equivalentCommandLine, requireValidOptions } from './options/request.ts';
import { loadSettings } from './options/settings-file.ts';
import { withSettings } from './options/with-settings.ts';
import { nameOfWatchedCommand, requireProgram, runWatchedCommand } from './watch-command.ts';

export interface WatchOutcome extends ExperimentOutcome {
  /** The exit code of the user's command, or 128 plus the signal number if a signal killed it. Undefined if the watch had no command. */
  readonly exitCode?: number | undefined;
}

/** The watch continues at least this long after the command, because nodes report a change some seconds late. */
const MIN_TIME_AFTER_COMMAND_MS = 3_000;
/** How much longer the watch continues after the command while a probe is still failing. */
const MAX_RECOVERY_WAIT_MS = 60_000;

/**
 * Aborting the signal is the normal way to end a watch, and does not count as an interruption.
 * @throws UsageError or EnvironmentError only before the measurement starts
 */
export async function runWatch(given: WatchRequest = {}, hooks: CallerHooks = {}): Promise<WatchOutcome> {
  const caller = withDefaultHooks(hooks);
  const request = completeWatchRequest(given, caller.note);
  const { limits = [] } = request;
  const ownProbes = (request.probes ?? []).map(defineUserProbe);
  const access = await connectWithKubeconfig(request);
  try {
    const cluster = await discoverWatchedCluster(access, request);
    const inside = await InClusterProbes.plan(request, access, cluster.topology);
    const needsDryRuns =
      !request.writes &&
      limits.some((limit) =>
        limitAppliesTo(parseLimit(limit).subject, { name: '', capability: 'api-write' }),
      );
    const definitions = [
      ...cluster.definitions,
      ...(needsDryRuns ? [await planDryRunWrites(access, cluster)] : []),
      ...[...inside.definitions, ...ownProbes].map((one) => scaleSeriesToPace(one, cluster.pace)),
    ];
    requireMeasuredInWatch(request, [
      ...limitSubjectsOfSeries([...definitions, ...inside.inPods]),
      ...(cluster.clusterWatch?.withHeartbeats ? [NODES_LIMIT_SUBJECT] : []),
      ...(canWatchAllPods(cluster) ? [BYSTANDERS_LIMIT_SUBJECT] : []),
    ]);
    const subject = { choice: request, access, cluster, inside, definitions };
    try {
      await inside.open();
      return await recordWatch({ request, caller, subject });
    } finally {
      // The error is ignored here: once the experiment has started, its own cleanup records a failed removal.
      await inside.remove().catch(() => undefined);
    }
  } finally {
    access.close();
  }
}

type CompleteWatchRequest = WatchRequest & {
  readonly command: string;
  readonly settingsOfRun?: SettingsOfRun;
};

function completeWatchRequest(request: WatchRequest, note: (text: string) => void): CompleteWatchRequest {
  requireValidOptions('watch', WATCH_OPTIONS, request);
  const { during } = request;
  if (during && request.durationMs !== undefined)
    throw new UsageError('--for cannot be used with a command', {
      hint: 'the watch ends with the command; leave out one of them',
    });
  if (during) requireProgram(during);
  const scoped = request.limits?.find((limit) => parseLimit(limit).scenarios);
  if (scoped !== undefined)
    throw new UsageError(`a watch has no scenarios for the limit "${scoped}"`, {
      hint: 'leave out "in" and what follows',
    });
  const settings = loadSettings(request.settings);
  if (settings.file !== undefined) note(`settings: ${settings.file}`);
  for (const limit of settings.limits.filter((one) => !appliesToWatch(one)))
    note(`not judged, because it is only for scenarios: ${limit}`);
  const equivalent = equivalentCommandLine(['watch'], WATCH_OPTIONS, request);
  return {
    ...withSettings(request, { ...settings, limits: settings.limits.filter(appliesToWatch) }),
    command: request.command ?? `${equivalent}${during ? ` -- ${nameOfWatchedCommand(during)}` : ''}`,
  };
}

/** @throws UsageError if a limit could not be judged */
function requireMeasuredInWatch(
  { limits = [], settingsOfRun }: CompleteWatchRequest,
  subjects: readonly string[],
): void {
  const unmeasured = settingsOfRun?.limits.find((limit) => !subjects.includes(parseLimit(limit).subject));
  if (unmeasured === undefined) {
    requireMeasuredSubjects(limits, subjects);
    return;
  }
  const { subject, kind } = parseLimit(unmeasured);
  const flag = ['dns', 'service'].includes(subject) ? 'add --from-nodes, or ' : '';
  throw new UsageError(
    `${settingsOfRun?.file} has the limit "${unmeasured}", which this watch does not measure`,
    {
      hint: `${flag}keep the limit for scenarios, with the key "${subject} ${kind} in *"`,
    },
  );
}

function canWatchAllPods({ clusterWatch }: WatchProbingInputs['cluster']): boolean {
  return clusterWatch !== undefined && clusterWatch.pods === undefined;
}

interface WatchRunContext {
  readonly request: CompleteWatchRequest;
  readonly caller: Required<CallerHooks>;
  readonly subject: WatchProbingInputs;
}

/** Creates the journal, runs the measurement, and writes the reports. */
async function recordWatch(context: WatchRunContext): Promise<WatchOutcome> {
  const { request, caller, subject } = context;
  const { reports = DEFAULT_REPORTS_FOLDER, command } = request;
  const { topology } = subject.cluster;
  const folder = makeJournalFolder(reports, newRunId(new Date()));
  linkLatestRun(reports, folder.id);
  const details = {
    seed: 0,
    command,
    settings: request.settingsOfRun,
    topology,
    profile: topology.cluster.kubernetesVersion,
    provider: 'kubeconfig',
    plan: ['watch'],
  };
  caller.note(`run ${folder.id}, output directory: ${folder.path}`);
  let ended: WatchMeasurementResult = {};
  const plan = { folder, details, caller, clock: (awake: RunClock) => new SleepAwareClock(awake) };
  const outcome = await runExperiment(plan, async ({ journal, clock, atEnd, interrupt }) => {
    const {
      inside,
      definitions,
      cluster: { pace },
    } = subject;
    journal.append({ type: 'baseline', atMs: clock.now(), pace });
    for (const line of describeProbeLoad([...definitions, ...inside.inPods], pace)) caller.note(line);
    const { namespace } = inside;
    if (namespace)
      atEnd({ name: 'removing the namespace', what: 'namespace', namespace, work: () => inside.remove() });
    ended = await caller.scenario(folder.journal, clock, () => measureDuringWatch(context, journal, clock));
    if (ended.lost !== undefined) interrupt(ended.lost);
  });
  return { ...outcome, exitCode: ended.exitCode };
}

interface WatchMeasurementResult {
  /** The exit code of the user's command, if the watch had one. */
  readonly exitCode?: number;
  /** The reason why the measurement ended early, if it did. */
  readonly lost?: string;
}

async function measureDuringWatch(
  context: WatchRunContext,
  journal: JournalWriter,
  clock: SleepAwareClock,
): Promise<WatchMeasurementResult> {
  const { request, caller, subject } = context;
  const { during, durationMs, limits = [] } = request;
  const { topology, notes } = subject.cluster;
  const what = { scenario: 'watch', iteration: 1 };
  journal.append({
    type: 'scenario.started',
    atMs: clock.now(),
    ...what,
    hypothesis: `What clients of the API saw${during ? ` while this command ran: ${nameOfWatchedCommand(during)}` : ''}.`,
    checks: ['scenario-completed', ...(limits.length > 0 ? [...WATCH_CHECKS, ...subject.inside.checks] : [])],
    limits,
    faultless: true,
    changedByOthers: true,
  });
  for (const text of notes) journal.append({ type: 'note', atMs: clock.now(), text });
  if (canWatchAllPods(subject.cluster)) await recordPods(subject.access.client, journal, clock);
  try {
    const probing = await startWatchProbing(subject, journal, clock);
    const lost = (): Pick<WatchMeasurementResult, 'lost'> =>
      probing.lost.aborted ? { lost: `the measurement ended early: ${String(probing.lost.reason)}` } : {};
    try {
      caller.note(
        `measuring ${topology.name} (${topology.cluster.kubernetesVersion})${during ? '' : durationMs ? ` for ${formatDuration(durationMs)}` : '; end with Ctrl-C'}`,
      );
      if (!during) {
        const time = durationMs === undefined ? [] : [sleep(durationMs, undefined, { ref: false })];
        await Promise.race([untilAborted(caller.signal), untilAborted(probing.lost), ...time]);
        return lost();
      }
      caller.signal.throwIfAborted();
      const { toStderr = false, reports = DEFAULT_REPORTS_FOLDER } = request;
      const { signal } = caller;
      const exitCode = await runWatchedCommand(during, { reports, toStderr, signal, journal, clock });
      await waitForProbesToRecover(probing.failing, context);
      return { exitCode, ...lost() };
    } finally {
      await probing.stop();
    }
  } finally {
    journal.append({ type: 'scenario.finished', atMs: clock.now(), ...what });
  }
}

async function untilAborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await once(signal, 'abort');
}

/** Keeps measuring after the command until no probe fails, because an upgrade command may exit before the API is back. */
async function waitForProbesToRecover(
  failing: () => readonly string[],
  { caller: { signal, note }, subject, request: { limits = [] } }: WatchRunContext,
): Promise<void> {
  const { intervalMs, timeoutMs } = subject.cluster.pace;
  if (limits.some((text) => parseLimit(text).subject === BYSTANDERS_LIMIT_SUBJECT))
    await sleep(WORKLOAD_HARM_DELAY_MS, undefined, { signal }).catch(() => undefined);
  const pause = (): Promise<unknown> =>
    sleep(Math.max(MIN_TIME_AFTER_COMMAND_MS, 2 * intervalMs + timeoutMs), undefined, { signal }).catch(
      () => undefined,
    );
  await pause();
  const untilMs = performance.now() + MAX_RECOVERY_WAIT_MS;
  if (failing().length > 0 && !signal.aborted)
    note(`still failing: ${failing().join(', ')}; measuring for up to ${MAX_RECOVERY_WAIT_MS / 1000} s more`);
  while (failing().length > 0 && performance.now() < untilMs && !signal.aborted) await pause();
}
