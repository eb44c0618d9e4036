// Renders the first screen of report.html. It needs no JavaScript.
import type { RowResult } from '../../../judge/account/trials.ts';
import { axisTickTimes } from '../../page/view.ts';
import {
  type Advice,
  type Answer,
  type JobStatus,
  type Overview,
  type OverviewRow,
  RESULT_WORDS,
  type RowGroup,
  TONE_BY_RESULT,
  TONE_BY_STATUS,
} from '../overview/overview.ts';
import { DO_FIRST } from '../overview/text.ts';
import { plainTime } from '../overview/words.ts';
import { html, type Html } from './markup.ts';
import { percentOf, pictureHtml } from './picture.ts';

/** Each result has its own shape, so that it can be told without colour. */
const RESULT_SYMBOLS: Readonly<Record<RowResult, string>> = {
  fails: '✕',
  unclear: '?',
  weak: '!',
  recovers: '↻',
  survives: '✓',
};

/** A limit beyond this multiple of the longest outage gets no mark, because fitting the mark would shrink all bars. */
const MAX_LIMIT_TO_OUTAGE_RATIO = 4;
/** Outages with an end fill at most this share of the scale, so that those without an end are always longer. */
const SHARE_OF_ENDED_OUTAGES = 0.85;
const MAX_SCALE_INTERVALS = 2.9;

export function bannerHtml(status: JobStatus, headline: string, about: string): Html {
  return html`<header class="banner ${TONE_BY_STATUS[status]}">
    <h1><strong>${status.toUpperCase()}</strong> <span>${headline}</span></h1>
    <p>${about}</p>
  </header>`;
}

export function overviewHtml(overview: Overview): Html {
  const { status, headline, about, answers, action, picture, groups, folded } = overview;
  const scaleMs = commonScaleMs(
    groups.flatMap(({ rows }) => rows),
    folded.rows,
  );
  return html`${bannerHtml(status, headline, about)}
    <div class="answers">${answers.map(answerHtml)}</div>
    <div class="focus ${action.what === '' ? 'idle' : ''}">
      <section class="card action">
        <h2 class="eyebrow">${DO_FIRST}</h2>
        ${adviceHtml(action)}
      </section>
      ${picture && pictureHtml(picture)}
    </div>
    ${tableHtml(overview, groups, scaleMs)}
    ${
      folded.rows.length === 0
        ? undefined
        : html`<details class="passes">
            <summary>${folded.title}</summary>
            ${tableHtml(overview, [{ causes: [], rows: folded.rows }], scaleMs)}
          </details>`
    }`;
}

function answerHtml({ question, lead, lines, tone }: Answer): Html {
  return html`<section class="card">
    <h2 class="eyebrow">${question}</h2>
    <p class="lead ${tone}">${lead}</p>
    ${lines.map((line) => html`<p>${line}</p>`)}
  </section>`;
}

function adviceHtml({ why, what, places = [] }: Advice): Html {
  return html`<p class="why">${why}.</p>
    <p>${what}</p>
    ${places.map(
      ({ name, line }) =>
        html`<div class="place">
          <span>${line ? `As it is now, in ${name}` : name}</span>${line && html`<code>${line}</code>`}
        </div>`,
    )}`;
}

function commonScaleMs(rows: readonly OverviewRow[], folded: readonly OverviewRow[]): number {
  const lengths = [...rows, ...folded].flatMap(({ bar, limit }) => {
    if (!bar) return [];
    return Number.isFinite(bar.ms) ? bar.ms : (limit?.ms ?? []);
  });
  const longestMs = Math.max(1000, ...lengths);
  const limits = rows.flatMap(({ bar, limit: { ms = Infinity } = {} }) =>
    bar && ms <= MAX_LIMIT_TO_OUTAGE_RATIO * longestMs ? ms : [],
  );
  return Math.max(longestMs, ...limits) / SHARE_OF_ENDED_OUTAGES;
}

function tableHtml({ rowsAre }: Overview, groups: readonly RowGroup[], scaleMs: number): Html | undefined {
  if (groups.length === 0) return undefined;
  return html`<table class="rows">
    <thead>
      <tr>
        <th scope="col">Result</th>
        <th scope="col">${rowsAre}</th>
        <th scope="col">Cost</th>
        <th scope="col"><span class="unseen">Length on a common scale</span>${scaleHtml(groups, scaleMs)}</th>
        <th scope="col">Allowed</th>
      </tr>
    </thead>
    ${groups.map(
      ({ heading, causes, rows }) =>
        html`<tbody>
          ${
            heading &&
            html`<tr class="group">
              <td colspan="5"><p class="why">${heading}</p></td>
            </tr>`
          }
          ${causes.map(
            (cause) =>
              html`<tr class="group">
                <td colspan="5">${adviceHtml(cause)}</td>
              </tr>`,
          )}
          ${rows.map((row) => rowHtml(row, scaleMs))}
        </tbody>`,
    )}
  </table>`;
}

function scaleHtml(groups: readonly RowGroup[], scaleMs: number): Html | undefined {
  const hasLength = ({ bar, limit }: OverviewRow): boolean =>
    bar !== undefined && (Number.isFinite(bar.ms) || limit?.ms !== undefined);
  if (!groups.some(({ rows }) => rows.some(hasLength))) return undefined;
  const ticks = axisTickTimes({ fromMs: 0, toMs: scaleMs * SHARE_OF_ENDED_OUTAGES }, MAX_SCALE_INTERVALS);
  return html`<div class="ticks" aria-hidden="true">
    ${ticks.map((ms) => html`<span style="left:${percentOf(ms, scaleMs)}">${plainTime(ms)}</span>`)}
  </div>`;
}

function rowHtml(row: OverviewRow, scaleMs: number): Html {
  const { result, label, remark, href, figure, limit, notes, isWorse } = row;
  const tone = result ? TONE_BY_RESULT[result] : 'plain';
  const worse = isWorse
    ? html` <b class="worse">▲ ${result === 'fails' ? 'newly failing' : 'worse'}</b>`
    : undefined;
  const remarks = notes.length === 0 ? undefined : html`<small>${notes.join('. ')}.</small>`;
  const start = html`<td class="result">
      ${result && html`<i aria-hidden="true">${RESULT_SYMBOLS[result]}</i>${RESULT_WORDS[result]}`}
    </td>
    <th scope="row">
      ${href === undefined ? label : html`<a href="${href}">${label}</a>`}${worse}${remark && html`<small class="soft">${remark}</small>`}
    </th>`;
  if (figure === '')
    return html`<tr class="${tone}">
      ${start}
      <td colspan="3">${remarks}</td>
    </tr>`;
  return html`<tr class="${tone}">
      ${start}
      <td class="figure">${figure}</td>
      <td class="scale ${isWorse ? 'worse' : ''}">${barHtml(row, scaleMs)}</td>
      <td class="limit">${limit?.text}</td>
    </tr>
    ${
      remarks &&
      html`<tr class="note">
        <td colspan="2"></td>
        <td colspan="3">${remarks}</td>
      </tr>`
    }`;
}

function barHtml(
  { bar, limit: { ms: limitMs = Infinity } = { text: '' } }: OverviewRow,
  scaleMs: number,
): Html | undefined {
  if (!bar) return undefined;
  const kinds = [bar.isPartial ? 'partial' : 'down', Number.isFinite(bar.ms) ? '' : 'endless'].join(' ');
  return html`<div aria-hidden="true">
    <i class="${kinds}" style="width:${percentOf(bar.ms, scaleMs)}"></i>
    ${limitMs <= scaleMs ? html`<b style="left:${percentOf(limitMs, scaleMs)}"></b>` : undefined}
  </div>`;
}
