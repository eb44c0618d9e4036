// Renders the picture of the worst failure. It is plain HTML, so that its labels keep their size on any screen and on paper.
import { axisTickTimes } from '../../page/view.ts';
import type { Picture, PictureSpan } from '../overview/overview.ts';
import { plainTime } from '../overview/words.ts';
import { html, type Html } from './markup.ts';

const MAX_TICKS = 7;
/** The width of a label's character on a laptop, as a share of the time axis. */
const CHARACTER_SHARE = 0.0145;

export function percentOf(part: number, whole: number): string {
  return `${(100 * Math.min(1, Math.max(0, part / whole))).toFixed(2)}%`;
}

export function pictureHtml(picture: Picture): Html {
  const { caption, title, href, fromMs, toMs, lanes, marks } = picture;
  const left = (atMs: number): string => `left:${percentOf(atMs - fromMs, toMs - fromMs)}`;
  const ticks = axisTickTimes(picture, MAX_TICKS).filter(
    (atMs) => atMs >= 0 && atMs < toMs - (toMs - fromMs) / 25,
  );
  const isLate = (atMs: number): boolean => atMs - fromMs > (toMs - fromMs) / 2;
  return html`<figure class="card picture">
    <figcaption class="eyebrow">${caption}: <a href="${href}">${title}</a></figcaption>
    <div class="lanes">
      ${lanes.map(
        ({ name, spans }) =>
          html`<span>${name}</span>
            <div>${spans.map((span) => spanHtml(span, picture))}</div>`,
      )}
      <span></span>
      <div class="axis" aria-hidden="true">
        ${ticks.map((atMs) => html`<span style="${left(atMs)}">${plainTime(atMs)}</span>`)}
      </div>
      <div class="marks">
        ${marks.map(
          ({ atMs, kind, label }) =>
            html`<span
              class="${kind} ${kind === 'limit' && isLate(atMs) ? 'before' : ''}"
              style="${left(atMs)}"
              ><b>${label}</b></span
            >`,
        )}
      </div>
    </div>
  </figure>`;
}

/** A label that does not fit into an outage or a fault stands behind it. Other spans then go without. */
function spanHtml({ fromMs, toMs, kind, label = '' }: PictureSpan, picture: Picture): Html {
  const wholeMs = picture.toMs - picture.fromMs;
  const needed = label.length * CHARACTER_SHARE;
  const isBeside =
    (toMs - fromMs) / wholeMs < needed &&
    (picture.toMs - toMs) / wholeMs > needed &&
    (kind === 'fault' || /down|failed/.test(label));
  return html`<span
    class="${kind} ${isBeside ? 'beside' : ''}"
    style="left:${percentOf(fromMs - picture.fromMs, wholeMs)};width:${percentOf(toMs - fromMs, wholeMs)}"
    title="${label}"
    >${label !== '' && (isBeside || (toMs - fromMs) / wholeMs > Math.min(needed, 0.12)) ? html`<b>${label}</b>` : undefined}</span
  >`;
}
