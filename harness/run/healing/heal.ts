// Heals faults that crashed runs left behind.
import { explainError } from '../../util/errors.ts';
import { withDefaultHooks, type CallerHooks } from '../caller.ts';
import { requireValidOptions } from '../options/request.ts';
import { CLUSTER_CHOICE_OPTIONS, type ClusterChoice } from '../testbeds/destroy.ts';
import { findTestbeds, type FoundTestbed, pickCluster, withTestbed } from '../testbeds/find.ts';
import { requireTestbedsUnused } from '../testbeds/leases.ts';
import { requireTestbedsUnlocked, withClusterLock } from '../testbeds/locks.ts';
import { healLeftovers, type TestbedHealing } from './leftovers.ts';
import { removeLeftoverLoadNamespaces } from './load-remains.ts';

export interface HealedLab extends TestbedHealing {
  /** The run ID of the testbed. */
  readonly run: string;
}

/**
 * Faults that could not be healed are listed in the `problems` of each testbed.
 * @throws UsageError before anything is healed, if a testbed is in use and `force` is not set
 */
export async function healTestbeds(
  choice: ClusterChoice = {},
  hooks: CallerHooks = {},
): Promise<readonly HealedLab[]> {
  requireValidOptions('heal', CLUSTER_CHOICE_OPTIONS, choice);
  const { cluster, force } = choice;
  const caller = withDefaultHooks(hooks);
  const found = await findTestbeds(caller.note);
  const selected = cluster === undefined ? found : [pickCluster(found, cluster)];
  if (!force) await requireTestbedsUnlocked(selected).then(() => requireTestbedsUnused(selected));
  const healed: HealedLab[] = [];
  for (const testbed of selected) {
    caller.signal.throwIfAborted();
    healed.push(await healTestbed(testbed, force, caller));
  }
  caller.signal.throwIfAborted();
  return healed;
}

async function healTestbed(
  testbed: FoundTestbed,
  force: boolean | undefined,
  { phase, signal, note }: Required<CallerHooks>,
): Promise<HealedLab> {
  const { runId: run } = testbed.descriptor;
  try {
    const healing = await withTestbed(testbed, (attached) =>
      withClusterLock(attached, { what: 'heal', force, note }, async (isInUse) => {
        const healed = await phase(`healing the lab of run ${run}`, (progress) =>
          healLeftovers({ testbed: attached, progress, keepNotes: isInUse, signal }),
        );
        if (!isInUse) await removeLeftoverLoadNamespaces(attached, note);
        return healed;
      }),
    );
    return { run, ...healing };
  } catch (thrown) {
    return { run, hosts: [], faults: [], unfinished: [], problems: [explainError(thrown)] };
  }
}
