// Worse samples never give a better verdict, or a milder first screen. This holds for recorded runs that pass, and for those that fail.
// For a longer search: HOLDFAST_TEST_SEED=new HOLDFAST_TEST_RUNS=20 npx vitest run test/no-lab/journals/worse
import { crc32 } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CAUSE_NAMES } from '../../../harness/judge/verdict/causes/index.ts';
import { cpuSaturatedPeriods } from '../../../harness/judge/timeline/measurement/machine.ts';
import type { ScenarioResult } from '../../../harness/judge/result/result.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import { eventsOfType } from '../../../harness/judge/timeline/scenario-view.ts';
import { VERDICTS } from '../../../harness/judge/result/verdict.ts';
import type { ScenarioRecord } from '../../../harness/record/events.ts';
import { renderTerminal } from '../../../harness/report/reporters/terminal.ts';
import { weakness } from '../../support/verdicts.ts';
import { expectFiguresFromResult, expectPassWithinLimits, expectNoMilderScreen } from './honest-screen.ts';
import { allJournals, reportOfRecord, scenariosOfJournal } from './stored.ts';
import { type Harm, harms, withLimit, type Worsened, worsened } from './worsen.ts';

const LIMIT_MS = 5_000;

const limits = fc.constantFrom(
  undefined,
  undefined,
  'api',
  'api',
  'api-access',
  'api-write',
  'service',
  'dns',
);

const acceptances = fc.option(
  fc.record({
    upTo: fc.constantFrom<number | 'repair'>(5, 20, 60, 'repair', 'repair'),
    overLimits: fc.boolean(),
  }),
  { freq: 2, nil: undefined },
);

/** Every cause is accepted, so that also a cause counts that only the further harm proves. */
function accepting(record: ScenarioRecord, upTo: number | 'repair', overLimits: boolean): ScenarioRecord {
  const accept = CAUSE_NAMES.flatMap((cause) => weakness(cause, ['*'], upTo, 'known')).map((entry) => ({
    ...entry,
    overLimits,
  }));
  return { ...record, run: { ...record.run, accept } };
}

/** `npm test` tries the same quarter of the journals each time, and every night tries the others. */
for (const journal of allJournals()) {
  const tags = crc32(journal) % 4 === 0 ? [] : ['night'];
  test(`${journal} gets no better by further harm`, { tags }, () => expectNoBetter(journal));
  test(`${journal} gets no more certain by dropped samples`, { tags }, () => expectNoMoreCertain(journal));
}

async function expectNoBetter(journal: string): Promise<void> {
  const scenarios = scenariosOfJournal(journal);
  const property = fc.property(
    fc.record({ index: fc.nat(scenarios.length - 1), subject: limits, accept: acceptances }),
    harms,
    harms,
    ({ index, subject, accept }, first, second) => {
      let record = scenarios[index] as ScenarioRecord;
      if (subject) record = withLimit(record, `${subject} outage ${LIMIT_MS}ms`);
      if (accept) record = accepting(record, accept.upTo, accept.overLimits);
      let earlier = reportOfRecord(record);
      let [before = judgeScenario(record)] = earlier.result.scenarios;
      expectFiguresFromResult(earlier);
      expectPassWithinLimits(earlier);
      for (const harm of [first, second]) {
        const worse = worsened(record, harm);
        const report = reportOfRecord(worse.record);
        const [after = before] = report.result.scenarios;
        expect(
          VERDICTS.indexOf(after.verdict),
          `${before.verdict} became ${after.verdict}`,
        ).toBeGreaterThanOrEqual(VERDICTS.indexOf(lastingVerdict(before)));
        if (!harmsServers(harm))
          expect(limitsOf(after), 'no promise depends on what clients saw').toEqual(limitsOf(before));
        const screen = renderTerminal(report, { isBrief: true }).trim();
        expectDataFirst(harm, worse, after, screen);
        if (subject === 'api' || subject === 'api-access') expectLimitBroken(harm, worse, after);
        if (!accept) expectLongestShown(after, screen);
        expectFiguresFromResult(report);
        expectPassWithinLimits(report);
        if (lastingVerdict(before) === before.verdict) expectNoMilderScreen(earlier, report);
        [record, before, earlier] = [worse.record, after, report];
      }
    },
  );
  const seed = (fc.readConfigureGlobal().seed ?? 1) + crc32(journal);
  await fc.assert(property, {
    seed,
    numRuns: Number(process.env.HOLDFAST_TEST_RUNS ?? 1),
    endOnFailure: true,
    unbiased: true,
    includeErrorInReport: true,
  });
}

/** All or some of the samples that a harm has failed are dropped. */
async function expectNoMoreCertain(journal: string): Promise<void> {
  const scenarios = scenariosOfJournal(journal);
  const drawn = fc.record({
    index: fc.nat(scenarios.length - 1),
    limit: fc.constantFrom('api outage 0s', 'api outage 1s', 'api-access outage 5s', 'api availability 99%'),
    harm: harms.filter(({ kind }) => kind === 'failures'),
    period: fc.constantFrom(1, 2, 7),
  });
  const property = fc.property(drawn, ({ index, limit, harm, period }) => {
    const { record, changed } = worsened(withLimit(scenarios[index] as ScenarioRecord, limit), harm);
    const dropped = new Set(changed.filter((_, place) => place % period === 0));
    const before = judgeScenario(record);
    const after = judgeScenario({ ...record, events: record.events.filter((one) => !dropped.has(one)) });
    if (after.verdict === 'pass') expect(lastingVerdict(before)).toBe('pass');
  });
  const seed = (fc.readConfigureGlobal().seed ?? 1) + crc32(journal);
  await fc.assert(property, {
    seed,
    numRuns: Number(process.env.HOLDFAST_TEST_RUNS ?? 1),
    endOnFailure: true,
    unbiased: true,
  });
}

/** Direct requests to a server show how long its start took, which a promise may allow for. */
function harmsServers(harm: Harm): boolean {
  return harm.kind === 'failures' && harm.capabilities.some((one) => one === 'apiserver' || one === 'etcd');
}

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
      ? /^FAIL .* damage[sd] data: \d+ acknowledged writes? lost/
      : /^FAIL .* damage[sd] data: (\d+ acknowledged[^]*)?\d+ wrong answer/,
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
  const mayBeSlow = harm.failure === 'timeout' && cpuSaturatedPeriods(record).length > 0;
  expect(mayBeSlow ? ['fail', 'inconclusive'] : ['fail']).toContain(verdict);
}

/** The first screen has the longest outage beyond a limit, give or take the seconds by which probes differ. */
function expectLongestShown({ violations = [], watched }: ScenarioResult, screen: string): void {
  const [headline = ''] = screen.split('\n');
  if (violations.some(({ harm }) => harm === 'recovery'))
    expect(violations[0]?.harm === 'data' ? screen : headline, screen).toMatch(
      /even the repair does not end that|with no recovery|did not recover|did not bring the cluster back|the VIP ended|did not become ready again|your check ".*" failed/i,
    );
  const all = violations.filter(({ harm, measured }) => harm === 'outage' && measured);
  // Without a graver harm, the headline itself has that outage.
  const text = violations[0] === all[0] ? headline : screen;
  // An outage that the repair or a boot ended, or that did not end, has no length to show.
  const isRepaired = all.some(({ disruption }) => disruption?.end === 'with the repair');
  const isBooted = all.some(({ disruption }) => disruption?.end === 'with the boot');
  const isEndless =
    (isBooted && text.includes('until the boot')) ||
    (isRepaired && /until (the repair|someone repairs)|during the fault, and for/.test(text)) ||
    (violations.some(({ disruption }) => disruption?.end === 'not ended') &&
      text.includes('with no recovery'));
  const outages = isEndless ? [] : all;
  const longestMs = Math.max(0, ...outages.map(({ disruption }) => disruption?.lowerMs ?? 0));
  const shownMs = [...text.matchAll(/(\d+) min(?: (\d+) s)?|([\d.]+) s\b/g)].map(
    ([, minutes = 0, rest = 0, seconds = rest]) => 1000 * (60 * Number(minutes) + Number(seconds)),
  );
  expect(Math.max(0, ...shownMs), text).toBeGreaterThan(longestMs - 2_600);
  if (violations.length > 0 && !watched) expect(screen).toMatch(/^Fails /m);
}
