// npx tsx test/snapshots/record.ts <name> --cluster <name> | --kubeconfig <file> [--context <name>]
// Records what lint reads of a running cluster, as fixtures/snapshots/<name>.json.gz.
import { parseArgs } from 'node:util';
import { snapshotThroughKubeconfig } from '../../harness/advise/through-kubeconfig.ts';
import { snapshotOfTestbed } from '../../harness/advise/through-testbed.ts';
import { findTestbeds, pickCluster, withTestbed } from '../../harness/run/testbeds/find.ts';
import { UsageError } from '../../harness/util/errors.ts';
import { runProgram } from '../support/program.ts';
import { storeSnapshot } from './stored.ts';

await runProgram(async () => {
  const text = { type: 'string' } as const;
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { cluster: text, kubeconfig: text, context: text },
  });
  const [name] = positionals;
  if (name === undefined) throw new UsageError('expected the name of the snapshot');
  const { cluster, kubeconfig, context } = values;
  const snapshot =
    cluster === undefined
      ? await snapshotThroughKubeconfig({ kubeconfig, context })
      : await withTestbed(pickCluster(await findTestbeds(console.error), cluster), snapshotOfTestbed);
  storeSnapshot(name, snapshot);
  return 0;
});
