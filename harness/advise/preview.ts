// Shows what a run would do on each host, without changing anything.
import { describeLoad } from '../measure/load/levels.ts';
import type { Defect } from '../domain/finding.ts';
import type { Design } from '../domain/topology/settings.ts';
import { unreadState } from '../domain/snapshot.ts';
import { withDefaults, type Caller } from '../run/caller.ts';
import { withDefects } from '../run/defects.ts';
import { type CompleteRequest, completeRequest } from '../run/options/complete-request.ts';
import type { RunRequest } from '../run/options/options.ts';
import { requireHosts } from '../run/possible-scenarios.ts';
import { type PreviewRequest, previewScenario, type ScenarioPreview } from '../run/scenario-preview.ts';
import { presentOf } from '../run/present.ts';
import { countLabs } from '../run/shards/parallel-labs.ts';
import { findTestbeds, withCluster, withTestbed } from '../run/testbeds/find.ts';
import { rolesByDesign } from '../scenario/by-design.ts';
import { abortConditions, needsConsent } from '../scenario/safety/policy.ts';
import { asError } from '../util/errors.ts';
import { durationOfRun, type RunDuration } from './duration.ts';
import { designOf, type WorstOutage, worstOutage } from './predict.ts';

export interface RunPreview {
  readonly duration: RunDuration;
  readonly cluster: string;
  readonly provider: string;
  /** Whether --yes-break is required. */
  readonly needsConsent: boolean;
  /** A sentence that explains how roles such as vip-holder were resolved to hosts. */
  readonly roles: string;
  /** The random seed. A run with the same seed picks the same random targets. */
  readonly seed: number;
  readonly abortWhen: readonly string[];
  /** A description of the load that --load generates. */
  readonly load?: string;
  /** Descriptions of the limits that apply to every scenario. */
  readonly limits: readonly string[];
  /** The longest outage of the API that the design allows. */
  readonly worst?: WorstOutage;
  readonly scenarios: readonly ScenarioPreview[];
  /** The hidden defects of the cluster. They are known only if the cluster is running. */
  readonly defects?: readonly Defect[] | undefined;
  /** For an attached cluster, the scenarios that were left out, with the reasons. */
  readonly selection: readonly string[];
}

/**
 * Previews a run on the running cluster, or from the topology if no cluster is running or responding.
 * @throws UsageError if the request is invalid
 */
export async function preview(request: RunRequest = {}, hooks: Caller = {}): Promise<RunPreview> {
  const { note } = withDefaults(hooks);
  const complete = await completeRequest(request, note, true);
  return previewLive(complete, note).catch((thrown: unknown) =>
    previewDesign(complete, `the running cluster did not respond (${asError(thrown).message})`),
  );
}

async function previewLive(request: CompleteRequest, note: (text: string) => void): Promise<RunPreview> {
  const found = (await findTestbeds(note)).find(
    ({ descriptor: { provider, topology } }) =>
      provider === request.providerName && topology.name === request.topology.name,
  );
  if (!found) return previewDesign(request, 'no cluster with this topology is running');
  const { descriptor } = found;
  const roles = `resolved on the running cluster (${descriptor.runId}); they are resolved again during the run`;
  return withTestbed(found, (testbed) =>
    withCluster(testbed, async (cluster) => {
      const clusterRecord = { ...descriptor, topology: await withDefects(testbed, note) };
      const instances = await cluster.vrrpInstances();
      const now = await presentOf(cluster);
      const design = { topology: clusterRecord.topology, instances, state: now.snapshot };
      return previewOn(request, { clusterRecord, who: cluster, testbed, design, now }, roles);
    }),
  );
}

function previewDesign(request: CompleteRequest, why: string): Promise<RunPreview> {
  const { topology, providerName: provider } = request;
  const roles = `taken from the topology, because ${why}`;
  const design = topology.cluster.isLab ? designOf(topology) : undefined;
  const refusals = [{ reason: `the state of ${topology.name} is unknown`, isOfState: true } as const];
  const unread = 'the cluster did not respond';
  const now = request.attached && { snapshot: unreadState(unread), pods: { unread }, refusals };
  return previewOn(
    request,
    { clusterRecord: { provider, topology }, who: rolesByDesign(topology), design, now },
    roles,
  );
}

async function previewOn(
  request: CompleteRequest,
  {
    design,
    ...on
  }: Pick<PreviewRequest, 'clusterRecord' | 'who' | 'testbed' | 'now'> & {
    readonly design: Design | undefined;
  },
  roles: string,
): Promise<RunPreview> {
  const { scenarios, safety, seed, durationMs, selection, limits, load } = request;
  const previews: ScenarioPreview[] = [];
  for (const name of scenarios) {
    previews.push(
      await previewScenario(name, { ...on, instances: design?.instances, policy: safety, seed, durationMs }),
    );
  }
  requireHosts(previews);
  const possible = scenarios.filter((_, index) => previews[index]?.unavailable === undefined);
  const place = { labs: await countLabs(request), isRunning: on.testbed !== undefined };
  const duration = await durationOfRun({ ...request, scenarios: possible }, place);
  const { provider, topology } = on.clusterRecord;
  const worst = design && (await worstOutage(design, possible));
  return {
    ...{ cluster: topology.name, provider, needsConsent: needsConsent(on.clusterRecord), roles, seed },
    abortWhen: abortConditions(
      on.clusterRecord,
      safety,
      previews.some(({ losesApi }) => losesApi) ? durationMs : 0,
    ),
    ...(load !== undefined && { load: describeLoad(load) }),
    limits,
    duration,
    ...(worst && { worst }),
    scenarios: previews,
    defects: topology.cluster.defects,
    selection,
  };
}
