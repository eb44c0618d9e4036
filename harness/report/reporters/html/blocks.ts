// Renders the blocks of a report as HTML.
import { formatRoundedTime } from '../../../util/text.ts';
import {
  type BarSegment,
  type ReportBlock,
  isEmptyBlock,
  type SectionBlock,
  toElementId,
  type ReportText,
} from '../sections/blocks.ts';
import { html, type Html, jsonScriptElement } from './markup.ts';

/** Renders a list of blocks, and leaves out those that have no content. */
export function blocksHtml(blocks: readonly ReportBlock[], depth = 2): Html[] {
  return blocks.flatMap((block) => (isEmptyBlock(block) ? [] : (blockHtml(block, depth) ?? [])));
}

function blockHtml(block: ReportBlock, depth: number): Html | undefined {
  switch (block.kind) {
    case 'paragraph':
      return html`<p>${block.texts.map((text) => html`${textHtml(text)} `)}</p>`;
    case 'list':
      return html`<ul>
        ${block.items.map((texts) => html`<li>${texts.map((text) => html`${textHtml(text)} `)}</li>`)}
      </ul>`;
    case 'code':
      return html`<pre>${block.text}</pre>`;
    case 'log':
      return html`${block.file === undefined ? undefined : html`<p><a href="${block.file}">${block.file}</a></p>`}
        <pre>${block.text}</pre>`;
    case 'facts':
      return html`<dl>
        ${block.facts.map(
          ([label, text, ...more]) =>
            html`<div>
              <dt>${label}</dt>
              <dd><span>${text}</span>${more.map((line) => html`<small>${line}</small>`)}</dd>
            </div>`,
        )}
      </dl>`;
    case 'table':
      return html`<div class="scroll">
        <table class="${block.isExplained ? 'explained' : undefined}">
          <thead>
            <tr>
              ${block.head.map((cell) => html`<th scope="col">${cell}</th>`)}
            </tr>
          </thead>
          <tbody>
            ${block.rows.map(
              (row) =>
                html`<tr>
                  ${row.map((cell) => html`<td>${textHtml(cell)}</td>`)}
                </tr>`,
            )}
          </tbody>
        </table>
      </div>`;
    case 'bars':
      return stackedBarsHtml(block.bars);
    case 'figure':
      if (!block.chart) return undefined;
      return html`<div class="chart">
        ${jsonScriptElement(block.chart)}
        <noscript>The chart needs JavaScript.</noscript>
      </div>`;
    case 'section':
      return sectionHtml(block, depth);
  }
}

function sectionHtml(section: SectionBlock, depth: number): Html | undefined {
  const { title, anchor = title, marks, blocks, isFolded } = section;
  const content = blocksHtml(blocks, depth + 1);
  if (content.length === 0) return undefined;
  const heading = depth === 2 ? html`<h2>${title}</h2>` : html`<h3>${title}</h3>`;
  if (!marks && !isFolded) return html`<section>${heading} ${content}</section>`;
  return html`<details id="${depth === 2 ? toElementId(anchor) : undefined}" ${isFolded ? undefined : 'open'}>
    <summary>${heading} ${marks?.map(textHtml)}</summary>
    ${content}
  </details>`;
}

function textHtml(text: ReportText): Html | string {
  if (typeof text === 'string') return text;
  const { badge, tone, href, note } = text;
  const content = html`${text.text}${note === undefined ? undefined : html`<small>[${note}]</small>`}`;
  if (href !== undefined) return html`<a href="${href}">${content}</a>`;
  return html`<span class="${badge ? `verdict ${badge}` : tone}">${content}</span>`;
}

function stackedBarsHtml(bars: Readonly<Record<string, readonly BarSegment[]>>): Html {
  const total = (parts: readonly BarSegment[]): number => parts.reduce((sum, part) => sum + part.ms, 0);
  const wholeMs = Math.max(1, ...Object.values(bars).map(total));
  return html`${Object.entries(bars).map(([label, parts]) => {
    const names = parts.map((part) => `${part.name} ${formatRoundedTime(part.ms)}`);
    return html`<div class="soft">${label}: ${formatRoundedTime(total(parts))}</div>
      <div class="terms" role="img" aria-label="${label}: ${names.join(', ')}">
        ${parts.map(
          ({ ms: partMs }, index) =>
            html`<span style="flex-basis:${((100 * partMs) / wholeMs).toFixed(2)}%" title="${names[index]}"
              >${names[index]}</span
            >`,
        )}
      </div>`;
  })}`;
}
