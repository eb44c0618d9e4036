// The part `defects` of the night; by itself: npx tsx test/night/defects/main.ts [name[,name]…] [--write]. Tries each defect of the
// catalogue on the test cluster. A run without names first runs a scenario without any defect. --write puts the rows into
// results.md. Exit code 1 unless each is named, caught, and given as the cause.
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { format, resolveConfig } from 'prettier';
import { runLabProgram } from '../../fixtures/lab-program.ts';
import { HoldfastError } from '../../../harness/util/errors.ts';
import { requireKnownName } from '../../../harness/util/suggest.ts';
import { makeForeignCluster } from '../../support/clusters/foreign-cluster.ts';
import { User } from '../../support/clusters/as-a-user.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { problemsIn } from '../../support/verdicts.ts';
import { CATALOGUE, ROUNDS } from './catalogue.ts';
import { addExtensions, type DefectTrial, tryDefects, withKubeconfig } from './trial.ts';

const PAGE = fileURLToPath(new URL('results.md', import.meta.url));
const HEAD = [
  '| defect | named beforehand | needs | caught by a run | right cause |',
  '| --- | --- | --- | --- | --- |',
];

function rowOf({ entry, isNamed, isNamedByApi, verdict, hasRightCause }: DefectTrial): string {
  const {
    what,
    seenIn,
    finding: [id],
  } = entry;
  const report = seenIn && ` ([like this](https://github.com/${seenIn.replace('#', '/issues/')}))`;
  const cause = hasRightCause === undefined ? '–' : hasRightCause ? 'yes' : 'no';
  return `| ${what}${report ?? ''} | ${isNamed ? `\`${id}\`` : 'no'} | ${isNamedByApi ? 'kubeconfig' : 'hosts'} | ${verdict ?? '–'} | ${cause} |`;
}

/** The table ends the page. Other rows stay. */
async function writeRows(rows: readonly string[]): Promise<void> {
  const [text = '', table = ''] = readFileSync(PAGE, 'utf8').split(/^(?=\| defect )/m);
  const known = [...rows, ...table.split('\n')];
  const ordered = Object.values(CATALOGUE).flatMap(
    ({ what }) => known.find((row) => row.startsWith(`| ${what} `)) ?? [],
  );
  writeFileSync(
    PAGE,
    await format([text, ...HEAD, ...ordered].join('\n'), { ...(await resolveConfig(PAGE)), filepath: PAGE }),
  );
}

process.exitCode = await runLabProgram(() => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { write: { type: 'boolean' } },
  });
  const names = positionals.map((round) =>
    round.split(',').map((name) => requireKnownName(Object.keys(CATALOGUE), 'defect', name)),
  );
  const rounds = names.length > 0 ? names : ROUNDS;
  return {
    title: 'hidden defects',
    keep: false,
    make: async (where) => {
      const folder = keptFolder('defects');
      const cluster = await makeForeignCluster({ ...where, variant: 'systemd', way: 'management', folder });
      await addExtensions(cluster.lab);
      const user = new User(cluster, folder, where.signal);
      await user.attach();
      await user.requireNoDefects();
      await withKubeconfig(cluster.lab, (flags) => user.requireNoDefects(flags));
      if (names.length === 0) await user.run('every-master-takes-over', '--allow-hosts', '2');
      const missed = user.journals.flatMap((journal) => problemsIn(journal, undefined));
      console.log(HEAD.join('\n'));
      for (const round of rounds) {
        const trials = await tryDefects(
          cluster.lab,
          user,
          round.flatMap((name) => CATALOGUE[name] ?? []),
        );
        missed.push(
          ...trials
            .filter((one) => !one.isNamed || one.hasRightCause === false)
            .map(({ entry }) => entry.what),
        );
        console.log(trials.map(rowOf).join('\n'));
        if (values.write) await writeRows(trials.map(rowOf));
      }
      if (missed.length > 0) throw new HoldfastError(`wrong: ${missed.join(', ')}; see ${folder}`);
      return `${rounds.flat().length} defects named beforehand; no scenario that brings one out passed`;
    },
  };
});
