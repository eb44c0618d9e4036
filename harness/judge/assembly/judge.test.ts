import { describe, expect, test } from 'vitest';
import { reworded } from '../../../test/fixtures/runs/altered.ts';
import { BAD_RUNS, changed, inserted } from '../../../test/fixtures/runs/bad-runs.ts';
import { goodRun, HOLDER, MOMENTS, SUCCESSOR } from '../../../test/fixtures/runs/good-run.ts';
import { runOf } from '../../../test/fixtures/runs/record-of.ts';
import type { JournalEvent, RunRecord } from '../../record/events.ts';
import { CHECKS_BY_NAME, resolveChecks } from '../verdict/checks/index.ts';
import { type RunResultFile, runResultSchema } from '../result/result.ts';
import { type Verdict, worstVerdict } from '../result/verdict.ts';
import { judgeRun, judgeScenario } from './judge.ts';

/** The verdict on a run without any event of this type. */
const DECISIVE: Partial<Record<JournalEvent['type'], Verdict>> = {
  'run.finished': 'inconclusive',
  'scenario.started': 'invalid',
  'scenario.finished': 'inconclusive',
  'vrrp.configured': 'invalid',
  steady: 'invalid',
  'probes.started': 'invalid',
  'probes.stopped': 'inconclusive',
  sample: 'invalid',
  noise: 'inconclusive',
  'vip.address': 'invalid',
  'fault.prepared': 'invalid',
  'fault.injected': 'invalid',
  'fault.evidence': 'invalid',
  'fault.healed': 'invalid',
  nodes: 'inconclusive',
};

/** Their bad runs are real ones, in test/no-lab/journals/drills.test.ts. */
const DRILL_CHECKS = ['runbook-completed', 'cluster-whole'];

/** The events of the only scenario, from its start to its end. */
function scenarioEvents(events: readonly JournalEvent[]): JournalEvent[] {
  const startIndex = events.findIndex(({ type }) => type === 'scenario.started');
  const endIndex = events.findIndex(({ type }) => type === 'scenario.finished');
  return events.slice(startIndex, endIndex + 1);
}

describe('the good run', () => {
  const result = judge(reworded(goodRun()));
  const scenario = first(result);

  test('passes every check and is clean', () => {
    expect(scenario.checks.filter(({ verdict }) => verdict !== 'pass')).toEqual([]);
    const names = new Set([...CHECKS_BY_NAME.values()].map(({ name }) => name));
    names.delete('limits-kept');
    // Its record has no questions.
    names.delete('survivor-did-its-job');
    names.delete('answers-right');
    // It has no application of the user's.
    names.delete('application-recovered');
    names.delete('your-checks');
    // It has no outage that is still open.
    names.delete('outages-ended');
    // It is no drill.
    for (const name of DRILL_CHECKS) names.delete(name);
    // The fault is too short.
    names.delete('other-nodes-ready');
    expect([...names].toSorted()).toEqual(scenario.checks.map(({ name }) => name).toSorted());
    expect(result).toMatchObject({ verdict: 'pass', cleanliness: 'clean', run: { interrupted: undefined } });
  });

  test('has a result that matches its journal', () => {
    expect(scenario.faults).toMatchObject([
      { kind: 'power-off', target: HOLDER, injectedAtMs: MOMENTS.faultFromMs, healedAtMs: MOMENTS.healedMs },
    ]);
    expect(scenario.vip.moves).toEqual([
      { from: HOLDER, to: SUCCESSOR, atMs: MOMENTS.takenOverMs },
      { from: SUCCESSOR, to: HOLDER, atMs: MOMENTS.takenBackMs },
    ]);
    expect(scenario.vip.noHolderMs).toBe(MOMENTS.takenOverMs - (MOMENTS.faultToMs - 12));
    expect(scenario.vip.dualHolderMs).toBe(6);
    expect(scenario.budget?.totalMs).toBeCloseTo(3000 + (161 / 256) * 1000 + 250, 3);
    const outage = scenario.outages.find(({ probe }) => probe === 'api-vip-new');
    const trueMs = MOMENTS.takenOverMs + 15 - (MOMENTS.faultFromMs + 30);
    expect(outage?.lowerMs).toBeLessThanOrEqual(trueMs);
    expect(outage?.upperMs).toBeGreaterThanOrEqual(trueMs);
    expect(outage?.cause).toBe(`timeout (${outage?.failures})`);
    expect(scenario.startedAt).toBe('2026-01-31T06:28:18.397Z');
    expect(scenario.probes).toHaveLength(25);
    expect(result.provision).toMatchObject({ totalMs: 46_600, steps: { length: 8 } });
    expect(result.noise).toMatchObject({ latenessMsMax: 11.4, lostSamples: 0, cpuShares: { prober: 0.061 } });
  });

  test('has a result that matches the schema of result.json', () => {
    const written: unknown = JSON.parse(JSON.stringify(result));
    expect(runResultSchema.parse(written)).toEqual(written);
  });
});

describe.each([...BAD_RUNS])('a run in which $wrong', ({ check, verdict, events }) => {
  const result = judge(reworded(events()));

  test(`is judged ${verdict} by ${check}`, () => {
    const judged = first(result).checks.find(({ name }) => name === check);
    expect(judged).toMatchObject({ verdict });
    expect(judged?.explanation).toMatch(/^[^\n]+[.!]$|stopped with an error/);
  });

  test('has the worst verdict of its checks', () => {
    expect(first(result).verdict).toBe(worstVerdict(first(result).checks.map((one) => one.verdict)));
    expect(result.verdict).toBe(worstVerdict([verdict, first(result).verdict]));
    expect(() => runResultSchema.parse(JSON.parse(JSON.stringify(result)))).not.toThrow();
  });
});

test('every check has a bad run that it detects', () => {
  expect(new Set([...BAD_RUNS.map(({ check }) => check), ...DRILL_CHECKS])).toEqual(
    new Set([...CHECKS_BY_NAME.values()].map(({ name }) => name)),
  );
});

describe('an incomplete journal', () => {
  const events = goodRun();
  test.each([0.02, 0.1, 0.3, 0.5, 0.7, 0.9, 0.98])(
    'does not pass if it ends after %f of its events',
    (share) => {
      const result = judge(events.slice(0, Math.max(1, Math.floor(share * events.length))));
      // The remaining events show no failure, so it must not fail either.
      expect(['inconclusive', 'invalid']).toContain(result.verdict);
      expect(result.run.interrupted).toMatch(/^the record ends/);
    },
  );

  test.each(Object.entries(DECISIVE))('without any %s event is %s', (type, verdict) => {
    expect(judge(events.filter((event) => event.type !== type)).verdict).toBe(verdict);
  });
});

describe('a run', () => {
  test('is inconclusive if it was interrupted, and states the reason', () => {
    const events = goodRun();
    const reason = 'interrupted by SIGINT';
    const result = judge(events.toSpliced(-1, 0, { type: 'run.interrupted', atMs: 99_950, reason }));
    expect(result).toMatchObject({ verdict: 'inconclusive', run: { interrupted: reason } });
  });

  test('is inconclusive if not all planned scenarios were started', () => {
    const result = judge(
      changed('run.started', (event) => ({ ...event, plan: [...event.plan, ...event.plan] })),
    );
    expect(result).toMatchObject({
      verdict: 'inconclusive',
      run: { interrupted: '1 of 2 scenarios were not started' },
    });
  });

  test('is invalid without any scenario', () => {
    const events = goodRun().filter(({ atMs }) => atMs < MOMENTS.scenarioStartedMs);
    expect(judge(events)).toMatchObject({ verdict: 'invalid', cleanliness: 'unknown', scenarios: [] });
  });
});

describe('a retried scenario', () => {
  const retried = scenarioEvents(goodRun()).map((event) =>
    event.type === 'scenario.started' ? { ...event, attempt: 2 } : event,
  );
  const withFirstAttempt = (firstAttempt: readonly JournalEvent[]): RunResultFile =>
    judge(firstAttempt.toSpliced(-1, 0, ...retried));

  test('supersedes an invalid attempt', () => {
    const firstAttempt = goodRun().filter(({ type }) => type !== 'fault.evidence');
    const result = withFirstAttempt(firstAttempt);
    expect(result).toMatchObject({ verdict: 'pass', run: { interrupted: undefined } });
    expect(result.scenarios).toMatchObject([
      { verdict: 'invalid', superseded: true },
      { verdict: 'pass', attempt: 2 },
    ]);
    expect(result.scenarios[1]).not.toHaveProperty('superseded');
  });

  test('supersedes an attempt of an old journal that today passes or fails', () => {
    const { events: failing = [] } = [...BAD_RUNS].find(({ verdict }) => verdict === 'fail') ?? {};
    const result = withFirstAttempt(typeof failing === 'function' ? failing() : failing);
    expect(result).toMatchObject({ verdict: 'pass', scenarios: [{ verdict: 'fail', superseded: true }, {}] });
    expect(withFirstAttempt(goodRun()).scenarios[0]).toMatchObject({ verdict: 'pass', superseded: true });
  });

  test('does not make the run clean if the first attempt left it dirty', () => {
    const firstAttempt = changed('fingerprint', (event) =>
      event.when === 'after' ? { ...event, parts: { ...event.parts, strange: 'part' } } : event,
    ).filter(({ type }) => type !== 'fault.evidence');
    expect(withFirstAttempt(firstAttempt)).toMatchObject({ verdict: 'pass', cleanliness: 'dirty' });
  });
});

describe('a scenario', () => {
  test('is dirty if a part of the fingerprint changed, even if it passes', () => {
    const events = changed('fingerprint', (event) =>
      event.when === 'before'
        ? event
        : { ...event, parts: { ...event.parts, [`${SUCCESSOR} iptables`]: '-A INPUT -j DROP' } },
    );
    const result = judge(events);
    expect(result).toMatchObject({ verdict: 'pass', cleanliness: 'dirty' });
    expect(first(result).findings.join()).toContain(`${SUCCESSOR} iptables differs`);
    expect(first(result).findings.join()).toContain('+ -A INPUT -j DROP');
  });

  test('is dirty if a control-plane pod is not Ready at the end, even if the fingerprint lacks pods', () => {
    const pod = `kube-system/kube-scheduler-${HOLDER}`;
    const atMs = MOMENTS.probesStoppedMs - 1;
    const result = judge(inserted({ type: 'pod', atMs, pod, node: HOLDER, phase: 'Running', ready: false }));
    expect(result).toMatchObject({ cleanliness: 'dirty' });
    expect(first(result).findings.join()).toContain(`cluster control-plane pods Ready differs: - ${pod}`);
  });

  test('has unknown cleanliness without a final fingerprint', () => {
    const events = goodRun().filter((event) => event.type !== 'fingerprint' || event.when === 'before');
    expect(judge(events).cleanliness).toBe('unknown');
  });

  test('is invalid if it names an unknown check', () => {
    const result = judge(changed('scenario.started', (event) => ({ ...event, checks: ['levitation'] })));
    expect(first(result).checks.at(-1)).toMatchObject({ name: 'levitation', verdict: 'invalid' });
    expect(result.verdict).toBe('invalid');
  });

  test('is invalid if a check throws', () => {
    const malformed = { type: 'fault.evidence', atMs: 66_000, id: 'fault-1', evidence: [null] };
    const judged = first(judge(inserted(malformed as unknown as JournalEvent)));
    expect(judged.checks.find(({ name }) => name === 'fault-took-effect')).toMatchObject({
      verdict: 'invalid',
      explanation: expect.stringMatching(/^The check itself failed: /) as string,
    });
  });

  test('is judged by the default checks if it names none', () => {
    const scenario = record(changed('scenario.started', (event) => ({ ...event, checks: [] }))).scenarios[0];
    expect(scenario && judgeScenario(scenario).checks.map(({ name }) => name)).toEqual([
      'scenario-completed',
      'fault-took-effect',
      'steady-before',
      'baseline-load',
      'enough-samples',
      'clock-steady',
      'only-declared-faults',
      'outcome-as-expected',
      'acknowledged-writes-kept',
      'vip-held-once',
    ]);
  });
});

test('scenarios can name checks of earlier versions', () => {
  const former = ['every-failover-within-budget', 'api-outage-within-budget'];
  const names = resolveChecks(former).map(({ name }) => name);
  expect(names).toEqual([...resolveChecks([]).map(({ name }) => name), 'vip-moved-within-budget']);
});

test('the error for an unknown check lists all checks and suggests the most similar one', () => {
  expect(() => resolveChecks(['one-holder-afterward'])).toThrow(
    expect.objectContaining({
      message: expect.stringContaining('nodes-ready-afterwards') as string,
      hint: 'did you mean one-holder-afterwards?',
    }),
  );
});

function record(events: readonly JournalEvent[]): RunRecord {
  return runOf(events);
}

function judge(events: readonly JournalEvent[]): RunResultFile {
  return judgeRun(record(events));
}

function first(result: RunResultFile): RunResultFile['scenarios'][number] {
  const [scenario] = result.scenarios;
  if (!scenario) throw new Error('the run has no scenario');
  return scenario;
}
