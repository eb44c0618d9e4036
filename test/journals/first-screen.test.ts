// What the terminal and the top of the page say about real runs.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { NIGHT } from '../../fixtures/example/example.ts';
import { reportOfText } from '../../fixtures/runs/record-of.ts';
import { recordedText } from '../../fixtures/runs/recorded/read.ts';
import { sectionsOf } from '../../harness/report/reporters/sections/run.ts';
import { renderTerminal } from '../../harness/report/reporters/terminal.ts';
import { commandsOn } from '../support/manual.ts';
import { storedText } from './stored.ts';

const brief = (journal: string): string => renderTerminal(reportOfText(journal), { isBrief: true });
const picture = (journal: string) =>
  sectionsOf(reportOfText(journal)).summary.flatMap((block) => (block.kind === 'costs' ? block.rows : []));
const PASSED = storedText('power-off-vip-holder');
const WATCHED = recordedText('v1.33.4-watched-upgrade');

test('a failed night fits one screen, with verdict, remedies and the next step', () => {
  const text = brief(gunzipSync(readFileSync(NIGHT)).toString());
  expect(text.split('\n').length).toBeLessThan(24);
  expect(text).toMatch(/^\nFAIL 9 of 25 [^]*→ Set vip_leaseduration[^]*inconclusive: [^]*→ after the change/);
});

test('an upgrade is one loss, whose steps are done', () => {
  const journal = storedText('upgrade-interrupted');
  expect(brief(journal)).toContain('\nSurvives an upgrade of a control-plane node (');
  expect(renderTerminal(reportOfText(journal))).toMatch(/kubelet-upgrade on \S+ done/);
});

test.each([
  ['run', PASSED],
  ['watch', WATCHED],
])('the README shows what %s printed', (name, journal) => {
  const { output = [] } = commandsOn('README.md').find(({ words }) => words[0] === name) ?? {};
  expect(output).not.toEqual([]);
  for (const line of output) expect(brief(journal)).toContain(line.replace(' …', ''));
});

test('the picture has each outage beside its promise or limit', () => {
  const [passed] = picture(PASSED);
  expect(passed?.cost).toBe('no API for 2.9–3.1 s');
  expect(passed?.promise?.ms).toBeCloseTo(4_080, -1);
  expect(picture(storedText('etcd-member-down'))).toMatchObject([
    { answer: { text: 'Known weakness' }, promise: { text: 'no promise' } },
  ]);
  expect(picture(WATCHED)[0]).toMatchObject({ answer: { badge: 'fail' }, promise: { ms: 1_000 } });
});
