// npx tsx test/no-lab/unit/snapshots/record.ts <name> --cluster <name> | --kubeconfig <file> [--context <name>]
// Records what lint reads of a running cluster, as test/fixtures/snapshots/<name>.json.gz.
import { parseArgs } from 'node:util';
import { withRunningCluster } from '../../../../harness/advise/running-cluster.ts';
import { UsageError } from '../../../../harness/util/errors.ts';
import { allowAllLabs } from '../../../support/own-labs.ts';
import { runProgram } from '../../../support/program.ts';
import { storeSnapshot } from './stored.ts';

await runProgram(async () => {
  allowAllLabs();
  const text = { type: 'string' } as const;
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { cluster: text, kubeconfig: text, context: text },
  });
  const [name] = positionals;
  if (name === undefined) throw new UsageError('expected the name of the snapshot');
  storeSnapshot(name, await withRunningCluster(values, console.error, (read) => read()));
  return 0;
});
