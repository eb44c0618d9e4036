// What the terminal and the top of the page say about real runs.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { NIGHT } from '../fixtures/example/example.ts';
import { reportOfText } from '../fixtures/runs/record-of.ts';
import { recordedText } from '../fixtures/runs/recorded/read.ts';
import { getReportSections } from '../../harness/report/reporters/sections/run.ts';
import { renderTerminal } from '../../harness/report/reporters/terminal.ts';
import { commandsOn } from '../support/manual.ts';
import { storedText } from './stored.ts';

const brief = (journal: string): string => renderTerminal(reportOfText(journal), { isBrief: true });
const picture = (journal: string) =>
  getReportSections(reportOfText(journal)).summary.flatMap((block) =>
    block.kind === 'costs' ? block.rows : [],
  );
const PASSED = storedText('power-off-vip-holder');
const WATCHED = recordedText('v1.33.4-watched-upgrade');

test('a failed night fits one screen, with verdict, remedy and the next step', () => {
  const text = brief(gunzipSync(readFileSync(NIGHT)).toString());
  expect(text.split('\n').length).toBeLessThan(32);
  expect(text).toMatch(
    /^\nFAIL 9 of 25 [^]*→ Set .*election-timeout[^]*\nInconclusive [^]*To run it again: /,
  );
  expect(text.match(/^Fails /gm), 'one row for each cause').toHaveLength(2);
});

test('an upgrade is one loss, whose steps are done', () => {
  const journal = storedText('upgrade-interrupted');
  expect(brief(journal)).toMatch(/^Survives +(VIP holder|Standby): upgrade /m);
  expect(renderTerminal(reportOfText(journal))).toMatch(/kubelet-upgrade on \S+ done/);
});

test.each([
  ['run', PASSED],
  ['watch', WATCHED],
])('the README shows what %s printed', (name, journal) => {
  const output = commandsOn('README.md').flatMap((one) => (one.words[0] === name ? one.output : []));
  expect(output).not.toEqual([]);
  for (const line of output) expect(brief(journal)).toContain(line.replace(' …', ''));
});

test('the table has each outage beside its promise or limit', () => {
  const [passed] = picture(PASSED)[0]?.cells ?? [];
  expect(passed?.text).toBe('2.9–3.1 s');
  expect(passed?.limitMs).toBeCloseTo(4_080, -1);
  const [weakness] = picture(storedText('etcd-member-down'));
  expect(weakness).toMatchObject({
    answer: { text: 'Known weakness' },
    cells: [{ isOpen: true }, { ms: 0 }],
  });
  expect(weakness?.cells[0]?.ms, 'the length of the fault is no result').toBeUndefined();
  expect(picture(WATCHED)[0]).toMatchObject({ answer: { badge: 'fail' }, cells: [{ limitMs: 1_000 }] });
});

const lanesOf = (journal: string) =>
  (reportOfText(journal).scenarios[0]?.chart.overview ?? []).map(({ name, spans }) => [
    name,
    ...spans.flatMap(([, , kind, label]) => (kind === 'good' ? [] : label)),
  ]);

test('the timeline of a failover opens with four lanes, whose figures are those of the table', () => {
  expect(lanesOf(PASSED)).toEqual([
    ['Fault', 'power-off on 10-10-102-91.master'],
    [
      'VIP holder',
      '10-10-102-91.master',
      'no holder',
      '10-10-102-92.master',
      'no holder',
      '10-10-102-91.master',
    ],
    ['API', 'down for 2.9–3.1 s'],
    ['Application'],
  ]);
  expect(lanesOf(WATCHED)).toContainEqual(expect.arrayContaining(['API', 'down for 4.4–4.6 s']));
});

test('a worker without power is no outage of the application, but the loss of all workers is', () => {
  expect(lanesOf(storedText('power-off-node1'))).toContainEqual(['Application']);
  expect(lanesOf(storedText('cold-boot-cluster')).at(-1)?.[1]).toMatch(/^down for /);
});
