// Renders report.md, which summarises the run for a pull-request comment or a CI job page, and tolerance.md, which holds the tolerance
// matrix.
import { countsTowardsVerdict } from '../../judge/result/result.ts';
import { escapeMarkdown, toSingleLine } from '../../util/escape.ts';
import { pluralize } from '../../util/text.ts';
import { releaseOf, type RunReport } from '../report.ts';
import { escapeHtml } from './html/markup.ts';
import type { Advice, Overview, OverviewRow } from './overview/overview.ts';
import { answerLines, DO_FIRST, rowName, rowResultText } from './overview/text.ts';
import {
  type ReportBlock,
  isEmptyBlock,
  tableBlock,
  toPlainText,
  type SectionBlock,
  type ReportText,
} from './sections/blocks.ts';
import { getReportSections } from './sections/run.ts';
import { toleranceTable } from './tolerance.ts';

/** GitHub limits a comment to 65,536 characters. The margin allows for characters in the report that count as more than one. */
const MAX_COMMENT_CHARACTERS = 60_000;

export function renderReportMarkdown(report: RunReport): string {
  const { overview, summary, scenarios, run } = getReportSections(report);
  const before = [overviewToMarkdown(overview), blocksToMarkdown(summary)].join('\n');
  const after = blocksToMarkdown(run);
  const kept = renderSectionsThatFit(scenarios, MAX_COMMENT_CHARACTERS - before.length - after.length);
  const left = scenarios.length - kept.length;
  const omitted = `*Details of ${pluralize(left, 'scenario')} omitted to fit a comment: see report.html in the same folder.*\n`;
  return [before, ...kept, ...(left === 0 ? [] : [omitted]), after].join('\n');
}

function overviewToMarkdown({
  status,
  headline,
  about,
  answers,
  action,
  rowsAre,
  groups,
  folded,
}: Overview): string {
  const table = (rows: readonly OverviewRow[]): string =>
    blocksToMarkdown([
      tableBlock(
        ['Result', rowsAre, 'Cost', 'Allowed', 'Note'],
        rows.map((row) => [
          rowResultText(row),
          rowName(row),
          row.figure,
          row.limit?.text ?? '',
          row.notes.join('. '),
        ]),
      ),
    ]);
  return [
    `# ${status.toUpperCase()}: ${escapeMarkdown(headline)}\n`,
    `${escapeMarkdown(about)}\n`,
    answers.map((one) => `- **${one.question}:** ${escapeMarkdown(answerLines(one).join(' '))}\n`).join(''),
    adviceToMarkdown(action, `${DO_FIRST}: `),
    ...groups.flatMap(({ heading, causes, rows }) => [
      heading === undefined ? '' : `**${escapeMarkdown(heading)}:**\n`,
      ...causes.map((cause) => adviceToMarkdown(cause)),
      table(rows),
    ]),
    folded.rows.length === 0 ? '' : collapsedDetails(folded.title, table(folded.rows)),
  ]
    .filter((text) => text !== '')
    .join('\n');
}

function adviceToMarkdown({ why, what, places = [] }: Advice, prefix = ''): string {
  const quoted = places.flatMap(({ name, line }) => (line === undefined ? name : [name, `  ${line}`]));
  const advice = `${`**${prefix}${escapeMarkdown(why)}.** ${escapeMarkdown(what)}`.trim()}\n`;
  return quoted.length === 0 ? advice : `${advice}\n${fencedCodeBlock(quoted.join('\n'), 'text')}`;
}

export function renderToleranceMarkdown({ result: { run }, scenarios, topology }: RunReport): string {
  return `# Fault tolerance of topology ${escapeMarkdown(run.topology)}

${blocksToMarkdown([toleranceTable(scenarios.filter(({ result }) => countsTowardsVerdict(result)))])}
${TOLERANCE_TABLE_LEGEND}
Run ${run.id}, Kubernetes ${releaseOf(topology) ?? 'unknown'}, seed ${run.seed}.
`;
}

const TOLERANCE_TABLE_LEGEND = `Each cell shows the worst outage and, in brackets, what was allowed.

- **none**: no outage.
- **until repair**: an outage for as long as the fault lasted, plus the time that follows.
- **after repair**: an outage that began after the repair had begun.

Columns:

- **cluster**: whether it was restored.
- **takeover**: time from the fault until another host held the VIP and, in brackets, the limit.
- **API**: new connections through the VIP.
- **API read**: reads that need an etcd quorum.
- **VIP**: time in which no host, or more than one, held the VIP.
- **scheduling**: time in which no new pod started; without such a measurement, time without a leader of scheduler or controller-manager.
- **service**: the node with the longest outage.
- **DNS**: the client with the longest outage, also one that keeps its port and so its DNS pod.
`;

/**
 * Renders as many sections as fit into the given number of characters, in their original order. Sections of failed scenarios have priority.
 */
function renderSectionsThatFit(sections: readonly SectionBlock[], characters: number): string[] {
  let left = characters;
  const texts = new Map<SectionBlock, string>();
  const hasFailed = ({ marks = [] }: SectionBlock): boolean => marks.some(({ badge }) => badge === 'fail');
  for (const section of sections.toSorted(
    (one, other) => Number(hasFailed(other)) - Number(hasFailed(one)),
  )) {
    const text = sectionToMarkdown(section, 2);
    if (text.length >= left) continue;
    left -= text.length + 1;
    texts.set(section, text);
  }
  return sections.flatMap((section) => texts.get(section) ?? []);
}

/** Renders blocks as Markdown, and leaves out those that have no content. */
function blocksToMarkdown(blocks: readonly ReportBlock[], depth = 2): string {
  return blocks
    .map((block) => (isEmptyBlock(block) ? '' : blockToMarkdown(block, depth)))
    .filter((text) => text !== '')
    .join('\n');
}

function blockToMarkdown(block: ReportBlock, depth: number): string {
  switch (block.kind) {
    case 'paragraph':
      return `${block.texts.map(textToMarkdown).join(' ')}\n`;
    case 'list':
      return block.items.map((texts) => `- ${texts.map(textToMarkdown).join(' ')}\n`).join('');
    case 'code':
      return fencedCodeBlock(block.text, 'text');
    case 'facts':
      return block.facts
        .map(([label, text, ...more]) =>
          [
            `- **${escapeMarkdown(label)}:** ${escapeMarkdown(text)}\n`,
            ...more.map((line) => `  - ${escapeMarkdown(line)}\n`),
          ].join(''),
        )
        .join('');
    case 'table':
      return tableToMarkdown(block.head, block.rows);
    case 'figure':
      return collapsedDetails(block.title, fencedCodeBlock(block.diagram.trimEnd(), 'mermaid'));
    case 'section':
      return sectionToMarkdown(block, depth);
    case 'bars':
    case 'log':
      return '';
  }
}

function sectionToMarkdown({ title, marks = [], blocks, isFolded }: SectionBlock, depth: number): string {
  const content = blocksToMarkdown(blocks, depth + 1);
  if (content === '') return '';
  const heading = [title, marks.map(toPlainText).filter(Boolean).join(', ')].filter(Boolean).join(': ');
  return isFolded
    ? collapsedDetails(heading, content)
    : `${'#'.repeat(depth)} ${escapeMarkdown(heading)}\n\n${content}`;
}

function tableToMarkdown(head: readonly string[], rows: readonly (readonly ReportText[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |\n`;
  return [
    line(head.map(escapeMarkdown)),
    line(head.map(() => '---')),
    ...rows.map((cells) => line(cells.map(textToMarkdown))),
  ].join('');
}

function textToMarkdown(text: ReportText): string {
  if (typeof text === 'string') return escapeMarkdown(text);
  const escaped = toPlainText({
    text: escapeMarkdown(text.text),
    note: text.note === undefined ? undefined : escapeMarkdown(text.note),
  });
  return text.badge ? `**${escaped}**` : escaped;
}

function fencedCodeBlock(text: string, language: string): string {
  // The fence must be longer than any run of backticks inside the text.
  const longest = Math.max(0, ...[...text.matchAll(/`+/g)].map(([ticks]) => ticks.length));
  const fence = '`'.repeat(Math.max(3, longest + 1));
  return `${fence}${language}\n${text}\n${fence}\n`;
}

/** Wraps content in a collapsed <details> element. The summary is escaped as HTML, because Markdown is not rendered there. */
function collapsedDetails(summary: string, content: string): string {
  return `<details><summary>${escapeHtml(toSingleLine(summary))}</summary>\n\n${content}\n</details>\n`;
}
