// Finds out whether the API admits the replacements of the pods on some hosts: by a dry run, or else from what has changed since it
// admitted these pods.
import type { KubeApi } from '../../../kube/client.ts';
import { isUnread, type SnapshotSection } from '../../../domain/snapshot.ts';
import { type ClusterPods, mapPods, type PodAdmission } from '../../../domain/workloads/pods.ts';
import { formatNameList } from '../../../util/text.ts';
import { InspectionCoverage } from '../../inspection/coverage.ts';
import { findAdmissionChange, findOpaqueRules, findQuotaDoubt } from './changes.ts';
import { dryRunReplacements, type DryRunResult } from './dry-run.ts';
import { findReplacedPods, type ReplacedPods } from './replaced-pod.ts';
import { readRuleSources, type RuleSources } from './rule-sources.ts';

/** Returns the pods, with `admission` set for those on the hosts that a controller replaces from a template. Never rejects. */
export async function checkAdmission(
  api: KubeApi,
  pods: ClusterPods,
  hosts: readonly string[],
): Promise<ClusterPods> {
  let reading: Promise<SnapshotSection<RuleSources>> | undefined;
  const sources = (): Promise<SnapshotSection<RuleSources>> =>
    (reading ??= new InspectionCoverage().read('the rules of admission', () => readRuleSources(api)));
  const results = await dryRunReplacements(api, findReplacedPods(pods, hosts));
  const found = await Promise.all(
    [...results].map(async ([replaced, result]) => {
      const admission = await conclude(replaced, result, sources);
      return replaced.pods.map((pod) => [pod, admission] as const);
    }),
  );
  const byPod = new Map(found.flat());
  return mapPods(pods, (pod) => {
    const admission = byPod.get(pod);
    return admission ? { ...pod, admission } : pod;
  });
}

async function conclude(
  replaced: ReplacedPods,
  result: DryRunResult,
  readSources: () => Promise<SnapshotSection<RuleSources>>,
): Promise<PodAdmission> {
  if (result.outcome === 'admitted') return result;
  if (result.outcome === 'refused')
    return { outcome: 'refused', because: `the API refuses its new pods: ${result.because}` };
  if (result.outcome === 'failed') return inDoubt(`the dry run failed: ${result.because}`);
  const sources = await readSources();
  if (isUnread(sources)) return inDoubt(sources.unread);
  const unlisted =
    sources.forbidden.length > 0
      ? `this account may not list ${formatNameList(sources.forbidden)}`
      : undefined;
  if (result.outcome === 'quota-full') {
    const doubt = findQuotaDoubt(replaced, sources) ?? unlisted;
    return doubt === undefined
      ? { outcome: 'admitted', needsFreedQuota: true }
      : inDoubt(`its quota is full, and ${doubt}`);
  }
  const change = findAdmissionChange(replaced, sources);
  if (change !== undefined) return inDoubt(`${change}, and ${result.because}`);
  const opaque = findOpaqueRules(replaced, sources);
  const clauses = [
    result.because,
    unlisted ?? 'holdfast found no rule that is newer than the pods',
    ...(opaque.length > 0 ? [`the decision is up to ${formatNameList(opaque)}`] : []),
  ];
  return { outcome: 'unchecked', because: clauses.join('; ') };
}

function inDoubt(reason: string): PodAdmission {
  return { outcome: 'doubtful', because: `the API may refuse its new pods: ${reason}` };
}
