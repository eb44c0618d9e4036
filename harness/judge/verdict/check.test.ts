import { expect, test } from 'vitest';
import { fail, listing, withDetails } from './check.ts';

test('a single sentence needs no separate reason', () => {
  expect(fail('cp-1 is down.')).toEqual({ verdict: 'fail', explanation: 'cp-1 is down.' });
  expect(listing(['cp-1 is down'])).toEqual({ explanation: 'cp-1 is down.' });
  expect(withDetails('cp-1 is down.', '')).toEqual({ explanation: 'cp-1 is down.' });
});

test('the reason is the first finding, whatever punctuation it contains', () => {
  const findings = listing(['etcd: no leader. Retrying', 'cp-2 is down']);
  expect(fail(withDetails(findings, 'The machine was busy.'))).toEqual({
    verdict: 'fail',
    explanation: 'etcd: no leader. Retrying. cp-2 is down. The machine was busy.',
    reason: 'etcd: no leader. Retrying.',
  });
});
