import { expect, test } from 'vitest';
import type { ScenarioResult } from '../../harness/judge/result.ts';
import { PACKAGED_VERSIONS } from '../../harness/lab/images/profiles/packaged.ts';
import { textOfPage } from '../support/manual.ts';
import { newestOfEachMinor, withTable } from './table.ts';

test('the manual has a row for every minor release', () => {
  const rows = [...textOfPage('docs/compatibility.md').matchAll(/^\| (v\S+)/gm)].map(
    ([, version]) => version,
  );
  expect(rows).toEqual(newestOfEachMinor(PACKAGED_VERSIONS));
});

test('the table has the last attempt of each scenario, and names those that did not run', () => {
  const probes = [{ name: 'client', capability: 'api', connection: 'new' }];
  const outages = [
    { probe: 'client', lowerMs: 3_000, upperMs: 3_200 },
    { probe: 'other', lowerMs: 9_000, upperMs: 9_200 },
  ];
  const scenarios = [
    { name: 'one', verdict: 'inconclusive', probes, outages: [] },
    { name: 'one', verdict: 'fail', probes, outages },
  ] as unknown as ScenarioResult[];
  const tried = [
    { version: 'v1.29.4', result: { verdict: 'fail', cleanliness: 'clean', scenarios } },
  ] as const;
  expect(withTable('Before\n\n| old |\n| - |\n\nAfter\n', ['one', 'two'], tried)).toBe(`Before

| Kubernetes | run | \`one\` | \`two\` |
| --- | --- | --- | --- |
| v1.29.4 | fail, clean | fail, 3.0–3.2 s | did not run |

After
`);
});
