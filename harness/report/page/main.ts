// The script of report.html, which draws the charts. Everything else on the page works without JavaScript.
import './style.css';
import './overview.css';
import './trend.css';
import type { Chart } from '../chart.ts';
import { ChartView } from './chart-view.ts';
import { subscribeToLiveUpdates } from './live.ts';

/** A chart is drawn when it comes this close to the viewport, so that it is ready when the reader scrolls to it. */
const PRERENDER_MARGIN = '800px';

/** Replaces the embedded JSON data of a chart with the drawn chart. */
function drawChart(place: Element): void {
  const data = place.querySelector('script')?.textContent;
  if (data !== undefined) new ChartView(place, JSON.parse(data) as Chart).draw();
}

/** Draws charts on demand: a run can have dozens, and a reader looks at a few. */
function drawChartsWhenVisible(places: readonly Element[]): void {
  const observer = new IntersectionObserver(
    (entries) => {
      for (const { isIntersecting, target } of entries) if (isIntersecting) drawChart(target);
    },
    { rootMargin: PRERENDER_MARGIN },
  );
  for (const place of places) observer.observe(place);
  // Before printing, draw only the charts in open sections. All sections of a long run would fill hundreds of pages.
  addEventListener('beforeprint', () => {
    places.filter((place) => !place.closest('details:not([open])')).forEach(drawChart);
  });
}

/** Opens the collapsed section that a link points to. */
function openLinkedSection(): void {
  const target = document.getElementById(decodeURIComponent(location.hash.slice(1)));
  const details = target?.closest('details') ?? target?.querySelector('details');
  if (!details) return;
  details.open = true;
  details.scrollIntoView();
}

drawChartsWhenVisible([...document.querySelectorAll('.chart')]);
addEventListener('hashchange', openLinkedSection);
openLinkedSection();
const { live } = document.documentElement.dataset;
if (live !== undefined) subscribeToLiveUpdates(live);
document.documentElement.dataset['ready'] = performance.now().toFixed(0);
