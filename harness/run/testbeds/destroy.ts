// `holdfast down`: removes this project's labs, and those of dead runs. Attached clusters are healed and unregistered, but keep running.
import { projectOf } from '../../config/project.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { removeBuildLeftovers } from '../../lab/images/index.ts';
import { labGroup } from '../../lab/providers/containers/labels.ts';
import { ensureEngine, findEngine, hasEngineDied, releaseEngine } from '../../lab/providers/engine/engine.ts';
import { removeLedgerNamespace } from '../../measure/workload/ledger.ts';
import { needsConsent } from '../../scenario/safety/policy.ts';
import { asError, UsageError } from '../../util/errors.ts';
import { filterAsync } from '../../util/filter-async.ts';
import { withDefaultHooks, type CallerHooks } from '../caller.ts';
import { describeHealing, healLeftovers } from '../healing/leftovers.ts';
import { removeLeftoverLoadNamespaces } from '../healing/load-remains.ts';
import { closeLabAccess } from '../labs/access/kubeconfig.ts';
import { requireValidOptions } from '../options/request.ts';
import { BOOLEAN_VALUE, TEXT_VALUE } from '../options/values.ts';
import { readPodsRecords } from '../pods/records.ts';
import {
  filterClustersByName,
  type FoundTestbed,
  findTestbeds,
  openProviders,
  withCluster,
  withTestbed,
} from './find.ts';
import { requireTestbedsUnused } from './leases.ts';
import { requireTestbedsUnlocked, withClusterLock } from './locks.ts';
import { forgetOwner, isAbandoned, readOwners } from './owners.ts';

/** Selects the existing clusters that a command acts on. */
export interface ClusterChoice {
  /** The name or run ID of one cluster. */
  readonly cluster?: string | undefined;
  /** Whether to act on a cluster even if another holdfast process is using it. */
  readonly force?: boolean | undefined;
}

export const CLUSTER_CHOICE_OPTIONS = { cluster: TEXT_VALUE, force: BOOLEAN_VALUE };

export interface DestroyChoice extends ClusterChoice {
  /** Whether to remove the clusters of all projects. Without this or a name, those of this project and of dead runs are removed. */
  readonly all?: boolean | undefined;
}

interface Selection {
  readonly testbeds: readonly FoundTestbed[];
  /** The run IDs and cluster names under which something may be left. Undefined stands for all. */
  readonly ids: readonly (string | undefined)[];
}

function selectByName(found: readonly FoundTestbed[], cluster: string): Selection {
  // A cluster in which holdfast runs as a pod has only a pods record on this machine. If the name matches such a record, a lab with the
  // same name must not be removed.
  const isWithPods = readPodsRecords(cluster).length > 0;
  const testbeds = filterClustersByName(found, cluster).filter(
    ({ descriptor }) => !isWithPods || !descriptor.topology.cluster.isLab,
  );
  // Even if no lab matches, a run that was killed while it created its lab may have left containers behind.
  return {
    testbeds,
    ids: testbeds.length > 0 ? testbeds.map(({ descriptor }) => descriptor.runId) : [cluster],
  };
}

async function selectOwn(found: readonly FoundTestbed[], note: (text: string) => void): Promise<Selection> {
  const owners = readOwners();
  const own = await filterAsync(
    owners,
    async (one) => one.projects.includes(projectOf()) || isAbandoned(one),
  );
  const ids = own.map(({ id }) => id);
  const names = new Map([
    ...readPodsRecords().map(({ cluster }) => [cluster, cluster] as const),
    ...found.map(({ descriptor: { runId, topology } }) => [runId, `${runId} (${topology.name})`] as const),
  ]);
  const others = [...names].filter(([id]) => !ids.includes(id));
  for (const [id, name] of others)
    note(
      `kept ${name}, which belongs to ${owners.find((one) => one.id === id)?.projects.at(-1) ?? 'an unknown project'}`,
    );
  if (others.length > 0)
    note('→ holdfast down --cluster <name> removes one of those, and holdfast down --all everything');
  return { testbeds: found.filter(({ descriptor }) => ids.includes(descriptor.runId)), ids };
}

/** @returns descriptions of what was removed, such as hosts and networks */
export async function destroyTestbeds(
  choice: DestroyChoice = {},
  hooks: CallerHooks = {},
): Promise<readonly string[]> {
  requireValidOptions('destroy', { ...CLUSTER_CHOICE_OPTIONS, all: BOOLEAN_VALUE }, choice);
  const { cluster, force, all } = choice;
  if (all && cluster !== undefined)
    throw new UsageError('--all cannot be combined with --cluster', { hint: 'leave out one of them' });
  const caller = withDefaultHooks(hooks);
  if (await hasEngineDied()) await caller.phase('looking for labs', (progress) => ensureEngine({ progress }));
  const providers = await openProviders();
  const found = await findTestbeds(caller.note, providers);
  const { testbeds, ids } = all
    ? { testbeds: found, ids: [undefined] }
    : cluster === undefined
      ? await selectOwn(found, caller.note)
      : selectByName(found, cluster);
  const onExistingHosts = testbeds.filter(({ descriptor }) => needsConsent(descriptor));
  if (!force) await requireTestbedsUnlocked(onExistingHosts).then(() => requireTestbedsUnused(testbeds));
  for (const one of onExistingHosts) {
    await withTestbed(one, (testbed) =>
      withClusterLock(testbed, { what: 'down', force, note: caller.note }, (isInUse) =>
        healBeforeUnregistering(testbed, isInUse, caller),
      ),
    );
  }
  const removed: string[] = [];
  for (const id of ids) await closeLabAccess(id);
  for (const provider of providers)
    for (const id of ids) removed.push(...(await provider.destroy(id, caller.note)));
  // Pods records are stored by cluster name, so a run ID is translated to the name of its cluster.
  const attached = testbeds.flatMap(({ descriptor: { topology } }) =>
    topology.cluster.isLab ? [] : topology.name,
  );
  const names = all ? ids : [...new Set([...ids, ...attached, ...(cluster === undefined ? [] : [cluster])])];
  for (const record of names.flatMap((name) => readPodsRecords(name))) {
    // The module is imported on demand, because the Kubernetes client is slow to load.
    const { removeAccessPods: removePods } = await import('../pods/detach.ts');
    removed.push(await removePods(record, { force, note: caller.note }));
  }
  // While a provider does not answer, its labs may still exist.
  const answering = ['pods', ...providers.map(({ name }) => name)];
  for (const { id, provider } of readOwners())
    if ((all || names.includes(id)) && answering.includes(provider)) forgetOwner(id);
  const docker = await findEngine();
  // A build belongs to no group, and may still be running for another one.
  if (docker && all && labGroup() === '') await removeBuildLeftovers(docker);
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
