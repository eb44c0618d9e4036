// Surveys the cluster of a run, and measures its baseline, before the first scenario.
import { availableParallelism } from 'node:os';
import { surveyingOnce } from '../../cluster/survey/host-survey.ts';
import { knownCluster } from '../../cluster/survey/known-cluster.ts';
import type { Testbed, Provider } from '../../hosts/provider.ts';
import { atPace, baselineLines, findPace, timerOn } from '../../measure/probes/baseline.ts';
import { selectProbes } from '../../measure/probes/selection.ts';
import type { RecorderOrder } from '../../measure/recorder/connection.ts';
import type { ClusterDescription, TestbedDescriptor } from '../../domain/description.ts';
import { endpointUrl, releaseOf } from '../../domain/facts.ts';
import { FULL_PACE, isFullPace, type Pace } from '../../domain/pace.ts';
import { withDefects } from '../defects.ts';
import type { Frame } from '../experiment.ts';
import { coresFor } from '../labs/capacity.ts';
import { withServiceProbes } from '../labs/service-probes.ts';
import { type CompleteRequest, previewRequestOf } from '../options/complete-request.ts';
import { requirePossible } from '../possible-scenarios.ts';
import { withCluster } from './find.ts';

const EMULATED = { intervalMs: 250, timeoutMs: 1000 };

export interface Surveyed {
  /** The testbed, with a description that reflects the survey. */
  readonly testbed: Testbed;
  /** Returns the testbed with its hidden defects too, which take seconds to find. A lab that this run has just built is not searched. */
  readonly inspected: () => Promise<Testbed>;
}

export async function surveyed(
  { note, journal, clock, folder, phase }: Frame,
  testbed: Testbed,
  provider: Provider,
): Promise<Surveyed> {
  const { descriptor } = testbed;
  const describing = (cluster: ClusterDescription): TestbedDescriptor => ({
    ...descriptor,
    topology: { ...descriptor.topology, cluster },
  });
  const surveyOf = surveyingOnce();
  const { cluster: built, problem } = await knownCluster(testbed, surveyOf);
  if (problem !== undefined) {
    const instead = built.isPlanned ? 'its topology' : 'an earlier survey';
    note(`cannot survey the cluster, so limits depend on ${instead}: ${problem}`);
  }
  if (built.isPlanned) return { testbed, inspected: () => Promise.resolve(testbed) };
  const inspected = async (): Promise<Testbed> => {
    const found =
      descriptor.runId === folder.id
        ? undefined
        : await phase('looking for hidden defects', () => withDefects(testbed, note, surveyOf));
    const { defects, uncheckedHosts = [] } = found?.cluster ?? {};
    for (const { what } of defects ?? []) note(`hidden defect: ${what}`);
    const cluster = {
      ...built,
      ...(defects && { defects }),
      ...(uncheckedHosts.length > 0 && { uncheckedHosts }),
    };
    journal.append({ type: 'cluster.surveyed', atMs: clock.now(), cluster });
    testbed.close?.();
    return provider.attach(describing(cluster));
  };
  return { testbed: { ...testbed, descriptor: describing(built) }, inspected };
}

/** @throws UsageError if a scenario would restart a host or program that a defect keeps from coming back, and no flag allows that */
export async function requireComingBack(testbed: Testbed, request: CompleteRequest): Promise<void> {
  const { descriptor: clusterRecord } = testbed;
  if (!clusterRecord.topology.cluster.defects?.some(({ shows }) => shows?.when === 'boot')) return;
  await withCluster(testbed, (who) =>
    requirePossible(request.scenarios, { ...previewRequestOf(request), clusterRecord, who }),
  );
}

/**
 * Measures the API's response times and chooses the probes' interval and timeout. If the API is down, the first scenario reports that.
 * @returns the chosen timing, or undefined if the default timing applies
 */
async function takeBaseline(
  { journal, clock, note }: Frame,
  testbed: Testbed,
  request: CompleteRequest,
): Promise<Pace | undefined> {
  const { topology } = testbed.descriptor;
  const time = timerOn(testbed.observer, `${endpointUrl(topology)}${releaseOf(topology).readyPath}`);
  const { slowness } = topology;
  // Emulated machines get a slower fixed timing, because they respond much faster in the baseline than while programs are starting.
  const wanted = {
    intervalMs: request.intervalMs ?? (slowness && slowness * EMULATED.intervalMs),
    timeoutMs: request.timeoutMs ?? (slowness && slowness * EMULATED.timeoutMs),
  };
  const { intervalMs = FULL_PACE.intervalMs, timeoutMs = FULL_PACE.timeoutMs } = wanted;
  const cores = availableParallelism();
  const found = await findPace(
    time,
    wanted,
    testbed.cpuSeconds && cores,
    coresFor(topology.hosts.length) > cores,
  );
  if (!found && isFullPace({ intervalMs, timeoutMs })) return undefined;
  const pace = { intervalMs, timeoutMs, roundTripMs: 0, usualMs: 0, ...found, slowness };
  journal.append({ type: 'baseline', atMs: clock.now(), pace });
  const series = [...selectProbes({ topology }), ...request.ownProbes].map((one) => atPace(one, pace));
  baselineLines(series, pace).forEach(note);
  return isFullPace(pace) ? undefined : pace;
}

/** Measures the baseline, and returns the configuration with which the recorder measures this cluster. */
export async function recorderOrder(
  frame: Frame,
  testbed: Testbed,
  request: CompleteRequest,
): Promise<RecorderOrder> {
  const { durationMs, probeImage: podImage } = request;
  const ownProbes = await withServiceProbes(testbed, request.ownProbes);
  const pace = await takeBaseline(frame, testbed, request);
  const { folder, origin: clock } = frame;
  return {
    pace,
    descriptor: testbed.descriptor,
    journal: folder.journal,
    clock,
    durationMs,
    ownProbes,
    podImage,
  };
}
