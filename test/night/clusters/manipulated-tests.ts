// Tests that manipulations change the verdict, while a scenario runs on a real cluster. test/fixtures/runs/bad-runs.ts changes the
// record of a correct one.
import { describe, expect, test } from 'vitest';
import { Cluster } from '../../../harness/cluster/cluster.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import type { ScenarioResult } from '../../../harness/judge/result/result.ts';
import type { Verdict } from '../../../harness/judge/result/verdict.ts';
import powerOffVipHolder from '../../../scenarios/power-off-vip-holder.scenario.ts';
import { type Manipulation, perform } from './manipulated-scenario.ts';
import * as manipulations from './manipulations.ts';

/** Check → verdict, for the given checks. */
function verdicts(result: ScenarioResult, ...checks: readonly string[]): Record<string, Verdict | undefined> {
  return Object.fromEntries(
    checks.map((name) => [name, result.checks.find((check) => check.name === name)?.verdict]),
  );
}

export function testManipulations(lab: () => Testbed): void {
  const resultWith = async (manipulation: Manipulation): Promise<ScenarioResult> =>
    (await perform(lab(), 'power-off-vip-holder', powerOffVipHolder, manipulation)).result;

  describe('the verdict on a manipulated scenario', () => {
    test('is invalid if the power switch does nothing', async () => {
      const result = await resultWith(manipulations.deadPowerSwitch);
      expect(verdicts(result, 'fault-took-effect')).toEqual({ 'fault-took-effect': 'invalid' });
      expect(['invalid', 'fail']).toContain(result.verdict);
    });

    test('fails if keepalived on the standby was stopped, and reports an undeclared fault', async () => {
      const result = await resultWith(manipulations.standbyStopped);
      expect(verdicts(result, 'vip-moved-within-budget', 'only-declared-faults')).toEqual({
        'vip-moved-within-budget': 'fail',
        'only-declared-faults': 'invalid',
      });
      expect(result.verdict).toBe('fail');
    });

    test('fails if new pods never run again, although everything else is back', async ({
      onTestFinished,
    }) => {
      onTestFinished(async () => {
        const cluster = await Cluster.attach(lab());
        await cluster.request('DELETE', `${manipulations.QUOTAS}/no-pods`).finally(() => cluster.close());
      });
      const { checks } = await resultWith(manipulations.noPodsAfterwards);
      const outcome = checks.find(({ name }) => name === 'outcome-as-expected');
      expect(outcome?.explanation).toContain('new-pod had not recovered');
      expect(outcome?.verdict).toBe('fail');
    });

    test('reports each of several manipulations', async () => {
      const result = await resultWith(manipulations.severalAtOnce());
      expect(
        verdicts(
          result,
          'acknowledged-writes-kept',
          'enough-samples',
          'only-declared-faults',
          'vip-held-once',
        ),
      ).toEqual({
        'acknowledged-writes-kept': 'fail',
        'enough-samples': 'inconclusive',
        'only-declared-faults': 'invalid',
        'vip-held-once': 'fail',
      });
      // The wrong series is invalid, because it misses the failover. The second holder can break a promise, too.
      expect(['invalid', 'fail']).toContain(verdicts(result, 'outcome-as-expected')['outcome-as-expected']);
      expect(result.writes).toMatchObject({ lost: { length: 1 }, duplicated: { length: 1 } });
      expect(result).toMatchObject({ verdict: 'fail', cleanliness: 'dirty' });
    });
  });
}
