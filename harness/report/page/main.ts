// The script of report.html: draws the charts. Everything else on the page works without it.
import './style.css';
import './costs.css';
import type { Chart } from '../chart.ts';
import { ChartView } from './chart-view.ts';
import { followRun } from './live.ts';

/** Charts are drawn this far ahead, so that they are ready when the reader scrolls to them. */
const AHEAD = '800px';

/** Replaces the data of a chart with the chart. */
function draw(place: Element): void {
  const data = place.querySelector('script')?.textContent;
  if (data !== undefined) new ChartView(place, JSON.parse(data) as Chart).draw();
}

/** Draws charts on demand: a run can have dozens, and a reader looks at a few. */
function drawWhenSeen(places: readonly Element[]): void {
  const observer = new IntersectionObserver(
    (entries) => {
      for (const { isIntersecting, target } of entries) if (isIntersecting) draw(target);
    },
    { rootMargin: AHEAD },
  );
  for (const place of places) observer.observe(place);
  // Prints what is open: all details of a night would be hundreds of pages.
  addEventListener('beforeprint', () => {
    places.filter((place) => !place.closest('details:not([open])')).forEach(draw);
  });
}

/** Opens the collapsed section that a link points to. */
function openTarget(): void {
  const target = document.getElementById(decodeURIComponent(location.hash.slice(1)));
  const details = target?.closest('details') ?? target?.querySelector('details');
  if (!details) return;
  details.open = true;
  // The timeline of a single scenario is at the top of the page.
  (details.querySelector('.chart')
    ? target
    : (document.querySelector('main > .chart') ?? target)
  )?.scrollIntoView();
}

drawWhenSeen([...document.querySelectorAll('.chart')]);
addEventListener('hashchange', openTarget);
openTarget();
const { live } = document.documentElement.dataset;
if (live !== undefined) followRun(live);
document.documentElement.dataset['ready'] = performance.now().toFixed(0);
