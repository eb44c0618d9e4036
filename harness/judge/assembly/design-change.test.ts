import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { isBetween, succeeded } from '../../../test/fixtures/runs/altered.ts';
import { goodRun, MOMENTS } from '../../../test/fixtures/runs/good-run.ts';
import { parseRun, reportOf, runOf } from '../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent } from '../../record/events.ts';
import { renderReportMarkdown } from '../../report/reporters/markdown.ts';
import { renderTerminal } from '../../report/reporters/terminal.ts';
import type { ScenarioResult } from '../result/result.ts';
import { outageRanges } from './design-change.ts';
import { judgeRun } from './judge.ts';

const RECORDED = new URL('../../../test/fixtures/runs/recorded/', import.meta.url);

function recorded(name: string): readonly ScenarioResult[] {
  const journal = gunzipSync(readFileSync(new URL(`${name}.jsonl.gz`, RECORDED))).toString('utf8');
  return judgeRun(parseRun(journal)).scenarios;
}

function apiRange(scenarios: readonly ScenarioResult[]): { lowerMs: number; upperMs?: number | undefined } {
  const found = outageRanges(scenarios).find(({ capability }) => capability === 'api');
  if (!found) throw new Error('the API was not measured');
  return found;
}

test('the outages of a repeated scenario are from the shortest to the longest', () => {
  const [one, other] = [recorded('power-off-vip-holder'), recorded('v1.36.2-power-off-vip-holder')];
  const [first, second] = [apiRange(one), apiRange(other)];
  expect(first).not.toEqual(second);
  expect(apiRange([...one, ...other])).toMatchObject({
    lowerMs: Math.min(first.lowerMs, second.lowerMs),
    upperMs: Math.max(first.upperMs ?? Infinity, second.upperMs ?? Infinity),
  });
  const invalid = other.map((scenario) => ({ ...scenario, verdict: 'invalid' as const }));
  expect(apiRange([...one, ...invalid])).toEqual(first);
});

/** The good run, in which API clients wait only half as long, after a change. */
function changedRun(): JournalEvent[] {
  const backMs = (MOMENTS.faultToMs + MOMENTS.takenOverMs) / 2;
  const outages = outageRanges(judgeRun(runOf(goodRun())).scenarios);
  const scenario = 'power-off-vip-holder';
  const change = {
    settings: ['keepalived.advertInterval=500ms'],
    before: '20260131-052720-9f3a',
    outages,
    predicted: [{ scenario, capability: 'api', before: '3.88 s', after: '2.06 s' }],
  };
  return goodRun().map((event) => {
    if (event.type === 'run.started') return { ...event, change };
    const isBack = event.type === 'sample' && event.probe === 'api-vip-new';
    return isBack && isBetween(event, backMs, MOMENTS.takenOverMs + 1_000) ? succeeded(event) : event;
  });
}

test('every report says what a change gained, beside what was predicted', () => {
  const report = reportOf(changedRun());
  expect(report.result.change).toMatchObject({ before: '20260131-052720-9f3a' });
  const api = report.result.change?.outages.find(({ capability }) => capability === 'api');
  expect(api?.after?.upperMs).toBeLessThan(api?.before?.lowerMs ?? 0);
  const row = /power-off-vip-holder[ |]+API[ |]+3\.4–3\.6 s[ |]+1\.\d–1\.\d s[ |]+3\.88 s, then 2\.06 s/;
  for (const text of [renderTerminal(report), renderReportMarkdown(report)]) {
    expect(text).toContain('Effect of keepalived.advertInterval=500ms');
    expect(text).toMatch(row);
    // They did not change.
    expect(text).not.toMatch(/power-off-vip-holder[ |]+API writes/);
  }
  // The terminal has nothing else to say about a run that passed.
  const changed = { ...report, result: { ...report.result, verdict: 'pass' as const } };
  expect(renderTerminal(changed).split('\n').length).toBeLessThan(12);
  expect(renderReportMarkdown(reportOf(goodRun()))).not.toContain('Effect of');
});
