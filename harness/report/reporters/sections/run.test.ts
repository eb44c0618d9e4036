// Figures of a report must not contradict its verdict, nor look better than what clients saw.
import { expect, test } from 'vitest';
import { reportOfText } from '../../../../test/fixtures/runs/record-of.ts';
import { storedText } from '../../../../test/no-lab/journals/stored.ts';
import type { RunReport } from '../../report.ts';
import { renderReportMarkdown, renderToleranceMarkdown } from '../markdown.ts';

/** As if the recorded scenarios had been one run. */
function reportOfAll(first: string, ...others: readonly string[]): RunReport {
  const report = reportOfText(storedText(first));
  const more = others.flatMap((name) => reportOfText(storedText(name)).scenarios);
  const scenarios = [...report.scenarios, ...more];
  return {
    ...report,
    scenarios,
    result: { ...report.result, scenarios: scenarios.map(({ result }) => result) },
  };
}

test('a takeover that passed is not shown over a limit', () => {
  expect(renderReportMarkdown(reportOfAll('power-off-vip-holder'))).toMatch(
    /VIP takeover:.* after the fault \(the design allows /,
  );
  const unjudged = renderReportMarkdown(reportOfAll('slow-disk-of-etcd-leader'));
  expect(unjudged).toMatch(/VIP takeover:.* after the fault$/m);
});

test('a failover that was neither due nor seen has no steps', () => {
  const report = reportOfAll('cpu-overload-on-vip-holder');
  expect(report.scenarios[0]?.result.decomposition).toBeDefined();
  expect(renderReportMarkdown(report)).not.toContain('Failover step by step');
});

test('many short gaps weigh more than the longest of them', () => {
  const report = reportOfAll('packet-loss-on-vip-holder', 'cpu-overload-on-vip-holder');
  expect(renderReportMarkdown(report)).toMatch(
    /^\| Weak spot \| Active node: packet loss .* \| A third of API requests failed for 12 s, until/m,
  );
  expect(renderToleranceMarkdown(report)).toMatch(/^\| packet-loss-on-vip-holder .* \d+ % failed for /m);
});

test('a check shows an exact value as such', () => {
  const markdown = renderReportMarkdown(reportOfAll('power-off-master'));
  expect(markdown).toContain('| vip-held-once | **pass** | 0 ms |');
});

test('the summary says why a scenario was unavailable', () => {
  const report = reportOfAll('etcd-full');
  const scenarios = report.scenarios.map((one) => ({
    ...one,
    result: { ...one.result, unavailable: 'no etcdctl' },
  }));
  const result = { ...report.result, scenarios: scenarios.map((one) => one.result) };
  expect(renderReportMarkdown({ ...report, result, scenarios })).toContain(
    '**Unavailable here:** etcd-full: no etcdctl',
  );
});
