// `holdfast run`: gets a cluster, runs the scenarios, heals their faults, judges them, writes the reports and cleans up.
import { join } from 'node:path';
import { ClusterLock } from '../cluster/lock/cluster-lock.ts';
import { collectHostLogs } from '../cluster/state/host-logs.ts';
import { isTopologyPath } from '../config/read-topology.ts';
import type { Testbed } from '../hosts/provider.ts';
import type { Application } from '../lab/application/application.ts';
import { type RecorderProcessConfig, RecorderProcess } from '../measure/recorder/connection.ts';
import { removeLedgerNamespace } from '../measure/workload/ledger.ts';
import { fileSizeBytes } from '../record/journal.ts';
import { makeRunFolder, newRunId, type RunFolder } from '../record/run-folder.ts';
import { serveLiveReport } from '../report/live.ts';
import type { RunningReportServer } from '../report/serve.ts';
import type { RunScenarioMessage } from '../scenario/context.ts';
import { loadScenario, scenarioName } from '../scenario/files.ts';
import { needsConsent, requireConsent } from '../scenario/safety/policy.ts';
import { explainError, HoldfastError } from '../util/errors.ts';
import { withDefaultHooks, type CallerHooks } from './caller.ts';
import { onSuccessiveLabs, prepareDrills, type UsedUpLab } from './drills.ts';
import {
  runExperiment,
  type ExperimentFrame,
  registerHealingCleanup,
  type ExperimentOutcome,
} from './experiment.ts';
import { finishAndJudgeScenario } from './finish-scenario.ts';
import {
  describeHealing,
  healLeftovers,
  requireReachable,
  unreachableErrorIfAny,
} from './healing/leftovers.ts';
import { removeLeftoverLoadNamespaces } from './healing/load-remains.ts';
import { listRegisteredRuns } from './healing/registered-runs.ts';
import { loadTopologyApplication, installApplicationInLab } from './labs/application.ts';
import { withBase } from './labs/base.ts';
import { builtInWeaknessesOf } from './labs/built-in-weaknesses.ts';
import { withDockerEngine } from './labs/prepare-images.ts';
import { startRequestedLoad } from './load.ts';
import {
  type ResolvedRunRequest,
  resolveRunRequest,
  scenariosWithRepeats,
  previewRequestOf,
  requireScenariosPermitted,
} from './options/complete-request.ts';
import type { RunRequest } from './options/options.ts';
import { performPlan, type ReadyRun } from './plan.ts';
import { requirePowerCommands } from './possible-scenarios.ts';
import { ScenarioProcess } from './scenario-process.ts';
import { parallelLabCount, runOnParallelLabs } from './shards/parallel-labs.ts';
import { withCluster } from './testbeds/find.ts';
import { obtainTestbedForRun } from './testbeds/for-run.ts';
import { registerDownloadRecord, registerUntestedRecord } from './testbeds/lab-records.ts';
import { cleanUpUnlessTakenOver } from './testbeds/locks.ts';
import { RunPace } from './testbeds/pace.ts';
import { prepareRecorderConfig, requireRestartsAreSafe, surveyTestbed } from './testbeds/surveyed.ts';

/** The logs of a kept lab begin this long before the run. */
const LOGS_BEFORE_RUN_MS = 60_000;

/**
 * Runs scenarios on an attached cluster, on an idle lab, or on a new lab that is removed afterwards.
 * @throws UsageError or EnvironmentError only before any cluster is changed
 */
export async function runScenarios(
  request: RunRequest = {},
  hooks: CallerHooks = {},
): Promise<ExperimentOutcome> {
  const caller = withDefaultHooks(hooks);
  const complete = withBase(await resolveRunRequest(request, caller.note), caller.note);
  for (const text of complete.selection) caller.note(text);
  await requireScenariosPermitted(complete);
  for (const text of complete.warnings) caller.note(text);
  const workers = await parallelLabCount(complete);
  caller.signal.throwIfAborted();
  return withDockerEngine(async () =>
    workers > 1
      ? runOnParallelLabs(request, complete, { workers, caller })
      : runOnOneCluster(await prepareDrills(complete, caller), caller),
  );
}

/**
 * Runs the scenarios of a validated request on a single cluster.
 * @param conduct performs the scenarios once the cluster is ready; by default, those of the request
 */
export async function runOnOneCluster(
  request: ResolvedRunRequest,
  caller: Required<CallerHooks>,
  conduct: (run: ReadyRun) => Promise<void> = performPlan,
): Promise<ExperimentOutcome> {
  const application = await loadTopologyApplication(request.topology, caller);
  const folder = makeRunFolder(request.reports, newRunId(new Date()));
  const accept = [...(request.accept ?? []), ...builtInWeaknessesOf(request.topology)];
  const details = {
    seed: request.seed,
    command: request.command,
    topology: request.topology,
    topologyFile: isTopologyPath(request.topologySource ?? '') ? request.topologySource : undefined,
    settings: request.settingsOfRun,
    profile: request.attached?.topology.cluster.kubernetesVersion ?? request.build.name,
    ...(request.build.reason !== undefined && { profileReason: request.build.reason }),
    provider: request.providerName,
    plan: scenariosWithRepeats(request).map(scenarioName),
    optional: request.optional,
    ...(request.shard && { shard: request.shard }),
    ...(request.change && { change: request.change }),
    ...(accept.length > 0 && { accept }),
    ...(request.topology.userFiles && { lint: { accept: request.acceptFindings ?? [] } }),
  };
  caller.note(`run ${folder.id} (seed ${request.seed}), output directory: ${folder.path}`);
  const open: OpenRunResources = {};
  const stop = new AbortController();
  const stoppable = { ...caller, signal: AbortSignal.any([caller.signal, stop.signal]) };
  const shared = {
    request,
    application,
    caller: stoppable,
    signal: stoppable.signal,
    stop,
    conduct,
    progress: { done: 0 },
  };
  try {
    return await runExperiment({ folder, details, caller: stoppable }, (frame) =>
      onSuccessiveLabs(frame, (own, changedLab) =>
        prepareClusterAndRun({ ...own, ...shared, changedLab }, open),
      ),
    );
  } finally {
    open.testbed?.close?.();
    await open.page?.close();
  }
}

/** Resources that are closed only after the experiment: the cleanups need the hosts, and the live page has to show the final report. */
interface OpenRunResources {
  testbed?: Testbed;
  page?: RunningReportServer | undefined;
}

async function prepareClusterAndRun(
  planned: RunContext,
  open: OpenRunResources,
): Promise<UsedUpLab | undefined> {
  const { caller, folder, phase, signal } = planned;
  if (planned.request.ui) open.page ??= await tryServeLiveReport(folder, caller.note);
  await planned.reports.write();
  const provider = await planned.request.build.openProvider(phase, signal);
  // Both processes take seconds to load, so they are started before the cluster is created or surveyed.
  const scenarioProcess = new ScenarioProcess(join(folder.path, 'scenarios.log'), signal);
  const recorder = new RecorderProcess();
  try {
    const { testbed: found, request, facts, keepLabAndThrow } = await obtainTestbedForRun(planned, provider);
    const context = { ...planned, request };
    open.testbed = found;
    if (request.topology.provision ?? request.drills) registerDownloadRecord(context, found, provider);
    registerUntestedRecord(context, found);
    const lock = await takeClusterLock(context, found);
    const isRecovering =
      found.descriptor.runId !== folder.id && (await healLeftoversOfKilledRuns(context, found, lock));
    await lock.requireHeld();
    await installApplicationInLab(found, context.application, context).catch(keepLabAndThrow);
    const survey = await surveyTestbed(context, found, provider, signal, facts);
    const config = await prepareRecorderConfig(context, survey.testbed, request).catch(keepLabAndThrow);
    const pace = new RunPace(context, survey.testbed, request);
    await pace.measureAtRest(signal).catch(keepLabAndThrow);
    const [testbed] = await Promise.all([
      survey.inspected(),
      isRecovering || startProbesEarly(request, recorder, { ...config, pace: pace.current }),
    ]);
    open.testbed = testbed;
    await requireRestartsAreSafe(testbed, request);
    context.atEnd({
      name: "hosts' logs",
      work: () =>
        collectHostLogs(testbed, join(folder.path, 'hosts'), context.clock.now() + LOGS_BEFORE_RUN_MS),
    });
    if (request.attached)
      context.atEnd({
        name: 'removing the namespace holdfast',
        what: 'namespace',
        work: () => cleanUpUnlessTakenOver(testbed, lock, () => withCluster(testbed, removeLedgerNamespace)),
      });
    await registerHealingCleanup(context, testbed);
    requireConsent(testbed.descriptor, request.safety, request.scenarios.map(scenarioName).join(', '));
    await performScenarios(context, testbed, { performer: scenarioProcess, recorder, lock, pace }, config);
    const { needs } = context.progress;
    return needs && { lab: testbed, provider, needs };
  } finally {
    await recorder.stop();
    scenarioProcess.close();
  }
}

/**
 * Starts the probes during the search for hidden defects, to save time. It does nothing on a cluster that needs the user's consent, or with
 * --load, which must start first.
 */
async function startProbesEarly(
  request: ResolvedRunRequest,
  recorder: RecorderProcess,
  order: RecorderProcessConfig,
): Promise<void> {
  const [first] = request.scenarios;
  if (needsConsent(order.descriptor) || request.load !== undefined) return;
  const probes = first === undefined ? {} : (await loadScenario(first)).probes;
  // Errors are ignored here, because the scenario prepares its probes again and reports any failure.
  await recorder.prepare(order, probes).catch(() => undefined);
}

interface RunParts {
  readonly performer: ScenarioProcess;
  readonly recorder: RecorderProcess;
  readonly lock: ClusterLock;
  readonly pace: RunPace;
}

interface RunContext extends ExperimentFrame {
  readonly request: ResolvedRunRequest;
  readonly application: Application | undefined;
  readonly caller: Required<CallerHooks>;
  readonly signal: AbortSignal;
  /** Aborting this controller ends the run in the same way as Ctrl-C. */
  readonly stop: AbortController;
  readonly conduct: (run: ReadyRun) => Promise<void>;
  readonly progress: ReadyRun['progress'];
  readonly changedLab: Testbed | undefined;
}

/** Errors are only reported, so that the run continues without the live report. */
async function tryServeLiveReport(
  folder: RunFolder,
  note: CallerHooks['note'],
): Promise<RunningReportServer | undefined> {
  try {
    const served = await serveLiveReport(folder, 0);
    note?.(`live report: ${served.url}`);
    return served;
  } catch (thrown) {
    note?.(`live report not available: ${explainError(thrown)}`);
    return undefined;
  }
}

/**
 * Takes the cluster lock, and registers the cleanup that releases it.
 * @throws UsageError if another run uses the cluster, or if a power command cannot work
 */
async function takeClusterLock(
  { request, folder, atEnd, stop }: RunContext,
  testbed: Testbed,
): Promise<ClusterLock> {
  if (needsConsent(testbed.descriptor))
    await requirePowerCommands(request.scenarios, previewRequestOf(request), testbed);
  const lock = await ClusterLock.take(testbed, { what: `run ${folder.id}` });
  lock.lost.addEventListener('abort', () => stop.abort(lock.lost.reason));
  // The survey closes and replaces this testbed. The lock reopens its connections, so the testbed is closed again here.
  atEnd({ name: 'unlocking the cluster', work: () => lock.release().finally(() => testbed.close?.()) });
  return lock;
}

/**
 * Heals the faults that killed runs left behind, so that they do not distort this run's measurements.
 * @returns whether anything had to be healed
 */
async function healLeftoversOfKilledRuns(
  { phase, caller, signal, note }: RunContext,
  testbed: Testbed,
  lock: ClusterLock,
): Promise<boolean> {
  // If the lock could not be taken, a run on another machine may have switched off all hosts that store the lock.
  if (!lock.isHeld && (await listRegisteredRuns(testbed)).length === 0) await requireReachable(testbed);
  const healing = await phase('healing leftovers of earlier runs', (progress) =>
    healLeftovers({ testbed, progress, signal }),
  );
  const done = describeHealing(healing);
  for (const text of done) note(text);
  signal.throwIfAborted();
  if (healing.problems.length === 0)
    return removeLeftoverLoadNamespaces(testbed, caller.note).then(() => done.length > 0);
  throw (
    unreachableErrorIfAny(healing) ??
    new HoldfastError('the running cluster has unhealed faults of earlier runs', {
      hint: 'run holdfast heal, or use a new cluster with holdfast run --fresh',
    })
  );
}

async function performScenarios(
  context: RunContext,
  testbed: Testbed,
  { performer: scenarioProcess, recorder, lock, pace }: RunParts,
  config: RecorderProcessConfig,
): Promise<void> {
  const { folder, request, origin: clock, reports, caller, progress } = context;
  const { journal } = folder;
  const { durationMs, seed, safety, limits } = request;
  let isFirst = true;
  const perform: ReadyRun['perform'] = async (wanted, control = {}) => {
    // Under --load, answers are slow on purpose. The next scenario starts a new recorder.
    if (!isFirst && request.load === undefined && (await pace.measureAgain(testbed))) await recorder.stop();
    isFirst = false;
    const fromByte = fileSizeBytes(journal);
    const order: RunScenarioMessage = {
      ...{ seed, durationMs, safety, limits, journal, clock, ...wanted },
      lock: lock.id,
      controlImage: request.drills?.controlImage,
      recorder: await recorder.socket({ ...config, pace: pace.current }),
      descriptor: testbed.descriptor,
    };
    await caller.scenario(journal, context.clock, () => scenarioProcess.perform(order, control));
    await recorder.settled();
    const ending = { ...context, signal: control.signal ?? context.signal };
    return finishAndJudgeScenario(ending, testbed, scenarioName(wanted.scenario), fromByte);
  };
  let endLoad: (() => Promise<void>) | undefined;
  try {
    endLoad = await startRequestedLoad(context, testbed);
    await context.conduct({
      request,
      testbed,
      folder,
      reports,
      clock: context.clock,
      caller,
      perform,
      progress,
    });
  } finally {
    // The recorder stops before the load, so that the end of the load is not measured.
    await recorder.stop();
    await endLoad?.();
  }
}
