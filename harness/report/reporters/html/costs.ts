// Renders the summary table of a report as HTML, with a bar for each outage and a mark at its limit.
import {
  type OutageTableCell,
  type OutageTableColumn,
  outageTableColumns,
  type OutageTableRow,
  type OutageTable,
} from '../sections/blocks.ts';
import { html, type Html } from './markup.ts';

/** A limit that exceeds the longest outage by more than this factor gets no mark, because fitting the mark would shrink all bars. */
const MAX_LIMIT_TO_OUTAGE_RATIO = 2;

export function outageTableHtml(costs: OutageTable): Html {
  const { head, rows } = costs;
  const columns = outageTableColumns(costs);
  const scalesMs = head
    .slice(1)
    .map((_, client) => barScaleMs(rows.flatMap(({ cells }) => cells[client] ?? [])));
  const cells = rows.flatMap((row) => row.cells);
  const hints = [
    ...(cells.some((cell) => cell?.ms) ? ['Bar: the longest outage. Mark: its limit.'] : []),
    ...(cells.some((cell) => cell?.isOpen)
      ? ['“until repair + 8 s”: down for as long as the fault lasted, and back 8 s after the repair began.']
      : []),
  ];
  return html`<table class="costs">
    <caption>
      ${hints.join(' ')}
    </caption>
    <thead>
      <tr>
        <th scope="col" colspan="2">${head[0]}</th>
        ${columns.map(({ title, isFigure }) => html`<th scope="col" class="${isFigure && 'figure'}">${title}</th>`)}
      </tr>
    </thead>
    <tbody>
      ${rows.map((row) => outageRowHtml(row, columns, scalesMs))}
    </tbody>
  </table>`;
}

function barScaleMs(cells: readonly OutageTableCell[]): number {
  const bars = cells.filter(({ ms }) => ms !== undefined);
  const longestMs = Math.max(1000, ...bars.map(({ ms = 0 }) => ms));
  const limits = bars.flatMap(({ limitMs = 0 }) =>
    limitMs <= MAX_LIMIT_TO_OUTAGE_RATIO * longestMs ? limitMs : [],
  );
  return Math.max(longestMs, ...limits);
}

function outageRowHtml(
  row: OutageTableRow,
  columns: readonly OutageTableColumn[],
  scalesMs: readonly number[],
): Html {
  const { answer, label, href, notes = [], cells } = row;
  const values = columns.map(({ title, client, isFigure, textOf }) => {
    const cell = cells[client];
    const text = cell && textOf(cell);
    if (!cell || text === undefined)
      return html`<td class="${isFigure ? 'figure blank' : 'blank'}">${isFigure && '–'}</td>`;
    const isQuiet = cell.ms === 0 ? ' quiet' : '';
    if (!isFigure) return html`<td class="beside${isQuiet}" data-title="${title}">${text}</td>`;
    return html`<td class="figure${isQuiet}" data-title="${title}">
      <div>${outageBarHtml(cell, scalesMs[client] ?? 1)}<span>${text}</span></div>
    </td>`;
  });
  return html`<tr>
      <td class="answer ${answer?.badge}">${answer?.text}</td>
      <th scope="row">${href === undefined ? label : html`<a href="${href}">${label}</a>`}</th>
      ${values}
    </tr>
    ${
      notes.length === 0
        ? undefined
        : html`<tr class="note">
            <td></td>
            <td colspan="${columns.length + 1}">${notes.map((note) => html`<div>${note}</div>`)}</td>
          </tr>`
    }`;
}

function outageBarHtml({ ms, isOpen, limitMs }: OutageTableCell, scaleMs: number): Html {
  const percent = (value: number): string => `${((100 * value) / scaleMs).toFixed(1)}%`;
  const hasMark = ms !== undefined && ms > 0 && limitMs !== undefined && limitMs <= scaleMs;
  const isOver = ms !== undefined && ms > (limitMs ?? Infinity);
  return html`<span class="track" aria-hidden="true">
    ${isOpen ? html`<i class="open"></i>` : undefined}
    ${ms ? html`<i class="${isOver ? 'over' : 'bar'}" style="width:${percent(ms)}"></i>` : undefined}
    ${hasMark ? html`<i class="limit" style="left:${percent(limitMs)}"></i>` : undefined}
  </span>`;
}
