// Finds the hidden defects of a running cluster before a run, without changing the cluster.
import { InspectionCoverage } from '../cluster/inspection/coverage.ts';
import { snapshotThroughHosts } from '../cluster/snapshot/through-hosts.ts';
import { surveyHost } from '../cluster/survey/host-survey.ts';
import type { Testbed } from '../hosts/provider.ts';
import { applyRules } from '../lint/index.ts';
import type { ClusterDescription, Description } from '../domain/description.ts';
import { isDefect, type LintFinding } from '../domain/finding.ts';
import { type Snapshot, valueIfRead } from '../domain/snapshot.ts';
import { withCluster } from './testbeds/find.ts';

/**
 * Returns the description of the cluster, with the defects that the cluster has now.
 * @param note receives a line for each part that could not be checked
 */
export async function describeClusterWithDefects(
  testbed: Testbed,
  note: (text: string) => void,
  surveyOf = surveyHost,
): Promise<Description> {
  const { topology } = testbed.descriptor;
  const coverage = new InspectionCoverage();
  const snapshot = await coverage.readOptional('hidden defects', () =>
    // The snapshot includes all workers, because a fault may restart any of them.
    withCluster(testbed, (cluster) => snapshotThroughHosts(cluster, coverage, { surveyOf })),
  );
  for (const { text, needsAccess } of coverage.gaps) if (!needsAccess) note(`not checked: ${text}`);
  return withDefects(topology, snapshot, snapshot && applyRules(snapshot).findings);
}

/** Adds the defects among the findings to the description, and the hosts that the snapshot lacks. */
export function withDefects(
  topology: Description,
  snapshot: Snapshot | undefined,
  findings: readonly LintFinding[] | undefined,
): Description {
  const defects = findings?.filter(isDefect);
  const read = (valueIfRead(snapshot?.hosts) ?? []).map(({ host }) => host);
  const uncheckedHosts = topology.hosts.map(({ name }) => name).filter((name) => !read.includes(name));
  return { ...topology, cluster: { ...topology.cluster, ...(defects && { defects }), uncheckedHosts } };
}

/** Adds the defects that a search has found to the surveyed cluster. */
export function withDefectsOf(
  surveyed: ClusterDescription,
  { cluster: { defects, uncheckedHosts = [] } }: Description,
): ClusterDescription {
  return { ...surveyed, ...(defects && { defects }), ...(uncheckedHosts.length > 0 && { uncheckedHosts }) };
}
