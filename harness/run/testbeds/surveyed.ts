// Surveys the cluster of a run before the first scenario.
import { createCachedHostSurveyor, type surveyHost } from '../../cluster/survey/host-survey.ts';
import {
  type LabFacts,
  type LatestClusterDescription,
  surveyOrLoadDescription,
} from '../../cluster/survey/known-cluster.ts';
import type { Testbed, Provider } from '../../hosts/provider.ts';
import type { RecorderProcessConfig } from '../../measure/recorder/connection.ts';
import type { ClusterDescription, TestbedDescriptor } from '../../domain/description.ts';
import { describeClusterWithDefects, withDefectsOf } from '../defects.ts';
import type { ExperimentFrame } from '../experiment.ts';
import { expandServiceProbes } from '../labs/service-probes.ts';
import { type ResolvedRunRequest, previewRequestOf } from '../options/complete-request.ts';
import { requireScenariosCanRun } from '../possible-scenarios.ts';
import { withCluster } from './find.ts';
import { openLabFacts } from './lab-facts.ts';
import { lintUserLab } from './user-findings.ts';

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

/** Returns the configuration with which the recorder measures this cluster, except for its pace. */
export async function prepareRecorderConfig(
  frame: ExperimentFrame,
  testbed: Testbed,
  request: ResolvedRunRequest,
): Promise<RecorderProcessConfig> {
  const { probeImage: podImage, drills } = request;
  const durationMs = drills ? (request.durationMs ?? 0) + drills.longestMs : request.durationMs;
  const ownProbes = await expandServiceProbes(testbed, request.ownProbes);
  const { folder, origin: clock } = frame;
  return {
    descriptor: testbed.descriptor,
    journal: folder.journal,
    clock,
    durationMs,
    ownProbes,
    podImage,
    hasRunbook: drills !== undefined,
  };
}
