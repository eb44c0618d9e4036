// The catalogue of hidden defects, replayed from the snapshots that test/night/defects/record.ts has recorded on the test cluster.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { lintSnapshot } from '../../../../harness/advise/lint-report.ts';
import { CATALOGUE, ROUNDS } from '../../../night/defects/catalogue.ts';
import { ROOT, textOfPage } from '../../../support/manual.ts';
import { storedSnapshot } from './stored.ts';

const RESULTS = readFileSync(join(ROOT, 'test/night/defects/results.md'), 'utf8').split('\n');
const reportOf = (round: string, access: string) =>
  lintSnapshot(storedSnapshot(`defects/${round}.${access}`));

test('the healthy cluster has no defect, and survives', () => {
  const { answer, findings, notChecked } = reportOf('healthy', 'hosts');
  expect([answer, findings.filter(({ proof }) => proof), notChecked]).toEqual(['survives', [], []]);
});

test('with a kubeconfig alone, it is unknown whether keepalived would move the VIP', () => {
  expect(reportOf('healthy', 'kubeconfig')).toMatchObject({
    answer: 'cannot tell',
    hosts: [{ survives: undefined }, { survives: true }, { survives: true }],
  });
});

const DEFECTS = ROUNDS.flatMap((round) => round.map((name) => [name, round[0] ?? '']));

test.each(DEFECTS)('%s is named', (name, round) => {
  const { what = '', finding: [id, text] = [], orAs, scenario } = CATALOGUE[name] ?? {};
  const isInApi = RESULTS.find((row) => row.startsWith(`| ${what} `))?.includes('| kubeconfig') === true;
  const report = reportOf(round, 'hosts');
  const found = report.findings.find(
    (one) => [id, orAs].includes(one.id) && one.severity !== 'note' && text?.test(one.what),
  );
  expect(found).toBeDefined();
  if (isInApi)
    expect(reportOf(round, 'kubeconfig').findings).toContainEqual(
      expect.objectContaining({ id, where: found?.where }),
    );
  // A scenario fails with this defect, or is refused.
  if (scenario !== undefined) expect(report.answer).toBe('would not survive');
});

test('the manual has the totals of the results', () => {
  const rows = Object.values(CATALOGUE).map(({ what }) =>
    (RESULTS.find((row) => row.startsWith(`| ${what} `)) ?? '').split('|').map((cell) => cell.trim()),
  );
  const totals = {
    'defects in the catalogue': rows,
    'found by `lint --cluster`': rows.filter(([, , named]) => named?.startsWith('`')),
    'also found with only a kubeconfig': rows.filter(([, , , needs]) => needs === 'kubeconfig'),
    'a scenario fails, and its report names the defect': rows.filter(
      ([, , , , verdict, isRight]) => verdict === 'fail' && isRight === 'yes',
    ),
    'holdfast refuses the scenario, and names the defect': rows.filter(
      ([, , , , verdict, isRight]) => verdict === 'refused' && isRight === 'yes',
    ),
    'no scenario is run': rows.filter(([, , , , verdict]) => verdict === '–'),
  };
  const page = textOfPage('docs/track-record.md').replaceAll(/ +/g, ' ');
  for (const [label, { length }] of Object.entries(totals))
    expect(page).toContain(`| ${label} | ${length} |`);
});
