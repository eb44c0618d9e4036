// kubernetes#107457: after a restore without a bump of the revision, watches miss changes, and get no error.
import { scenario } from '../../../harness/index.ts';
import { restoreEtcd, saveEtcd } from '../../../harness/scenario-helpers.ts';
import withBump from '../../../scenarios/etcd-snapshot-restore.scenario.ts';

export default scenario({
  ...withBump,
  async body({ cluster, inject, observe, perform }) {
    const snapshot = await saveEtcd(cluster);
    // The restored revisions must not have caught up when clients return.
    await observe(30_000);
    const [loss, stop] = [await inject('loss'), await inject('stop')];
    await perform(restoreEtcd(cluster, snapshot, 0));
    await loss.heal();
    await stop.heal();
  },
});
