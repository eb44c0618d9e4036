// A remedy stands only beside a failure that it mends. In the stored run, both pods of DNS were on the node whose apiserver hung.
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { reportOfText } from '../../../../test/fixtures/runs/record-of.ts';
import { proposeEntries } from '../../../judge/verdict/violations/proposed-entries.ts';
import { renderToleranceMarkdown } from '../markdown.ts';
import { runOverview } from './run-overview.ts';

const JOURNAL = gunzipSync(
  readFileSync(new URL('../../../../test/fixtures/runs/cases/dns-cause-hidden.jsonl.gz', import.meta.url)),
).toString();
const REPORT = reportOfText(JOURNAL);

test('the failure of DNS has a cause, which can be accepted once the outage has ended', () => {
  const { scenarios } = REPORT.result;
  const ofDns = scenarios.flatMap(({ violations = [] }) =>
    violations.filter(({ causes }) => causes?.includes('dns-on-one-node')),
  );
  expect(new Set(ofDns.map(({ subject }) => subject))).toEqual(new Set(['dns']));
  const violations = ofDns.map((one) => ({ ...one, disruption: undefined }));
  expect(proposeEntries(scenarios.map((one) => ({ ...one, violations })))).toContainEqual(
    expect.objectContaining({ id: 'dns-on-one-node', where: 'hang-apiserver' }),
  );
});

test('pods of DNS on two nodes are not named as the cause', () => {
  const spread = JOURNAL.replaceAll('nsfj9","node":"kcp01"', 'nsfj9","node":"kcp02"');
  expect(reportOfText(spread).result.causes ?? []).not.toContainEqual(
    expect.objectContaining({ name: 'dns-on-one-node' }),
  );
});

test('a finding in the files is no advice for a failure without a cause', () => {
  const scenarios = REPORT.scenarios.map((one) => ({
    ...one,
    result: {
      ...one.result,
      causes: undefined,
      violations: one.result.violations?.map((violation) => ({ ...violation, causes: undefined })),
    },
  }));
  const result = { ...REPORT.result, causes: undefined, scenarios: scenarios.map((one) => one.result) };
  const { action, groups } = runOverview({ ...REPORT, scenarios, result });
  expect(action.why).toBe('There is no known cause');
  expect(groups.at(-1)).toMatchObject({ heading: 'Other problems in your files', rows: [] });
  expect(groups.at(-1)?.causes.map(({ why }) => why)).toContain('room-a: the zone room-a must not be lost');
});

test('advice without rows of its own has a heading', () => {
  const headings = runOverview(REPORT).groups.flatMap(({ heading, rows }) => (rows[0] ? [] : [heading]));
  expect(headings).toContain('Other problems in your files');
  expect(headings).not.toContain(undefined);
});

test('tolerance.md names the release of Kubernetes, and not the operating system of the hosts', () => {
  expect(renderToleranceMarkdown(REPORT)).toContain('Kubernetes v1.33.4, seed 1.');
});
