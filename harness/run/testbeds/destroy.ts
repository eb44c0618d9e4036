// `holdfast down`: removes labs, including those of crashed runs. Attached clusters are healed and unregistered, but keep running.
import type { Testbed } from '../../hosts/provider.ts';
import { removeBuildRemains } from '../../lab/images/index.ts';
import { ensureEngine, findEngine, hasEngineDied, releaseEngine } from '../../lab/providers/engine/engine.ts';
import { dismantleLedger } from '../../measure/workload/ledger.ts';
import { needsConsent } from '../../scenario/safety/policy.ts';
import { asError } from '../../util/errors.ts';
import { withDefaults, type Caller } from '../caller.ts';
import { describeHealing, healLeftovers } from '../healing/leftovers.ts';
import { removeLoadRemains } from '../healing/load-remains.ts';
import { closeAccess } from '../labs/access/kubeconfig.ts';
import { requireOptions } from '../options/request.ts';
import { SWITCH, TEXT } from '../options/values.ts';
import { podsRecords } from '../pods/records.ts';
import { clustersNamed, findTestbeds, openProviders, withCluster, withTestbed } from './find.ts';
import { requireUnused } from './leases.ts';
import { requireUnlocked, whileLocked } from './locks.ts';

/** Selects the existing clusters that a command acts on. */
export interface ClusterChoice {
  /** The name or run ID of one cluster. By default, all clusters are selected. */
  readonly cluster?: string | undefined;
  /** Whether to act on a cluster even if another holdfast process is using it. */
  readonly force?: boolean | undefined;
}

export const CLUSTER_OPTIONS = { cluster: TEXT, force: SWITCH };

/** @returns descriptions of what was removed, such as hosts and networks */
export async function destroy(choice: ClusterChoice = {}, hooks: Caller = {}): Promise<readonly string[]> {
  requireOptions('destroy', CLUSTER_OPTIONS, choice);
  const { cluster, force } = choice;
  const caller = withDefaults(hooks);
  if (await hasEngineDied()) await caller.phase('looking for labs', (progress) => ensureEngine({ progress }));
  const providers = await openProviders();
  // A cluster in which holdfast runs as a pod has only a pods record on this machine. If the name matches such a record, a lab with the
  // same name must not be removed.
  const isWithPods = cluster !== undefined && podsRecords(cluster).length > 0;
  const testbeds = clustersNamed(await findTestbeds(caller.note, providers), cluster).filter(
    ({ descriptor }) => !isWithPods || !descriptor.topology.cluster.isLab,
  );
  const kept = testbeds.filter(({ descriptor }) => needsConsent(descriptor));
  if (!force) await requireUnlocked(kept).then(() => requireUnused(testbeds));
  for (const found of kept) {
    await withTestbed(found, (testbed) =>
      whileLocked(testbed, { what: 'down', force, note: caller.note }, (isInUse) =>
        healKeptHosts(testbed, isInUse, caller),
      ),
    );
  }
  const removed: string[] = [];
  // Even if no lab matches, a run that was killed while it created its lab may have left containers behind.
  const runs =
    testbeds.length > 0 && cluster !== undefined
      ? testbeds.map((testbed) => testbed.descriptor.runId)
      : [cluster];
  for (const run of runs) await closeAccess(run);
  for (const provider of providers) for (const run of runs) removed.push(...(await provider.destroy(run)));
  // Pods records are stored by cluster name, so a run ID is translated to the name of its cluster.
  const attached = testbeds.flatMap(({ descriptor: { topology } }) =>
    topology.cluster.isLab ? [] : topology.name,
  );
  const names = cluster === undefined ? [undefined] : new Set([cluster, ...attached]);
  for (const record of [...names].flatMap((name) => podsRecords(name))) {
    // The module is imported on demand, because the Kubernetes client is slow to load.
    const { removePods } = await import('../pods/detach.ts');
    removed.push(await removePods(record, { force, note: caller.note }));
  }
  const docker = await findEngine();
  if (docker && cluster === undefined) await removeBuildRemains(docker);
  // A Docker Engine that holdfast started is stopped once no lab needs it.
  if (await releaseEngine()) removed.push('the Docker Engine that holdfast started');
  return removed;
}

/**
 * Hosts that holdfast did not create keep running after `down`, so the faults of crashed runs are healed first. Problems are only reported,
 * so that the user can still unregister a cluster that no longer exists.
 */
async function healKeptHosts(
  testbed: Testbed,
  keepNotes: boolean,
  { note, phase }: Required<Caller>,
): Promise<void> {
  const { descriptor } = testbed;
  const { name } = descriptor.topology;
  const healing = await phase(`healing leftovers on ${name}`, (progress) =>
    healLeftovers({ testbed, progress, keepNotes }),
  );
  for (const line of describeHealing(healing)) note(line);
  if (descriptor.topology.cluster.isLab) return;
  await removeLoadRemains(testbed, note);
  await withCluster(testbed, dismantleLedger).catch((thrown: unknown) =>
    note(
      `${name}: could not remove the namespace holdfast: ${asError(thrown).message}\n` +
        '→ remove it with: kubectl delete namespace -l holdfast.purpose=ledger',
    ),
  );
}
