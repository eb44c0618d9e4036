// `holdfast down`: removes labs, including those of crashed runs. Attached clusters are healed and unregistered, but keep running.
import type { Testbed } from '../../hosts/provider.ts';
import { removeBuildLeftovers } from '../../lab/images/index.ts';
import { labGroup } from '../../lab/providers/containers/labels.ts';
import { ensureEngine, findEngine, hasEngineDied, releaseEngine } from '../../lab/providers/engine/engine.ts';
import { removeLedgerNamespace } from '../../measure/workload/ledger.ts';
import { needsConsent } from '../../scenario/safety/policy.ts';
import { asError } from '../../util/errors.ts';
import { withDefaultHooks, type CallerHooks } from '../caller.ts';
import { describeHealing, healLeftovers } from '../healing/leftovers.ts';
import { removeLeftoverLoadNamespaces } from '../healing/load-remains.ts';
import { closeLabAccess } from '../labs/access/kubeconfig.ts';
import { requireValidOptions } from '../options/request.ts';
import { BOOLEAN_VALUE, TEXT_VALUE } from '../options/values.ts';
import { readPodsRecords } from '../pods/records.ts';
import { filterClustersByName, findTestbeds, openProviders, withCluster, withTestbed } from './find.ts';
import { requireTestbedsUnused } from './leases.ts';
import { requireTestbedsUnlocked, withClusterLock } from './locks.ts';

/** Selects the existing clusters that a command acts on. */
export interface ClusterChoice {
  /** The name or run ID of one cluster. By default, all clusters are selected. */
  readonly cluster?: string | undefined;
  /** Whether to act on a cluster even if another holdfast process is using it. */
  readonly force?: boolean | undefined;
}

export const CLUSTER_CHOICE_OPTIONS = { cluster: TEXT_VALUE, force: BOOLEAN_VALUE };

/** @returns descriptions of what was removed, such as hosts and networks */
export async function destroyTestbeds(
  choice: ClusterChoice = {},
  hooks: CallerHooks = {},
): Promise<readonly string[]> {
  requireValidOptions('destroy', CLUSTER_CHOICE_OPTIONS, choice);
  const { cluster, force } = choice;
  const caller = withDefaultHooks(hooks);
  if (await hasEngineDied()) await caller.phase('looking for labs', (progress) => ensureEngine({ progress }));
  const providers = await openProviders();
  // A cluster in which holdfast runs as a pod has only a pods record on this machine. If the name matches such a record, a lab with the
  // same name must not be removed.
  const isWithPods = cluster !== undefined && readPodsRecords(cluster).length > 0;
  const testbeds = filterClustersByName(await findTestbeds(caller.note, providers), cluster).filter(
    ({ descriptor }) => !isWithPods || !descriptor.topology.cluster.isLab,
  );
  const onExistingHosts = testbeds.filter(({ descriptor }) => needsConsent(descriptor));
  if (!force) await requireTestbedsUnlocked(onExistingHosts).then(() => requireTestbedsUnused(testbeds));
  for (const found of onExistingHosts) {
    await withTestbed(found, (testbed) =>
      withClusterLock(testbed, { what: 'down', force, note: caller.note }, (isInUse) =>
        healBeforeUnregistering(testbed, isInUse, caller),
      ),
    );
  }
  const removed: string[] = [];
  // Even if no lab matches, a run that was killed while it created its lab may have left containers behind.
  const runs =
    testbeds.length > 0 && cluster !== undefined
      ? testbeds.map((testbed) => testbed.descriptor.runId)
      : [cluster];
  for (const run of runs) await closeLabAccess(run);
  for (const provider of providers) for (const run of runs) removed.push(...(await provider.destroy(run)));
  // Pods records are stored by cluster name, so a run ID is translated to the name of its cluster.
  const attached = testbeds.flatMap(({ descriptor: { topology } }) =>
    topology.cluster.isLab ? [] : topology.name,
  );
  const names = cluster === undefined ? [undefined] : new Set([cluster, ...attached]);
  for (const record of [...names].flatMap((name) => readPodsRecords(name))) {
    // The module is imported on demand, because the Kubernetes client is slow to load.
    const { removeAccessPods: removePods } = await import('../pods/detach.ts');
    removed.push(await removePods(record, { force, note: caller.note }));
  }
  const docker = await findEngine();
  // A build belongs to no group, and may still be running for another one.
  if (docker && cluster === undefined && labGroup() === '') await removeBuildLeftovers(docker);
  // A Docker Engine that holdfast started is stopped once no lab needs it.
  if (await releaseEngine()) removed.push('the Docker Engine that holdfast started');
  return removed;
}

/**
 * Hosts that holdfast did not create keep running after `down`, so the faults of crashed runs are healed first. Problems are only reported,
 * so that the user can still unregister a cluster that no longer exists.
 */
async function healBeforeUnregistering(
  testbed: Testbed,
  keepNotes: boolean,
  { note, phase }: Required<CallerHooks>,
): Promise<void> {
  const { descriptor } = testbed;
  const { name } = descriptor.topology;
  const healing = await phase(`healing leftovers on ${name}`, (progress) =>
    healLeftovers({ testbed, progress, keepNotes }),
  );
  for (const line of describeHealing(healing)) note(line);
  if (descriptor.topology.cluster.isLab) return;
  await removeLeftoverLoadNamespaces(testbed, note);
  await withCluster(testbed, removeLedgerNamespace).catch((thrown: unknown) =>
    note(
      `${name}: could not remove the namespace holdfast: ${asError(thrown).message}\n` +
        '→ remove it with: kubectl delete namespace -l holdfast.purpose=ledger',
    ),
  );
}
