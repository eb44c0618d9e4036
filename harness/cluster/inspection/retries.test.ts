import { expect, test } from 'vitest';
import type { ApiserverTestResult } from '../../domain/inspection.ts';
import { type ApiserverCheck, AUTHENTICATION_CHECK } from './apiserver-checks.ts';
import { retryFailedChecks } from './retries.ts';

type Outcome = ApiserverTestResult['outcome'];

const CHECKS: readonly ApiserverCheck[] = [
  AUTHENTICATION_CHECK,
  { kind: 'kubelet', about: 'w', path: '/', nodes: ['w'] },
];

/**
 * Two apiservers that return an error for their kubelet after 30 s, unless they reach it.
 * @param first the outcomes of the login and the kubelet on each apiserver, in the first attempt
 */
async function retried(first: readonly string[], reaching: readonly number[], dead?: number) {
  const timeouts: number[] = [];
  const results = (outcomes: readonly string[], checks = CHECKS): ApiserverTestResult[] =>
    checks.map(({ kind, about }, index) => ({ kind, about, outcome: outcomes[index] as Outcome }));
  const answers = await retryFailedChecks(
    (server, checks, { timeoutMs }) => {
      timeouts.push(timeoutMs);
      const outcomeOf = ({ kind }: ApiserverCheck): Outcome => {
        if (server === dead) return 'silent';
        if (kind === 'login' || reaching.includes(server)) return 'ok';
        return timeoutMs > 30_000 ? 'failed' : 'silent';
      };
      return Promise.resolve(results(checks.map(outcomeOf), checks));
    },
    CHECKS,
    first.map((own) => results(own.split(' '))),
  );
  return {
    outcomes: answers.map((own) => own.map(({ outcome }) => outcome).join(' ')),
    longestMs: Math.max(0, ...timeouts),
  };
}

test.each([
  ['ok ok', 'ok silent'],
  ['silent silent', 'silent silent'],
])('dropped packets become an error after a first attempt of "%s" and "%s"', async (...first) => {
  expect((await retried(first, [0])).outcomes).toEqual(['ok ok', 'ok failed']);
});

test('a kubelet check that times out on every apiserver is not retried', async () => {
  const outcomes = ['ok silent', 'ok silent'];
  expect(await retried(outcomes, [])).toEqual({ outcomes, longestMs: 0 });
});

test('an apiserver that answers nothing gets no long wait', async () => {
  const outcomes = ['ok ok', 'silent silent'];
  expect(await retried(outcomes, [0], 1)).toEqual({ outcomes, longestMs: 5_000 });
});
