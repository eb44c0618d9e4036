// Heals faults that crashed runs left behind.
import { explainError } from '../../util/errors.ts';
import { withDefaults, type Caller } from '../caller.ts';
import { requireOptions } from '../options/request.ts';
import { CLUSTER_OPTIONS, type ClusterChoice } from '../testbeds/destroy.ts';
import { findTestbeds, type FoundTestbed, pickCluster, withTestbed } from '../testbeds/find.ts';
import { requireUnused } from '../testbeds/leases.ts';
import { requireUnlocked, whileLocked } from '../testbeds/locks.ts';
import { healLeftovers, type TestbedHealing } from './leftovers.ts';
import { removeLoadRemains } from './load-remains.ts';

export interface HealedLab extends TestbedHealing {
  /** The run ID of the testbed. */
  readonly run: string;
}

/**
 * Faults that could not be healed are listed in the `problems` of each testbed.
 * @throws UsageError before anything is healed, if a testbed is in use and `force` is not set
 */
export async function heal(choice: ClusterChoice = {}, hooks: Caller = {}): Promise<readonly HealedLab[]> {
  requireOptions('heal', CLUSTER_OPTIONS, choice);
  const { cluster, force } = choice;
  const caller = withDefaults(hooks);
  const found = await findTestbeds(caller.note);
  const selected = cluster === undefined ? found : [pickCluster(found, cluster)];
  if (!force) await requireUnlocked(selected).then(() => requireUnused(selected));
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
  { phase, signal, note }: Required<Caller>,
): Promise<HealedLab> {
  const { runId: run } = testbed.descriptor;
  try {
    const healing = await withTestbed(testbed, (attached) =>
      whileLocked(attached, { what: 'heal', force, note }, async (isInUse) => {
        const healed = await phase(`healing the lab of run ${run}`, (progress) =>
          healLeftovers({ testbed: attached, progress, keepNotes: isInUse, signal }),
        );
        if (!isInUse) await removeLoadRemains(attached, note);
        return healed;
      }),
    );
    return { run, ...healing };
  } catch (thrown) {
    return { run, hosts: [], faults: [], unfinished: [], problems: [explainError(thrown)] };
  }
}
