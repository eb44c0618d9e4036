import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { goodRun, MOMENTS } from '../../../../test/fixtures/runs/good-run.ts';
import { parseRun, reportOf } from '../../../../test/fixtures/runs/record-of.ts';
import { logLineStep } from '../../../judge/verdict/causes/cause.ts';
import type { LogLine } from '../../../record/events.ts';
import { chatOf } from '../../../../test/support/overview.ts';
import { reportHtml } from '../html/page.ts';
import { renderJunitXml } from '../junit.ts';
import { renderReportMarkdown } from '../markdown.ts';
import { renderBlocksAsText, renderTerminal } from '../terminal.ts';
import { failureEvidenceSection } from './causes.ts';
import { logExcerpts } from './logs.ts';

const FILE = new URL(
  '../../../../test/fixtures/runs/recorded/v1.34.3-kube-vip-failures.jsonl.gz',
  import.meta.url,
);

test('failures are grouped by cause, each with what happened', () => {
  const { result, scenarios } = reportOf(parseRun(gunzipSync(readFileSync(FILE)).toString('utf8')).events);
  const text = renderBlocksAsText([failureEvidenceSection(result, scenarios)]);
  expect(text).toMatch(
    /What happened in flap-vip-holder-link[^]*This explains flap-vip-holder-link \(14\.0 s\)/,
  );
  expect(text).toMatch(/What happened in power-off-master2[^]*This explains power-off-master2 \(3\.7 s\)/);
  expect(text).toMatch(/\+16\.12 s +cp-a takes the VIP, which cp-b still has/);
  expect(text).not.toContain('Unexplained');
  const unexplained = failureEvidenceSection(
    { ...result, causes: undefined, unexplained: ['isolate-master'] },
    [],
  );
  expect(renderBlocksAsText([unexplained])).toContain('Unexplained: isolate-master.');
});

test('an unexplained failure shows what the cluster logged, but not on the terminal', () => {
  const [scenario] = reportOf(goodRun()).scenarios;
  if (!scenario) throw new Error('no scenario');
  const result = { ...scenario.result, verdict: 'fail' as const };
  const line = (index: number): LogLine => {
    return { atMs: MOMENTS.faultFromMs + index, host: 'cp-a', program: 'etcd', text: `lost leader ${index}` };
  };
  const lines = [{ ...line(0), times: 12 }, ...Array.from({ length: 500 }, (_, index) => line(index + 1))];
  const logs = { type: 'logs.collected' as const, atMs: 0, lines, missing: ['cp-b: no answer'] };
  const account = {
    deviation: 'Writes failed.',
    lines: [{ atMs: MOMENTS.faultFromMs, text: 'cp-a became NotReady' }],
    logs: lines,
  };
  const report = { ...reportOf(goodRun()), scenarios: [{ ...scenario, result, logs, account }] };
  const unexplained = { ...report, result: { ...report.result, unexplained: [result.name] } };
  const markdown = renderReportMarkdown(unexplained);
  expect(markdown).toContain('What the cluster logged in power-off-vip-holder');
  expect(markdown).toContain('+0.00 s  cp-a  etcd (12 times): lost leader 0');
  expect(markdown.match(/lost leader/g)).toHaveLength(48);
  expect(reportHtml(unexplained, { script: '', style: '' })).toContain(
    'lost leader 500\nNot collected: cp-b',
  );
  expect(renderTerminal(unexplained)).toMatch(/Writes failed\./);
  expect(markdown).toMatch(/What happened in power-off-vip-holder[^]*cp-a became NotReady/);
  expect(renderTerminal(unexplained)).not.toContain('lost leader');
});

test('a shortened line of etcd keeps its message', () => {
  const [scenario] = reportOf(goodRun()).scenarios;
  if (!scenario) throw new Error('no scenario');
  const text = JSON.stringify({
    level: 'warn',
    caller: 'a'.repeat(99),
    msg: 'lost "b"',
    id: 'c'.repeat(200),
  });
  const lines: LogLine[] = [{ atMs: MOMENTS.faultFromMs, host: 'cp-a', program: 'etcd', text }];
  const blocks = logExcerpts([{ ...scenario, account: { deviation: '', lines: [], logs: lines } }]).flatMap(
    (one) => one.blocks,
  );
  expect(blocks).toMatchObject([
    { text: expect.stringContaining('etcd: warn: lost \\"b\\" "id":"ccc') as string },
  ]);
});

test('a step can be a log line', () => {
  const [scenario] = reportOf(goodRun()).scenarios;
  if (!scenario) throw new Error('no scenario');
  const steps = [
    logLineStep({ atMs: MOMENTS.takenOverMs, host: 'cp-a', program: 'kube-vip', text: 'lost lease' }),
  ];
  const cause = { name: 'one', title: 'One', explanation: '', remedy: '', effectMs: 1, steps };
  const result = { ...scenario.result, causes: [cause] };
  const causes = [{ ...cause, scenarios: [result.name] }];
  const text = renderBlocksAsText([
    failureEvidenceSection({ ...reportOf(goodRun()).result, causes }, [{ ...scenario, result }]),
  ]);
  expect(text).toMatch(/\+3\.48 s +kube-vip on cp-a logs: lost lease/);
});

test('page, Markdown, terminal, JUnit and chat say why scenarios failed and what helps', () => {
  const report = reportOf(parseRun(gunzipSync(readFileSync(FILE)).toString('utf8')).events);
  const { causes = [] } = report.result;
  expect(causes).toHaveLength(2);
  const versions = {
    page: reportHtml(report, { script: '', style: '' }),
    markdown: renderReportMarkdown(report).replaceAll('\\', ''),
    terminal: renderTerminal(report),
    junit: renderJunitXml(report),
    chat: chatOf(report),
  };
  for (const [version, text] of Object.entries(versions))
    for (const { title, remedy } of causes) {
      expect(text, version).toContain(title);
      expect(text, version).toContain(remedy);
    }
});

test('a run that passed has no such section', () => {
  const { result, scenarios } = reportOf(goodRun());
  expect(renderBlocksAsText([failureEvidenceSection(result, scenarios)])).toBe('');
});
