import { describe, expect, test } from 'vitest';
import { BAD_RUNS, changed } from '../../../../test/fixtures/runs/bad-runs.ts';
import { goodRun, HOLDER, SUCCESSOR } from '../../../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../../../test/fixtures/runs/record-of.ts';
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

  test('opens with a sentence, the four answers, a picture and the rows', () => {
    expect(first).toMatch(
      /PASS Losing the active node takes the API down for 3\.4 s, .* Cluster “seed”, .* What it survives This failure .* What that cost No pod could start for 12 s .* Since the last run .* Do first etcd with 2 members .* What happened: .* down for 3\.4 s .* Recovers Active node: power off API down for 3\.4 s the design allows 4\.1 s /,
    );
    expect(textOf(html)).toMatch(/VIP 10\.10\.102\.21 · keepalived control plane .* workers /);
    expect(html.match(/class="chart"/g)).toHaveLength(1);
  });

  test('has the fault and the takeover in the section of the scenario', () => {
    expect(textOf(html)).toContain(`Fault power-off on ${HOLDER}, which held the VIP`);
    expect(textOf(html)).toContain(`${SUCCESSOR}, 3.5 s after the fault (the design allows 3.9 s)`);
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
    expect(text).toContain(
      'FAIL Losing the active node takes the API down, and even the repair does not end that.',
    );
    expect(text).toMatch(
      /Fails Active node: power off API down, with no recovery .* Checks not passed .* Passed checks \(\d+\)/,
    );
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
