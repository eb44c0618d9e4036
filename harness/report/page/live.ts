// Updates the report page while the run is in progress: it shows progress lines and the chart of the current scenario, and reloads for each
// new report.
import type { Chart } from '../chart.ts';
import { ChartView } from './chart-view.ts';

const MAX_PROGRESS_LINES = 40;

/**
 * Subscribes the page to live updates.
 * @param url the source of the server-sent events `line`, `chart` and `report`
 */
export function subscribeToLiveUpdates(url: string): void {
  const title = document.createElement('h2');
  const lines = document.createElement('pre');
  const place = document.createElement('div');
  title.textContent = 'Running now';
  lines.setAttribute('aria-live', 'polite');
  document.querySelector('main > header')?.after(title, lines, place);
  // Hide the verdict of the scenarios so far, because readers would take it for the verdict of the whole run.
  const header = document.querySelector('main > header');
  const [verdict, headline] = header?.querySelectorAll('h1 > *') ?? [];
  header?.setAttribute('class', 'banner plain');
  verdict?.replaceChildren('RUNNING');
  headline?.replaceChildren('These are the results so far.');
  document.querySelector('.action')?.remove();
  let view: ChartView | undefined;

  const source = new EventSource(url);
  source.addEventListener('line', ({ data }: MessageEvent<string>) => {
    const shown = [...lines.textContent.split('\n').filter(Boolean), data];
    lines.textContent = shown.slice(-MAX_PROGRESS_LINES).join('\n');
  });
  source.addEventListener('chart', ({ data }: MessageEvent<string>) => {
    const chart = JSON.parse(data) as Chart;
    title.textContent = `Running now: ${chart.name}`;
    if (view?.name === chart.name) view.update(chart);
    else {
      view = new ChartView(place, chart);
      view.draw();
    }
  });
  source.addEventListener('report', () => location.reload());
}
