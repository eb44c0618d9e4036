// Renders report.html, a self-contained page. Texts and tables are plain HTML, and a script draws the charts.
import type { PageAssets, RunReport } from '../../report.ts';
import { type Block, paragraph, section, table } from '../sections/blocks.ts';
import { sectionsOf } from '../sections/run.ts';
import { blocksHtml } from './blocks.ts';
import { clusterHtml } from './cluster.ts';
import { html, pageHtml } from './markup.ts';

/** @param files the names of the files in the run folder, to which the page may link */
export function reportHtml(
  report: RunReport,
  { script, style }: PageAssets,
  files: readonly string[] = [],
): string {
  const { verdict, headline, about, action, summary, scenarios, run } = sectionsOf(report);
  const body = html`<main>
    <header class="${verdict}">
      <div>
        <h1><strong>${verdict.toUpperCase()}</strong> ${headline}</h1>
        ${blocksHtml([paragraph(...about)])}
        ${action && html`<p class="action"><strong>Do first.</strong> ${action.why}. ${action.what}</p>`}
      </div>
      ${clusterHtml(report.topology)}
    </header>
    ${blocksHtml([...summary, ...scenarios, ...run, filesSection(files)])}
  </main>`;
  return pageHtml(`${verdict.toUpperCase()} · holdfast ${report.result.run.id}`, style, body, script);
}

/** The files that the page links to, if they exist in the run folder. */
const FILES: readonly (readonly [file: string, what: string])[] = [
  ['journal.jsonl', 'all recorded events, one per line; every report is computed from this file'],
  ['result.json', 'the results as JSON, for scripts'],
  ['junit.xml', 'one test case per check, for CI'],
  ['report.md', 'this report as Markdown'],
  ['tolerance.md', 'the impact of each fault, beside what the design promises'],
  ['scenarios.log', 'output printed by the scenarios'],
  ['hosts/', 'logs of every host'],
];

function filesSection(files: readonly string[]): Block {
  return section(
    'Other files of this run',
    table(
      ['file', 'content'],
      FILES.filter(([file]) => files.includes(file.replace('/', ''))).map(([file, what]) => [
        { text: file, href: file },
        what,
      ]),
    ),
  );
}
