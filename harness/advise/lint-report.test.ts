import { expect, test } from 'vitest';
import { storedSnapshot } from '../../test/no-lab/unit/snapshots/stored.ts';
import { lintSnapshot, withUnmatchedAcceptances } from './lint-report.ts';

test('an acceptance is called unused only if its rule has run', () => {
  const accept = [{ id: 'node-not-ready', where: 'w-1', reason: 'in repair' }];
  const unmatched = (name: string) =>
    withUnmatchedAcceptances([lintSnapshot(storedSnapshot(`clusters/${name}`), accept)], accept)[0]
      ?.unmatchedAcceptances;
  expect(unmatched('control-healthy')).toEqual(accept);
  expect(unmatched('namespaced-user')).toBeUndefined();
});
