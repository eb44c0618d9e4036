// The defects that the rules of lint find in the running cluster, before and after a drill.
import type { Cluster } from '../../cluster/cluster.ts';
import { InspectionCoverage } from '../../cluster/inspection/coverage.ts';
import { snapshotThroughHosts } from '../../cluster/snapshot/through-hosts.ts';
import { isDefect } from '../../domain/finding.ts';
import { applyRules } from '../../lint/index.ts';
import { reconcileWithKeepalived } from '../../lint/user-files/keepalived-answers.ts';
import { readableUserFiles } from '../../config/lab-files/readable.ts';
import { findingsOfUser } from '../../lint/user-files/findings.ts';
import type { ClusterExamined } from '../../record/events.ts';

type Defects = ClusterExamined['defects'];

/** A run has already searched a lab with the user's files, and a search takes ten seconds. */
export async function findDefectsBefore(cluster: Cluster): Promise<Defects> {
  const {
    userFiles,
    cluster: { defects, uncheckedHosts = [] },
  } = cluster.topology;
  const isKnown = userFiles && defects && uncheckedHosts.length === 0;
  return isKnown ? defects.map(({ id, what }) => ({ id, what })) : findDefects(cluster);
}

/** Finds what the search of a run finds. Returns undefined if the cluster could not be read. */
export async function findDefects(cluster: Cluster): Promise<Defects> {
  const snapshot = await snapshotThroughHosts(cluster, new InspectionCoverage()).catch(() => undefined);
  if (!snapshot) return undefined;
  const { design } = snapshot;
  const { findings } = applyRules(snapshot);
  const own = design.userFiles
    ? findingsOfUser(reconcileWithKeepalived(findings, snapshot), design, readableUserFiles(design.userFiles))
    : findings;
  return own.filter(isDefect).map(({ id, what }) => ({ id, what }));
}
