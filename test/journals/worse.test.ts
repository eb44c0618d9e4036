// Worse samples never give a better verdict, or a milder first screen. This holds for recorded runs that pass, and for those that fail.
// For a longer search: HOLDFAST_TEST_SEED=new HOLDFAST_TEST_RUNS=20 npx vitest run test/journals/worse
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32, gunzipSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { overloadPeriods } from '../../harness/judge/measurement/machine.ts';
import type { ScenarioResult } from '../../harness/judge/result.ts';
import { judgeScenario } from '../../harness/judge/results/judge.ts';
import { eventsOfType } from '../../harness/judge/scenario-view.ts';
import { VERDICTS } from '../../harness/judge/verdict.ts';
import type { ScenarioRecord } from '../../harness/record/events.ts';
import { renderTerminal } from '../../harness/report/reporters/terminal.ts';
import { parseRun } from '../fixtures/runs/record-of.ts';
import { reportOfRecord } from './stored.ts';
import { type Harm, harms, withLimit, type Worsened, worsened } from './worsen.ts';

const RUNS = join(import.meta.dirname, '../fixtures/runs');
const JOURNALS = ['cases', 'scenarios', 'recorded'].flatMap((folder) =>
  readdirSync(join(RUNS, folder)).flatMap((file) => (file.endsWith('.jsonl.gz') ? `${folder}/${file}` : [])),
);
const LIMIT_MS = 5_000;

test.each(JOURNALS)('%s gets no better by further harm', (journal) => {
  const { scenarios } = parseRun(gunzipSync(readFileSync(join(RUNS, journal))).toString());
  const property = fc.property(
    fc.nat(scenarios.length - 1),
    fc.boolean(),
    harms,
    harms,
    (index, hasLimit, ...steps) => {
      let record = scenarios[index] as ScenarioRecord;
      if (hasLimit) record = withLimit(record, `api outage ${LIMIT_MS}ms`);
      let before = judgeScenario(record);
      for (const harm of steps) {
        const worse = worsened(record, harm);
        const report = reportOfRecord(worse.record);
        const [after = before] = report.result.scenarios;
        expect(
          VERDICTS.indexOf(after.verdict),
          `${before.verdict} became ${after.verdict}`,
        ).toBeGreaterThanOrEqual(VERDICTS.indexOf(lastingVerdict(before)));
        expect(limitsOf(after), 'no promise depends on what clients saw').toEqual(limitsOf(before));
        const screen = renderTerminal(report, { isBrief: true }).trim();
        expectDataFirst(harm, worse, after, screen);
        if (hasLimit) expectLimitBroken(harm, worse, after);
        expectLongestShown(after, screen);
        [record, before] = [worse.record, after];
      }
    },
  );
  const seed = (fc.readConfigureGlobal().seed ?? 1) + crc32(journal);
  fc.assert(property, {
    seed,
    numRuns: Number(process.env.HOLDFAST_TEST_RUNS ?? 1),
    endOnFailure: true,
    unbiased: true,
  });
});

/** The time of an injection is narrowed by the answers around it, so this leaves out the share of the time in the sums. */
function limitsOf({ promises = [] }: ScenarioResult): readonly string[] {
  return promises
    .map(({ probe, phase, kind, withinMs, longestMs }) => [probe, phase, kind, withinMs, longestMs].join())
    .filter((line) => !/^(apiserver|etcd)/.test(line));
}

/** An answer that should have been impossible is gone once that request fails, and so is its violation. */
function lastingVerdict({ verdict, violations }: ScenarioResult): ScenarioResult['verdict'] {
  return violations?.every(({ subject }) => subject === 'unexpected success') ? 'pass' : verdict;
}

function expectDataFirst(
  { kind }: Harm,
  { changed }: Worsened,
  result: ScenarioResult,
  screen: string,
): void {
  if (kind === 'failures' || changed.length === 0) return;
  // Some journals were stored without their writes.
  if (kind === 'lost writes' && !result.writes?.acknowledged) return;
  expect(screen).toMatch(
    kind === 'lost writes'
      ? /^FAIL \d+ acknowledged writes? lost/
      : /^FAIL (\d+ acknowledged[^;]*; )?\d+ wrong answer/,
  );
  expect(result.violations?.[0]).toSatisfy(({ harm, causes }) => harm === 'data' && causes === undefined);
}

/** At least a fifth of the requests failed. A healing in between may divide that time in two. */
function expectLimitBroken(harm: Harm, { record, changed }: Worsened, result: ScenarioResult): void {
  const timesMs = eventsOfType(changed, 'sample').flatMap(({ probe, atMs }) =>
    probe === 'api-vip-new' ? atMs : [],
  );
  const lastedMs = (timesMs.at(-1) ?? 0) - (timesMs[0] ?? 0);
  if (harm.kind !== 'failures' || lastedMs < (harm.period > 10 ? 5 : 1.5) * LIMIT_MS) return;
  const { verdict } = result.checks.find(({ name }) => name === 'limits-kept') ?? {};
  expect(overloadPeriods(record).length > 0 ? ['fail', 'inconclusive'] : ['fail']).toContain(verdict);
}

/** The headline has the longest outage beyond a limit, give or take the seconds by which probes differ. */
function expectLongestShown({ violations = [], watched }: ScenarioResult, screen: string): void {
  const [headline = ''] = screen.split('\n');
  if (violations.some(({ harm }) => harm === 'recovery'))
    expect(headline).toMatch(
      /did not recover|the VIP ended|did not become ready again|your check ".*" failed/,
    );
  const all = violations.filter(({ harm, measured }) => harm === 'outage' && measured);
  // An outage that the repair ended has no length to show.
  const isRepaired = all.some(({ disruption }) => disruption?.end === 'with the repair');
  const outages = isRepaired && headline.includes('until repair') ? [] : all;
  const longestMs = Math.max(0, ...outages.map(({ disruption }) => disruption?.lowerMs ?? 0));
  const shownMs = [...headline.matchAll(/(?:(\d+) min )?([\d.]+) s\b/g)].map(
    ([, minutes = 0, seconds]) => 1000 * (60 * Number(minutes) + Number(seconds)),
  );
  expect(Math.max(0, ...shownMs), headline).toBeGreaterThan(longestMs - 2_600);
  if (violations.length > 0 && !watched) expect(screen).toMatch(/^result .*\nFails /m);
}
