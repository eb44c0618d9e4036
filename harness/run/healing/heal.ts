// Heals faults that crashed runs left behind.
import { explainError } from '../../util/errors.ts';
import { withDefaults, type Caller } from '../caller.ts';
import { CLUSTER_OPTIONS, type ClusterChoice } from '../labs/destroy.ts';
import { isLabBusy, requireUnused } from '../labs/lab-leases.ts';
import { findLabs, type FoundLab, pickCluster, withLab } from '../labs/labs.ts';
import { requireOptions } from '../options/request.ts';
import { healLeftovers, type LabHealing } from './leftovers.ts';
import { removeLoadRemains } from './load-remains.ts';

export interface HealedLab extends LabHealing {
  /** The run ID of the lab. */
  readonly run: string;
}

/**
 * What could not be healed is among the problems of each lab.
 * @throws UsageError, before healing anything, if a lab is in use and `force` is not set
 */
export async function heal(choice: ClusterChoice = {}, hooks: Caller = {}): Promise<readonly HealedLab[]> {
  requireOptions('heal', CLUSTER_OPTIONS, choice);
  const { cluster, force } = choice;
  const caller = withDefaults(hooks);
  const found = await findLabs(caller.note);
  const selected = cluster === undefined ? found : [pickCluster(found, cluster)];
  if (!force) await requireUnused(selected);
  const healed: HealedLab[] = [];
  for (const lab of selected) {
    caller.signal.throwIfAborted();
    healed.push(await healLab(lab, caller));
  }
  caller.signal.throwIfAborted();
  return healed;
}

async function healLab(lab: FoundLab, { phase, signal, note }: Required<Caller>): Promise<HealedLab> {
  const { runId: run } = lab.descriptor;
  try {
    const healing = await withLab(lab, async (attached) => {
      const keepNotes = await isLabBusy(run);
      const healed = await phase(`healing the lab of run ${run}`, (progress) =>
        healLeftovers({ lab: attached, progress, keepNotes, signal }),
      );
      if (!keepNotes) await removeLoadRemains(attached, note);
      return healed;
    });
    return { run, ...healing };
  } catch (thrown) {
    return { run, hosts: [], faults: [], unfinished: [], problems: [explainError(thrown)] };
  }
}
