// Names with a meaning in Markdown, Mermaid, HTML, a shell or a terminal must appear as they are.
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { goodRun, HOLDER } from '../../../test/fixtures/runs/good-run.ts';
import { reportOf } from '../../../test/fixtures/runs/record-of.ts';
import { pasteableCommand } from '../../hosts/host.ts';
import type { JournalEvent } from '../../record/events.ts';
import { escapeMarkdown, escapeMermaid } from '../../util/escape.ts';
import { escapeHtml } from './html/markup.ts';
import { REPORTERS } from './index.ts';
import { renderTerminal } from './terminal.ts';

const SCENARIO = 'a|b `c` <b>d</b> *e* _f_ $g$ [h](i) \'j\' "k" # ; %%{l}%% \\m';
const HOST = 'x|`<i>y</i>_z_:1;2#3;"end"';
const CLUSTER = '**prod** & <u>co</u>\u001B[31m';
const ARGUMENTS = ['run', SCENARIO, "--reports=it's $HOME/`id`", 'two\nlines\\n', ''];

const NAMES: Readonly<Record<string, string>> = {
  'power-off-vip-holder': SCENARIO,
  seed: CLUSTER,
  'holdfast run power-off-vip-holder': pasteableCommand(['holdfast', ...ARGUMENTS]),
};

const report = reportOf(renamed(goodRun()) as JournalEvent[]);
const files = Object.assign(
  {},
  ...REPORTERS.map((reporter) => reporter.render(report, { script: '', style: '' })),
) as Record<string, string>;

test('every report shows names as text', () => {
  const markdown = files['report.md'] ?? '';
  expect(markdown).toContain(`\nCluster “${escapeMarkdown(CLUSTER)}”, Kubernetes`);
  expect(markdown).toContain(`<summary>${escapeHtml(SCENARIO)}: pass</summary>`);
  expect(markdown).toContain(`power-off on ${escapeMarkdown(HOST)}, which`);
  expect(files['tolerance.md']?.split('\n')[0]).toMatch(
    /topology \\\*\\\*prod\\\*\\\* &amp; &lt;u>co&lt;\/u>$/,
  );
  for (const row of markdown.matchAll(/^\| (?=[−+]).*/gm)) expect(row[0].split(/(?<!\\)\|/)).toHaveLength(4);
  for (const [name, text] of Object.entries(files)) {
    if (name === 'result.json' || name === 'metrics.prom') continue;
    // Code blocks and scripts show text as it is.
    const markup = text.replaceAll(/^(`{3,})text\n[^]*?\n\1$|<script[^]*?<\/script>/gm, '');
    expect(markup, name).not.toMatch(/<b>d<|<i>y|<u>co/);
  }
});

test('diagrams have no special characters in names', () => {
  const diagram = Object.entries(files).find(([name]) => /^diagrams\/a-b/.test(name))?.[1] ?? '';
  expect(diagram).toContain(`  participant h1 as ${escapeMermaid(HOST)}\n`);
  expect(escapeMermaid(HOST)).toMatch(/^(?:[\w ,/]|#\d+;)+$/);
  expect(files['diagrams/topology.mmd']).toContain(`["${escapeMermaid(HOST)}<br/>10`);
});

test('the command to reproduce a run can be pasted from a report', () => {
  const [, , command = ''] =
    /Reproduce this run<\/summary>\n\n(`{3,})text\n(.*)\n\1/.exec(files['report.md'] ?? '') ?? [];
  expect(renderTerminal(report)).toContain(`\n  ${command}\n`);
  const script = `holdfast() { printf '%s\\0' "$@"; }; ${command}`;
  const words = execFileSync('bash', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1);
  expect(words).toEqual([...ARGUMENTS, '--seed', '4711']);
});

test('no name controls the terminal', () => {
  expect(renderTerminal(report)).not.toMatch(/[^\P{Cc}\n]/u);
  expect(renderTerminal(report)).toContain(`PASS ${SCENARIO}`);
});

test.each([
  ['- list', String.raw`\- list`],
  ['1. list', String.raw`1\. list`],
  ['# heading', String.raw`\# heading`],
  ['> quote', String.raw`\> quote`],
  ['+3.48 s, snake_case, 1.5 ms', '+3.48 s, snake_case, 1.5 ms'],
  ['@all saw #12 on a@b', '<span>@</span>all saw <span>#</span>12 on a@b'],
  ['one\n\ntwo\n', 'one; two'],
  ['US$', 'US<span>$</span>'],
])('Markdown: %j', (text, expected) => {
  expect(escapeMarkdown(text)).toBe(expected);
});

/** Replaces whole strings, and the name of a host everywhere, such as in names of probes. */
function renamed(value: unknown): unknown {
  if (typeof value === 'string') return NAMES[value] ?? value.replaceAll(HOLDER, HOST);
  if (Array.isArray(value)) return value.map(renamed);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => [key.replaceAll(HOLDER, HOST), renamed(one)]),
  );
}
