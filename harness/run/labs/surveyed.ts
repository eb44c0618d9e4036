// What a run finds out about its cluster before the first scenario.
import { knownCluster } from '../../cluster/survey/known-cluster.ts';
import type { Lab, Provider } from '../../hosts/provider.ts';
import { withDefects } from '../defects.ts';
import type { Frame } from '../experiment.ts';
import { type CompleteRequest, previewRequestOf } from '../options/complete-request.ts';
import { requirePossible } from '../scenario-preview.ts';
import { withCluster } from './labs.ts';

/** The same lab, with what is true of its cluster now. A lab that this run has built has no defects. */
export async function surveyed(
  { note, journal, clock, folder, phase }: Frame,
  lab: Lab,
  provider: Provider,
): Promise<Lab> {
  const { descriptor } = lab;
  const isNew = descriptor.runId === folder.id;
  const [{ cluster: built, problem }, inspected] = await Promise.all([
    knownCluster(lab),
    isNew ? undefined : phase('looking for hidden defects', () => withDefects(lab, note)),
  ]);
  if (problem !== undefined) {
    const instead = built.isPlanned ? 'its topology' : 'an earlier survey';
    note(`cannot survey the cluster, so limits depend on ${instead}: ${problem}`);
  }
  if (built.isPlanned) return lab;
  const defects = inspected?.cluster.defects;
  for (const { what } of defects ?? []) note(`hidden defect: ${what}`);
  const cluster = { ...built, ...(defects && { defects }) };
  journal.append({ type: 'cluster.surveyed', atMs: clock.now(), cluster });
  lab.close?.();
  return provider.attach({ ...descriptor, topology: { ...descriptor.topology, cluster } });
}

/** @throws UsageError if a scenario restarts something that would not come back, and that is not allowed */
export async function requireComingBack(lab: Lab, request: CompleteRequest): Promise<void> {
  const { descriptor: clusterRecord } = lab;
  if (!clusterRecord.topology.cluster.defects?.some(({ shows }) => shows?.when === 'boot')) return;
  await withCluster(lab, (who) =>
    requirePossible(request.scenarios, { ...previewRequestOf(request), clusterRecord, who }),
  );
}
