import { describe, expect, test } from 'vitest';
import { BAD_RUNS, changed } from '../../../../fixtures/runs/bad-runs.ts';
import { goodRun, HOLDER, SUCCESSOR } from '../../../../fixtures/runs/good-run.ts';
import { reportOf } from '../../../../fixtures/runs/record-of.ts';
import type { JournalEvent } from '../../../record/events.ts';
import { reportHtml } from './page.ts';

function pageOf(events: readonly JournalEvent[], script = ''): string {
  return reportHtml(reportOf(events), { script, style: '' });
}

/** The visible text, with whitespace collapsed. */
function textOf(html: string): string {
  return html
    .replaceAll(/<(script|style)[\s\S]*?<\/\1>/g, '')
    .replaceAll(/<[^>]*>/g, ' ')
    .replaceAll(/\s+/g, ' ');
}

describe('report.html', () => {
  const html = pageOf(goodRun());
  const first = textOf(html.slice(0, html.indexOf('<details id="power-off-vip-holder"')));

  test('shows what the cluster survives, then fault, impact, takeover and verdict on the first screen', () => {
    expect(first).toContain(
      'PASS power-off-vip-holder; not judged: scheduling, other nodes Cluster seed, Kubernetes v1.20.2, 2026-01-31 06:27 UTC.',
    );
    expect(first).toMatch(
      /allowed\. Survives the loss of a control-plane node no API for 3\.4–3\.6 s \(promised: 4\.1 s\) Known weakness, not tried .* Not judged .* Fault /,
    );
    expect(first).toContain(`Fault power-off on ${HOLDER}, which held the VIP`);
    expect(first).toMatch(/Impact on API clients api-vip-new: down for 3\.4–3\.6 s/);
    expect(first).toContain(`${SUCCESSOR}, 3.5 s after the fault (limit 3.9 s)`);
    expect(first).toMatch(/Verdict Pass: all \d+ checks passed/);
    expect(first).toMatch(/Findings Design weakness: /);
    expect(first).toContain('"reused" keeps one open'.replaceAll('"', '&quot;'));
  });

  test('loads nothing from a network', () => {
    expect(html).not.toMatch(/(src|href)="?(https?:)?\/\//);
    expect(html).toContain("default-src 'none'");
  });

  test('contains the data of the chart', () => {
    const data = /<div class="chart"><script type="application\/json">(.*?)<\/script>/s.exec(html)?.[1];
    expect(JSON.parse(data ?? '')).toMatchObject({ name: 'power-off-vip-holder' });
  });

  test('shows why a run failed', () => {
    const bad = BAD_RUNS.find(({ wrong }) => wrong === 'the API never came back');
    const text = textOf(pageOf(bad?.events() ?? []));
    expect(text).toContain('FAIL power-off-vip-holder');
    expect(text).toMatch(/Verdict Fail: \d+ of \d+ checks failed /);
  });

  test('shows that a run ended early', () => {
    const text = textOf(pageOf(goodRun().slice(0, 8)));
    expect(text).toContain('The run ended early');
  });

  test('escapes program output', () => {
    const error = '</script><script>alert(1)</script><img src=x onerror=alert(2)>';
    const escaped = pageOf(
      changed('scenario.finished', (event) => ({ ...event, error })),
      'var text = "</script>";',
    );
    expect(escaped).not.toContain('<script>alert');
    expect(escaped).not.toContain('<img');
    expect(escaped).toContain('<\\/script>');
  });
});
