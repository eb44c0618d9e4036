// Renders report.html, a self-contained page. Texts and tables are plain HTML, and a script draws the charts.
import type { PageAssets, RunReport } from '../../report.ts';
import { type ReportBlock, foldedSection, tableBlock } from '../sections/blocks.ts';
import { getReportSections } from '../sections/run.ts';
import { blocksHtml } from './blocks.ts';
import { clusterDiagramHtml } from './cluster.ts';
import { html, type Html, pageHtml } from './markup.ts';
import { overviewHtml } from './overview.ts';

/** @param files the names of the files in the run folder, to which the page may link */
export function reportHtml(
  report: RunReport,
  { script, style }: PageAssets,
  files: readonly string[] = [],
): string {
  const { overview, summary, scenarios, run } = getReportSections(report);
  const isFolded = (block: ReportBlock): boolean => block.kind === 'section' && block.isFolded === true;
  const body = html`<main>
    ${overviewHtml(overview)}
    <div class="remarks">${blocksHtml(summary.filter((block) => !isFolded(block)))}</div>
    ${foldedGroupHtml('Evidence', blocksHtml(summary.filter(isFolded)))}
    ${foldedGroupHtml('Scenarios, with their timelines', blocksHtml(scenarios))}
    ${foldedGroupHtml('About this run', [
      html`<details>
        <summary><h2>The cluster</h2></summary>
        ${clusterDiagramHtml(report.topology)}
      </details>`,
      ...blocksHtml([...run, otherFilesSection(files)]),
    ])}
  </main>`;
  return pageHtml(`${overview.status.toUpperCase()} · ${overview.headline}`, style, body, script);
}

function foldedGroupHtml(title: string, sections: readonly Html[]): Html | undefined {
  return sections.length === 0
    ? undefined
    : html`<section class="folds" aria-label="${title}">
        <p class="eyebrow">${title}</p>
        ${sections}
      </section>`;
}

/** The files that the page links to, if they exist in the run folder. */
const RUN_FILE_DESCRIPTIONS: readonly (readonly [file: string, what: string])[] = [
  ['journal.jsonl', 'all recorded events, one per line; every report is computed from this file'],
  ['result.json', 'the results as JSON, for scripts'],
  ['junit.xml', 'one test case per check, for CI'],
  ['report.md', 'this report as Markdown'],
  ['tolerance.md', 'the impact of each fault, beside what the design promises'],
  ['drill.md', 'the record of each drill, for an auditor'],
  ['scenarios.log', 'output printed by the scenarios'],
  ['../index.html', 'all runs, and their trend'],
];

function otherFilesSection(files: readonly string[]): ReportBlock {
  return foldedSection(
    'Other files of this run',
    tableBlock(
      ['file', 'content'],
      [
        ...RUN_FILE_DESCRIPTIONS.filter(([file]) => files.includes(file)),
        ...files.filter((file) => /^hosts\/.*\.log$/.test(file)).map((file) => [file, 'log'] as const),
      ].map(([file, what]) => [{ text: file, href: file }, what]),
    ),
  );
}
