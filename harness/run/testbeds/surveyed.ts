// Surveys the cluster of a run, and measures its baseline, before the first scenario.
import { availableParallelism } from 'node:os';
import { createCachedHostSurveyor, type surveyHost } from '../../cluster/survey/host-survey.ts';
import {
  type LabFacts,
  type LatestClusterDescription,
  surveyOrLoadDescription,
} from '../../cluster/survey/known-cluster.ts';
import type { Testbed, Provider } from '../../hosts/provider.ts';
import {
  scaleSeriesToPace,
  describeProbeLoad,
  findSustainablePace,
  curlRequestTimer,
} from '../../measure/probes/baseline.ts';
import { selectProbes } from '../../measure/probes/selection.ts';
import type { RecorderProcessConfig } from '../../measure/recorder/connection.ts';
import type { ClusterDescription, TestbedDescriptor } from '../../domain/description.ts';
import { endpointUrl, releaseFactsOf } from '../../domain/facts.ts';
import { FULL_PROBE_PACE, isFullProbePace, type ProbePace } from '../../domain/pace.ts';
import { describeClusterWithDefects, withDefectsOf } from '../defects.ts';
import type { ExperimentFrame } from '../experiment.ts';
import { coresNeededFor } from '../labs/capacity.ts';
import { expandServiceProbes } from '../labs/service-probes.ts';
import { type ResolvedRunRequest, previewRequestOf } from '../options/complete-request.ts';
import { requireScenariosCanRun } from '../possible-scenarios.ts';
import { withCluster } from './find.ts';
import { openLabFacts } from './lab-facts.ts';
import { lintUserLab } from './user-findings.ts';

const EMULATED_PROBE_TIMING = { intervalMs: 250, timeoutMs: 1000 };
/** A recovery takes far longer than a failover, and faster probes would take CPU time from the runbook. */
const DRILL_PROBE_INTERVAL_MS = 200;

export interface SurveyedTestbed {
  /** The testbed, with a description that reflects the survey. */
  readonly testbed: Testbed;
  /** Returns the testbed with its hidden defects too, which take seconds to find. */
  readonly inspected: () => Promise<Testbed>;
}

/** @param ofBuild what the build of a new lab has found already */
export async function surveyTestbed(
  frame: ExperimentFrame & {
    readonly request: ResolvedRunRequest;
    readonly progress: { readonly done: number };
  },
  testbed: Testbed,
  provider: Provider,
  signal: AbortSignal,
  ofBuild?: LabFacts,
): Promise<SurveyedTestbed> {
  const { note, journal, clock, folder, request } = frame;
  const { descriptor } = testbed;
  const describing = (cluster: ClusterDescription): TestbedDescriptor => ({
    ...descriptor,
    topology: { ...descriptor.topology, cluster },
  });
  const isKept = request.keep || descriptor.runId !== folder.id;
  const store = isKept ? await openLabFacts(testbed) : undefined;
  // The application is installed after the build.
  const found = descriptor.topology.application ? undefined : ofBuild;
  if (found) await store?.keep(found);
  const known = found ?? store?.known;
  const surveyOf = createCachedHostSurveyor();
  const { cluster: built, problem }: LatestClusterDescription =
    known ?? (await surveyOrLoadDescription(testbed, surveyOf));
  if (problem !== undefined) {
    const instead = built.isPlanned ? 'its topology' : 'an earlier survey';
    note(`cannot survey the cluster, so promises depend on ${instead}: ${problem}`);
  }
  if (built.isPlanned && !descriptor.topology.userFiles)
    return { testbed, inspected: () => Promise.resolve(testbed) };
  const surveyed = { ...testbed, descriptor: describing(built) };
  const inspect = async (): Promise<LabFacts> => {
    // The defects of a base are not those of the commit, whose result is searched afterwards.
    if (request.baseRevision && frame.progress.done === 0) return { cluster: built };
    const { isComplete, ...facts } = await searchForDefects(frame, testbed, surveyed, { surveyOf, signal });
    if (isComplete && problem === undefined) await store?.keep(facts);
    return facts;
  };
  const inspected = async (): Promise<Testbed> => {
    if (store?.known) note('the lab is unchanged, so it is not searched for hidden defects again');
    const { cluster, linted } = known ?? (await inspect());
    if (linted) journal.append({ type: 'cluster.linted', atMs: clock.now(), ...linted });
    for (const what of new Set(cluster.defects?.map((one) => one.what))) note(`hidden defect: ${what}`);
    journal.append({ type: 'cluster.surveyed', atMs: clock.now(), cluster });
    testbed.close?.();
    return provider.attach(describing(cluster));
  };
  return { testbed: surveyed, inspected };
}

/** In a lab of holdfast's own design that this run has just built, only the user's application can have a defect. */
async function searchForDefects(
  { note, folder, phase }: ExperimentFrame,
  testbed: Testbed,
  surveyed: Testbed,
  { surveyOf, signal }: { readonly surveyOf: typeof surveyHost; readonly signal: AbortSignal },
): Promise<LabFacts & { readonly isComplete: boolean }> {
  const { runId, topology } = surveyed.descriptor;
  const { userFiles, cluster: built } = topology;
  if (userFiles) {
    const { described, linted, isComplete } = await phase('checking your files in the lab', () =>
      lintUserLab(surveyed, userFiles, { surveyOf, signal }),
    );
    return { linted, isComplete, cluster: withDefectsOf(built, described) };
  }
  const isNew = runId === folder.id;
  if (isNew && !topology.application) return { cluster: built, isComplete: true };
  const gaps: string[] = [];
  const described = await phase('looking for hidden defects', () =>
    describeClusterWithDefects(testbed, (text) => void gaps.push(text), surveyOf),
  );
  gaps.forEach((text) => note(text));
  const found = withDefectsOf(built, described);
  // Where pods and volumes lie in a small lab says nothing about production, but the apiserver that a pod names does.
  const pinned = found.defects?.filter(({ id }) => id === 'pinned-to-one-apiserver');
  return {
    cluster: { ...found, ...(isNew && pinned && { defects: pinned }) },
    isComplete: gaps.length === 0,
  };
}

/** @throws UsageError if a scenario would restart a host or program that a defect keeps from coming back, and no flag allows that */
export async function requireRestartsAreSafe(testbed: Testbed, request: ResolvedRunRequest): Promise<void> {
  const { descriptor: clusterRecord } = testbed;
  if (!clusterRecord.topology.cluster.defects?.some(({ shows }) => shows?.when === 'boot')) return;
  await withCluster(testbed, (who) =>
    requireScenariosCanRun(request.scenarios, { ...previewRequestOf(request), clusterRecord, who }),
  );
}

/**
 * Measures the API's response times and chooses the probes' interval and timeout. If the API is down, the first scenario reports that.
 * @returns the chosen timing, or undefined if the default timing applies
 */
async function measureBaselineTiming(
  { journal, clock, note }: ExperimentFrame,
  testbed: Testbed,
  request: ResolvedRunRequest,
): Promise<ProbePace | undefined> {
  const { topology } = testbed.descriptor;
  const time = curlRequestTimer(
    testbed.observer,
    `${endpointUrl(topology)}${releaseFactsOf(topology).readyPath}`,
  );
  const { slowness } = topology;
  // Emulated machines get a slower fixed timing, because they respond much faster in the baseline than while programs are starting.
  const wanted = {
    intervalMs: request.intervalMs ?? (slowness && slowness * EMULATED_PROBE_TIMING.intervalMs),
    minIntervalMs: request.drills?.areAll ? DRILL_PROBE_INTERVAL_MS : undefined,
    timeoutMs: request.timeoutMs ?? (slowness && slowness * EMULATED_PROBE_TIMING.timeoutMs),
  };
  const { intervalMs = FULL_PROBE_PACE.intervalMs, timeoutMs = FULL_PROBE_PACE.timeoutMs } = wanted;
  const cores = testbed.cpuSeconds
    ? Number((await testbed.observer.run(['nproc'])).stdout)
    : availableParallelism();
  const found = await findSustainablePace(
    time,
    wanted,
    testbed.cpuSeconds && cores,
    coresNeededFor(topology.hosts.length) > cores,
  );
  if (!found && isFullProbePace({ intervalMs, timeoutMs })) return undefined;
  const pace = { intervalMs, timeoutMs, roundTripMs: 0, usualMs: 0, ...found, slowness };
  journal.append({ type: 'baseline', atMs: clock.now(), pace });
  const series = [...selectProbes({ topology }), ...request.ownProbes].map((one) =>
    scaleSeriesToPace(one, pace),
  );
  describeProbeLoad(series, pace).forEach(note);
  return isFullProbePace(pace) ? undefined : pace;
}

/** Measures the baseline, and returns the configuration with which the recorder measures this cluster. */
export async function prepareRecorderConfig(
  frame: ExperimentFrame,
  testbed: Testbed,
  request: ResolvedRunRequest,
): Promise<RecorderProcessConfig> {
  const { probeImage: podImage, drills } = request;
  const durationMs = drills ? (request.durationMs ?? 0) + drills.longestMs : request.durationMs;
  const ownProbes = await expandServiceProbes(testbed, request.ownProbes);
  const pace = await measureBaselineTiming(frame, testbed, request);
  const { folder, origin: clock } = frame;
  return {
    pace,
    descriptor: testbed.descriptor,
    journal: folder.journal,
    clock,
    durationMs,
    ownProbes,
    podImage,
    hasRunbook: drills !== undefined,
  };
}
