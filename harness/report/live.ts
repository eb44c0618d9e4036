// Serves the report page of a run in progress on the loopback interface, and sends live updates as server-sent events.
import { existsSync, readFileSync, statSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { followJournal } from '../record/journal.ts';
import type { RunFolder } from '../record/run-folder.ts';
import { ScenarioSplitter } from '../record/scenario-splitter.ts';
import { sleepFor } from '../util/wait.ts';
import { ProgressLineFormatter } from './narrator.ts';
import { buildScenarioChart } from './reporters/chart/index.ts';
import { sendPage, type RunningReportServer, serveFolder } from './serve.ts';

/** Redrawing the chart costs as much CPU time as reporting the scenario, so it is done rarely. */
const CHART_UPDATE_INTERVAL_MS = 2000;
/** The server waits this long before it stops, so that open pages can load the final report. */
const SHUTDOWN_GRACE_MS = 2000;

/**
 * Starts the server for the live report page.
 * @param port the port to listen on, or 0 for any free port
 * @throws EnvironmentError if the port is in use
 */
export async function serveLiveReport(folder: RunFolder, port: number): Promise<RunningReportServer> {
  const live = new LiveReportFeed(folder);
  const served = await serveFolder(folder.path, port, (request, response) => {
    if (request.url === '/') sendPage(response, live.page());
    else if (request.url === '/events') live.subscribe(request, response);
    else return false;
    return true;
  });
  live.follow();
  return {
    url: served.url,
    close: async () => {
      await live.end();
      await served.close();
    },
  };
}

class LiveReportFeed {
  readonly #folder: RunFolder;
  readonly #subscribers = new Set<ServerResponse>();
  readonly #shutdown = new AbortController();
  #narrator = new ProgressLineFormatter();
  #scenarios: ScenarioSplitter | undefined;
  #reportMtimeMs = 0;
  #timer: NodeJS.Timeout | undefined;
  #following: Promise<void> = Promise.resolve();

  constructor(folder: RunFolder) {
    this.#folder = folder;
  }

  /** Returns the HTML of the latest report, modified so that the page subscribes to live updates. */
  page(): string {
    const path = join(this.#folder.path, 'report.html');
    if (!existsSync(path))
      return '<!doctype html><meta http-equiv="refresh" content="1"><p>The run is starting. This page reloads by itself.</p>';
    const report = readFileSync(path, 'utf8');
    if (this.#shutdown.signal.aborted) return report;
    return report
      .replace('<html lang="en">', '<html lang="en" data-live="/events">')
      .replace("default-src 'none';", "default-src 'none'; connect-src 'self';");
  }

  subscribe(request: IncomingMessage, response: ServerResponse): void {
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    this.#subscribers.add(response);
    request.once('close', () => this.#subscribers.delete(response));
    this.#sendChart();
  }

  follow(): void {
    this.#following = this.#follow();
    this.#timer = setInterval(() => {
      this.#announceReport();
      this.#sendChart();
    }, CHART_UPDATE_INTERVAL_MS);
  }

  async end(): Promise<void> {
    clearInterval(this.#timer);
    this.#shutdown.abort();
    await this.#following;
    this.#announceReport();
    if (this.#subscribers.size > 0) await sleepFor(SHUTDOWN_GRACE_MS);
  }

  async #follow(): Promise<void> {
    for await (const event of followJournal(this.#folder.journal, { signal: this.#shutdown.signal })) {
      if (event.type === 'scenario.started') this.#narrator = new ProgressLineFormatter();
      const line = this.#narrator.tell(event);
      if (line !== undefined) this.#send('line', line);
      if (event.type === 'run.started') this.#scenarios = new ScenarioSplitter(event);
      else this.#scenarios?.add(event);
    }
  }

  /** Makes open pages reload when the report was rewritten. */
  #announceReport(): void {
    const mtimeMs = statSync(join(this.#folder.path, 'report.html'), { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (mtimeMs === this.#reportMtimeMs) return;
    const isFirst = this.#reportMtimeMs === 0;
    this.#reportMtimeMs = mtimeMs;
    if (!isFirst) this.#send('report', String(mtimeMs));
  }

  #sendChart(): void {
    const record = this.#scenarios?.unfinishedScenario;
    if (!record || this.#subscribers.size === 0) return;
    this.#send('chart', JSON.stringify(buildScenarioChart(record)));
  }

  #send(event: 'line' | 'chart' | 'report', data: string): void {
    for (const reader of this.#subscribers)
      reader.write(`event: ${event}\ndata: ${data.replaceAll('\n', ' ')}\n\n`);
  }
}
