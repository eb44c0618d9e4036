// Renders report.html, a self-contained page. Texts and tables are plain HTML, and a script draws the charts.
import type { PageAssets, RunReport } from '../../report.ts';
import { type ReportBlock, paragraphBlock, sectionBlock, tableBlock } from '../sections/blocks.ts';
import { getReportSections } from '../sections/run.ts';
import { blocksHtml } from './blocks.ts';
import { clusterDiagramHtml } from './cluster.ts';
import { html, pageHtml } from './markup.ts';

/** @param files the names of the files in the run folder, to which the page may link */
export function reportHtml(
  report: RunReport,
  { script, style }: PageAssets,
  files: readonly string[] = [],
): string {
  const { verdict, headline, about, action, summary, scenarios, run } = getReportSections(report);
  const body = html`<main>
    <header class="${verdict}">
      <div>
        <h1><strong>${verdict.toUpperCase()}</strong> ${headline}</h1>
        ${blocksHtml([paragraphBlock(...about)])}
        ${action && html`<p class="action"><strong>Do first.</strong> ${action.why}. ${action.what}</p>`}
      </div>
      ${clusterDiagramHtml(report.topology)}
    </header>
    ${blocksHtml([...summary, ...scenarios, ...run, otherFilesSection(files)])}
  </main>`;
  return pageHtml(`${verdict.toUpperCase()} · holdfast ${report.result.run.id}`, style, body, script);
}

/** The files that the page links to, if they exist in the run folder. */
const RUN_FILE_DESCRIPTIONS: readonly (readonly [file: string, what: string])[] = [
  ['journal.jsonl', 'all recorded events, one per line; every report is computed from this file'],
  ['result.json', 'the results as JSON, for scripts'],
  ['junit.xml', 'one test case per check, for CI'],
  ['report.md', 'this report as Markdown'],
  ['tolerance.md', 'the impact of each fault, beside what the design promises'],
  ['scenarios.log', 'output printed by the scenarios'],
  ['hosts/', 'logs of every host'],
];

function otherFilesSection(files: readonly string[]): ReportBlock {
  return sectionBlock(
    'Other files of this run',
    tableBlock(
      ['file', 'content'],
      RUN_FILE_DESCRIPTIONS.filter(([file]) => files.includes(file.replace('/', ''))).map(([file, what]) => [
        { text: file, href: file },
        what,
      ]),
    ),
  );
}
