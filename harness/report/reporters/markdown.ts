// Renders report.md, which summarises the run for a pull-request comment or a CI job page, and tolerance.md, which holds the tolerance
// matrix.
import { counts } from '../../judge/result.ts';
import { escapeMarkdown, oneLine } from '../../util/escape.ts';
import { count } from '../../util/text.ts';
import type { RunReport } from '../report.ts';
import { escapeHtml } from './html/markup.ts';
import {
  type Block,
  costsAsTable,
  isEmpty,
  paragraph,
  plain,
  type Section,
  type Text,
} from './sections/blocks.ts';
import { toleranceTable } from './sections/faults.ts';
import { sectionsOf } from './sections/run.ts';

/** GitHub limits a comment to 65,536 characters. The margin allows for characters in the report that count as more than one. */
const CHARACTERS_MAX = 60_000;

export function reportMd(report: RunReport): string {
  const { verdict, headline, about, action, summary, scenarios, run } = sectionsOf(report);
  const before = [
    `# ${verdict.toUpperCase()}: ${escapeMarkdown(headline)}\n`,
    blocksMd([paragraph(...about)]),
    ...(action ? [`**Do first:** ${escapeMarkdown(`${action.why}. ${action.what}`)}\n`] : []),
    blocksMd(summary),
  ].join('\n');
  const after = blocksMd(run);
  const kept = fitting(scenarios, CHARACTERS_MAX - before.length - after.length);
  const left = scenarios.length - kept.length;
  const omitted = `*Details of ${count(left, 'scenario')} omitted to fit a comment: see report.html in the same folder.*\n`;
  return [before, ...kept, ...(left === 0 ? [] : [omitted]), after].join('\n');
}

export function toleranceMd({ result: { run }, scenarios }: RunReport): string {
  return `# Fault tolerance of topology ${escapeMarkdown(run.topology)}

${blocksMd([toleranceTable(scenarios.filter(({ result }) => counts(result)))])}
${LEGEND}
Run ${run.id}, Kubernetes ${run.profile}, seed ${run.seed}.
`;
}

const LEGEND = `Each cell shows the longest outage and, in brackets, the expected outage.

- **none**: no outage.
- **until healed**: an outage for as long as the fault lasts.
- **after healing**: counted from the start of the repair at the earliest, even if the outage began before.
- **not judged**: no limit applied; the report says why.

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
function fitting(sections: readonly Section[], characters: number): string[] {
  let left = characters;
  const texts = new Map<Section, string>();
  const hasFailed = ({ marks = [] }: Section): boolean => marks.some(({ badge }) => badge === 'fail');
  for (const section of sections.toSorted(
    (one, other) => Number(hasFailed(other)) - Number(hasFailed(one)),
  )) {
    const text = sectionMd(section, 2);
    if (text.length >= left) continue;
    left -= text.length + 1;
    texts.set(section, text);
  }
  return sections.flatMap((section) => texts.get(section) ?? []);
}

/** Renders blocks as Markdown, and leaves out those that have no content. */
function blocksMd(blocks: readonly Block[], depth = 2): string {
  return blocks
    .map((block) => (isEmpty(block) ? '' : blockMd(block, depth)))
    .filter((text) => text !== '')
    .join('\n');
}

function blockMd(block: Block, depth: number): string {
  switch (block.kind) {
    case 'paragraph':
      return `${block.texts.map(textMd).join(' ')}\n`;
    case 'list':
      return block.items.map((texts) => `- ${texts.map(textMd).join(' ')}\n`).join('');
    case 'code':
      return fenced(block.text, 'text');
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
      return tableMd(block.head, block.rows);
    case 'figure':
      return folded(block.title, fenced(block.diagram.trimEnd(), 'mermaid'));
    case 'section':
      return sectionMd(block, depth);
    case 'costs':
      return blockMd(costsAsTable(block), depth);
    case 'bars':
    case 'log':
      return '';
  }
}

function sectionMd({ title, marks = [], blocks, isFolded }: Section, depth: number): string {
  const content = blocksMd(blocks, depth + 1);
  if (content === '') return '';
  const heading = [title, marks.map(plain).filter(Boolean).join(', ')].filter(Boolean).join(': ');
  return isFolded
    ? folded(heading, content)
    : `${'#'.repeat(depth)} ${escapeMarkdown(heading)}\n\n${content}`;
}

function tableMd(head: readonly string[], rows: readonly (readonly Text[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |\n`;
  return [
    line(head.map(escapeMarkdown)),
    line(head.map(() => '---')),
    ...rows.map((cells) => line(cells.map(textMd))),
  ].join('');
}

function textMd(text: Text): string {
  if (typeof text === 'string') return escapeMarkdown(text);
  const escaped = plain({
    text: escapeMarkdown(text.text),
    note: text.note === undefined ? undefined : escapeMarkdown(text.note),
  });
  return text.badge ? `**${escaped}**` : escaped;
}

function fenced(text: string, language: string): string {
  // The fence must be longer than any run of backticks inside the text.
  const longest = Math.max(0, ...[...text.matchAll(/`+/g)].map(([ticks]) => ticks.length));
  const fence = '`'.repeat(Math.max(3, longest + 1));
  return `${fence}${language}\n${text}\n${fence}\n`;
}

/** Wraps content in a collapsed <details> element. The summary is escaped as HTML, because Markdown is not rendered there. */
function folded(summary: string, content: string): string {
  return `<details><summary>${escapeHtml(oneLine(summary))}</summary>\n\n${content}\n</details>\n`;
}
