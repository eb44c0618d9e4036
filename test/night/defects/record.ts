// npx tsx test/night/defects/record.ts [name of the first defect of a round…]
// Puts each round of the catalogue into the test cluster, and records its snapshots for test/no-lab/unit/snapshots/defects.test.ts.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { runLabProgram } from '../../fixtures/lab-program.ts';
import { requireKnownName } from '../../../harness/util/suggest.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { User } from '../../support/clusters/as-a-user.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { CATALOGUE, ROUNDS } from './catalogue.ts';
import { addExtensions, awaitCalm, runScript, withKubeconfig } from './trial.ts';

const RECORD = join(import.meta.dirname, '../../no-lab/unit/snapshots/record.ts');

process.exitCode = await runLabProgram(() => {
  const known = ROUNDS.map(([first = '']) => first);
  const chosen = parseArgs({ allowPositionals: true }).positionals.map((name) =>
    requireKnownName(known, 'round', name),
  );
  return {
    title: 'snapshots of hidden defects',
    keep: false,
    make: async (where) => {
      const folder = keptFolder('snapshots');
      const cluster = await makeForeignCluster({ ...where, variant: 'systemd', way: 'management', folder });
      const { lab } = cluster;
      await addExtensions(lab);
      await new User(cluster, folder, where.signal).attach();
      const options = {
        env: { ...process.env, HOLDFAST_STATE_DIR: join(folder, 'state') },
        signal: where.signal,
      };
      const record = (name: string, flags: readonly string[]): Promise<unknown> =>
        promisify(execFile)(
          process.execPath,
          ['--import', 'tsx', RECORD, `defects/${name}`, ...flags],
          options,
        );
      const recordBoth = async (name: string): Promise<void> => {
        await awaitCalm(lab);
        await record(`${name}.hosts`, ['--cluster', 'foreign']);
        await withKubeconfig(lab, (flags) => record(`${name}.kubeconfig`, flags));
        console.log(`recorded ${name}`);
      };
      await recordBoth('healthy');
      const rounds = ROUNDS.filter(([first = '']) => chosen.length === 0 || chosen.includes(first));
      for (const round of rounds) {
        const scripts = round.flatMap((name) => Object.entries(CATALOGUE[name]?.put ?? {}));
        for (const [host, script] of scripts) await runScript(lab, host, script);
        await recordBoth(round[0] ?? '');
        for (const { name } of lab.hosts) await runScript(lab, name, 'take_out');
        await awaitCalm(lab);
      }
      return `${rounds.length} rounds recorded`;
    },
  };
});
