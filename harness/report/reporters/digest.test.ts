import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { parseRun } from '../../../test/fixtures/runs/record-of.ts';
import { judgeRun } from '../../judge/assembly/judge.ts';
import { measureVipTakeover } from './digest.ts';

test('a takeover is counted from the last fault before it, with or without a limit', () => {
  const journal = gunzipSync(
    readFileSync('test/fixtures/runs/recorded/v1.34.3-kube-vip.jsonl.gz'),
  ).toString();
  const { scenarios } = judgeRun(parseRun(journal));
  const seconds = scenarios.map((scenario) => {
    const { ms = 0, allowedMs } = measureVipTakeover(scenario) ?? {};
    return [scenario.name, Number((ms / 1000).toFixed(1)), allowedMs];
  });
  expect(seconds).toEqual([
    ['kill-apiserver-on-vip-holder', 19.9, 24_800],
    ['isolate-vip-holder', 17.5, 34_800],
    ['hang-kube-vip-on-vip-holder', 17.2, 24_800],
  ]);
  const [first] = scenarios;
  expect(first && measureVipTakeover({ ...first, budget: undefined })?.allowedMs).toBeUndefined();
});
