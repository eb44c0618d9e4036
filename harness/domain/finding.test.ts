import { expect, test } from 'vitest';
import { atLocations, isAcceptedBy, type LintFinding, mergeAndSortFindings } from './finding.ts';

const findingAt = (...locations: readonly string[]): LintFinding => ({
  id: 'rule',
  severity: 'note',
  what: '',
  consequence: '',
  remedy: '',
  ...atLocations(locations),
});

test('a merged finding lists each location once', () => {
  const findings = [findingAt('A'), findingAt('B'), findingAt('A'), findingAt('B', 'C')];
  expect(mergeAndSortFindings(findings)).toMatchObject([{ where: 'A, B, C', locations: ['A', 'B', 'C'] }]);
});

test.each([
  [['a.conf:1', 'b.conf:2'], '*.conf', true],
  [['a.conf:1', 'b.conf:2'], 'b.conf, a.conf', true],
  [['a.conf:1', 'b.conf:2'], 'a*', false],
  [['old, unused/a.conf:1'], '*/a.conf', true],
])('a finding at %j is accepted by %s: %s', (locations, where, isAccepted) => {
  expect(isAcceptedBy(findingAt(...locations), { id: 'rule', where, reason: '' })).toBe(isAccepted);
});
