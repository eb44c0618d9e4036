// Shows what a run would do on each host, without changing anything.
import { describeIgnoredPaths } from '../config/lab-files/commands.ts';
import { awaitsProvision } from '../domain/topology/provision.ts';
import { readManifests } from '../config/manifests.ts';
import { describeEndpointWithoutVip } from '../domain/endpoint.ts';
import { defaultLimitFor } from '../judge/promise/limits.ts';
import { withBase } from '../run/labs/base.ts';
import { describeLoad } from '../measure/load/levels.ts';
import { type Defect, isOpenFinding, type LintFinding } from '../domain/finding.ts';
import type { Design } from '../domain/topology/settings.ts';
import { unreadClusterState } from '../domain/snapshot.ts';
import { withDefaultHooks, type CallerHooks } from '../run/caller.ts';
import { describeClusterWithDefects } from '../run/defects.ts';
import { type ResolvedRunRequest, resolveRunRequest } from '../run/options/complete-request.ts';
import type { RunRequest } from '../run/options/options.ts';
import { requireTargetHostsExist } from '../run/possible-scenarios.ts';
import { type PreviewRequest, previewScenario, type ScenarioPreview } from '../run/scenario-preview.ts';
import { readLiveClusterState } from '../run/live-cluster-state.ts';
import { parallelLabCount } from '../run/shards/parallel-labs.ts';
import { findTestbeds, withCluster, withTestbed } from '../run/testbeds/find.ts';
import { assumedRolesFromTopology } from '../scenario/assumed-roles.ts';
import { effectiveAbortConditions, needsConsent } from '../scenario/safety/policy.ts';
import { asError } from '../util/errors.ts';
import { estimateRunDuration, type RunDuration } from './duration.ts';
import { lintTopologyAndFiles } from './lint-files.ts';
import { toReportedFindings } from './lint-report.ts';
import {
  designOf,
  type OpenConnectionsWait,
  predictOpenConnectionsWait,
  type WorstOutage,
  predictWorstApiOutage,
} from './predict.ts';
import { describeOwners } from '../domain/topology/owners.ts';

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
  /** Set if you have set no limit on api-access, so that the default applies. */
  readonly defaultLimit?: string | undefined;
  /** The path of the settings file that applies. */
  readonly settings?: string;
  /** How clients reach the API, if the design has no VIP. */
  readonly endpoint?: string | undefined;
  /** One sentence for each way in which a new lab would depart from the user's files. */
  readonly overrides?: readonly string[];
  /** The longest outage of the API that the design allows. */
  readonly worst?: WorstOutage;
  /** The longest wait of clients that keep one connection, such as kubelet, if that is longer than the outage for new clients. */
  readonly openConnections?: OpenConnectionsWait;
  readonly scenarios: readonly ScenarioPreview[];
  /** One sentence for each program of which a new lab would get an older version than its Kubernetes release uses. */
  readonly olderPrograms?: readonly string[];
  /** For a lab with the user's design, whose configuration each program uses. */
  readonly owners?: string;
  /** The hidden defects of the cluster. They are known only if the cluster is running. */
  readonly defects?: readonly Defect[] | undefined;
  /** The findings in the user's files that would fail the run. The run itself finds more, because it also reads the lab. */
  readonly findings?: readonly LintFinding[];
  /** The scenarios that were left out, and the files that commands name but the lab does not get, with the reasons. */
  readonly selection: readonly string[];
}

/**
 * Previews a run on the running cluster, or from the topology if no cluster is running or responding.
 * @throws UsageError if the request is invalid
 */
export async function preview(request: RunRequest = {}, hooks: CallerHooks = {}): Promise<RunPreview> {
  const { note } = withDefaultHooks(hooks);
  const complete = withBase(await resolveRunRequest(request, note, true), note);
  readManifests(complete.topology.application?.manifests ?? []);
  return previewOnRunningCluster(complete, note).catch((thrown: unknown) =>
    previewFromTopology(complete, `the running cluster did not respond (${asError(thrown).message})`),
  );
}

async function previewOnRunningCluster(
  request: ResolvedRunRequest,
  note: (text: string) => void,
): Promise<RunPreview> {
  // A lab that is running may have been built before the last edit of the files.
  if (request.topology.userFiles && !request.attached && !request.lab)
    return previewFromTopology(request, 'a run may build a new lab');
  const found = (await findTestbeds(note)).find(
    ({ descriptor: { provider, topology, runId } }) =>
      runId === (request.lab?.runId ?? runId) &&
      provider === request.providerName &&
      topology.name === request.topology.name,
  );
  if (!found) return previewFromTopology(request, 'no cluster with this topology is running');
  const { descriptor } = found;
  const roles = `resolved on the running cluster (${descriptor.runId}); they are resolved again during the run`;
  return withTestbed(found, (testbed) =>
    withCluster(testbed, async (cluster) => {
      const clusterRecord = { ...descriptor, topology: await describeClusterWithDefects(testbed, note) };
      const instances = await cluster.vrrpInstances();
      const now = await readLiveClusterState(cluster);
      const design = { topology: clusterRecord.topology, instances, state: now.snapshot };
      return buildRunPreview(request, { clusterRecord, who: cluster, testbed, design, now }, roles);
    }),
  );
}

function previewFromTopology(request: ResolvedRunRequest, why: string): Promise<RunPreview> {
  const { topology, providerName: provider } = request;
  const roles = `taken from the topology, because ${why}`;
  const design = topology.cluster.isLab && !awaitsProvision(topology) ? designOf(topology) : undefined;
  const refusals = [{ reason: `the state of ${topology.name} is unknown`, isOfState: true } as const];
  const unread = 'the cluster did not respond';
  const now = request.attached && { snapshot: unreadClusterState(unread), pods: { unread }, refusals };
  return buildRunPreview(
    request,
    { clusterRecord: { provider, topology }, who: assumedRolesFromTopology(topology), design, now },
    roles,
  );
}

async function buildRunPreview(
  request: ResolvedRunRequest,
  {
    design,
    ...on
  }: Pick<PreviewRequest, 'clusterRecord' | 'who' | 'testbed' | 'now'> & {
    readonly design: Design | undefined;
  },
  roles: string,
): Promise<RunPreview> {
  const { scenarios, safety, seed, durationMs, selection, limits, load } = request;
  const { provision } = request.topology;
  const owners = describeOwners(request.topology);
  const { olderPrograms = [] } = request.build;
  const previews: ScenarioPreview[] = [];
  for (const name of scenarios) {
    previews.push(
      await previewScenario(name, { ...on, instances: design?.instances, policy: safety, seed, durationMs }),
    );
  }
  requireTargetHostsExist(previews);
  const possible = scenarios.filter((_, index) => previews[index]?.unavailable === undefined);
  const place = { labs: await parallelLabCount(request), isRunning: on.testbed !== undefined };
  const duration = await estimateRunDuration({ ...request, scenarios: possible }, place);
  const { provider, topology } = on.clusterRecord;
  const { overrides = [] } = request.build;
  const worst = design && (await predictWorstApiOutage(design, possible));
  const openConnections = design && (await predictOpenConnectionsWait(design, possible));
  return {
    ...{ cluster: topology.name, provider, needsConsent: needsConsent(on.clusterRecord), roles, seed },
    abortWhen: effectiveAbortConditions(
      on.clusterRecord,
      safety,
      previews.some(({ losesApi }) => losesApi) ? durationMs : 0,
    ),
    ...(load !== undefined && { load: describeLoad(load) }),
    limits,
    defaultLimit: previews.some(({ isDrill }) => !isDrill) ? defaultLimitFor(topology, limits) : undefined,
    ...(request.settingsOfRun && { settings: request.settingsOfRun.file }),
    duration,
    endpoint: describeEndpointWithoutVip(topology),
    ...(!on.testbed && overrides.length > 0 && { overrides }),
    ...(worst && { worst }),
    ...(openConnections && { openConnections }),
    scenarios: previews,
    ...(!on.testbed && olderPrograms.length > 0 && { olderPrograms }),
    defects: topology.cluster.defects,
    ...(owners !== undefined && { owners }),
    ...(request.topology.userFiles &&
      design && {
        findings: toReportedFindings(lintTopologyAndFiles(request.topology).findings, {
          accept: request.acceptFindings ?? [],
          limits,
        }).filter(isOpenFinding),
      }),
    selection: [...selection, ...(provision && !request.lab ? describeIgnoredPaths(provision) : [])],
  };
}
