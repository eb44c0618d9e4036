// Builds the reports of a run from its journal. For each scenario, only the data that reports show stays in memory.
import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { createSettingsReplacer, type LaterSettings } from '../judge/verdict/later-settings.ts';
import { judgeScenario, buildRunResult } from '../judge/assembly/judge.ts';
import type { JournalEvent, ScenarioRecord, ScenarioStarted } from '../record/events.ts';
import { JournalReader, requireRunStarted } from '../record/journal.ts';
import type { RunFolder } from '../record/run-folder.ts';
import { ScenarioSplitter } from '../record/scenario-splitter.ts';
import { asError } from '../util/errors.ts';
import { stripControlCharacters } from '../util/escape.ts';
import { replaceFile } from '../util/files.ts';
import { type ComparisonReferences, readComparisonReferences } from './earlier-runs.ts';
import { createHostLogReader } from './host-logs.ts';
import { mergeShardReports } from './merged-report.ts';
import { buildPageAssets } from './page-assets.ts';
import type { PageAssets, Reporter, RunReport, ScenarioReport } from './report.ts';
import { buildScenarioChart } from './reporters/chart/index.ts';
import { REPORTERS } from './reporters/index.ts';
import { scenarioTimelineEntries } from './reporters/story.ts';
import { summariseUnexplainedFailure } from './reporters/unexplained-failure.ts';

/**
 * Judges a journal and builds its report. In a merged journal, the start event of the whole run precedes the journals of the shards.
 * @param settings what to apply in place of the settings that the run recorded
 * @throws UsageError if the journal cannot be read
 */
export function buildReportFromJournal(path: string, settings: LaterSettings = {}): RunReport {
  const applySettings = createSettingsReplacer(settings);
  const reader = new JournalReader(path);
  const whole = new ReportBuilder(path);
  const shards: ReportBuilder[] = [];
  let isFirst = true;
  for (const event of reader.readToEnd()) {
    if (event.type === 'run.started' && !isFirst) shards.push(new ReportBuilder(path));
    isFirst = false;
    (shards.at(-1) ?? whole).add(applySettings(event));
    if (shards.length > 0 && (MACHINE_LOAD_EVENT_TYPES.has(event.type) || event.type === 'cluster.linted'))
      whole.add(event);
    if (shards.length > 0 && event.type === 'lab.ready' && event.wholePlan)
      whole.add({ ...event, plan: event.wholePlan });
  }
  const report = whole.report(reader.unreadableLines);
  const complete = { ...report, ...readComparisonReferences(dirname(path), report) };
  if (shards.length === 0) return complete;
  return mergeShardReports(
    complete,
    shards.map((shard) => shard.report(0)),
  );
}

/** The events that describe the load on the machine. A merged result summarises them once for all shards. */
const MACHINE_LOAD_EVENT_TYPES: ReadonlySet<JournalEvent['type']> = new Set<JournalEvent['type']>([
  'noise',
  'machine',
  'cpu',
]);

/** The events that concern the run as a whole. All other events are dropped once their scenario is judged. */
const RUN_LEVEL_EVENT_TYPES: ReadonlySet<JournalEvent['type']> = new Set<JournalEvent['type']>([
  'run.started',
  'step.started',
  'step.finished',
  'step.failed',
  'lab.ready',
  'cluster.linted',
  'baseline',
  'vrrp.configured',
  'scenario.started',
  'scenario.finished',
  ...MACHINE_LOAD_EVENT_TYPES,
  'run.interrupted',
  'cleanup.failed',
  'run.finished',
]);

/**
 * Builds a report incrementally from journal events. It keeps the events of only one scenario at a time, because a run can be of any
 * length. A scenario is judged when the next one starts or the report is needed, because its logs arrive after its end.
 */
export class ReportBuilder {
  readonly #journal: string;
  readonly #events: JournalEvent[] = [];
  readonly #scenarios = new Map<ScenarioStarted, ScenarioReport>();
  readonly #untested = new Set<string>();
  #unjudged: ScenarioRecord | undefined;
  #last: JournalEvent | undefined;
  #splitter: ScenarioSplitter | undefined;

  /** @param journal the path of the journal, for error messages */
  constructor(journal: string) {
    this.#journal = journal;
  }

  /** @throws UsageError when the first event does not begin a run */
  add(event: JournalEvent): void {
    this.#splitter ??= new ScenarioSplitter(requireRunStarted(event, this.#journal));
    this.#last = event;
    const isFirstSnapshot =
      event.type === 'snapshot' && !this.#events.some(({ type }) => type === 'snapshot');
    if (event.type === 'note' && event.isUntested) this.#untested.add(event.text);
    if (RUN_LEVEL_EVENT_TYPES.has(event.type) || isFirstSnapshot) this.#events.push(event);
    this.#take(this.#splitter.add(event));
    if (event.type === 'scenario.started') this.#judge();
  }

  /** Returns the report so far. A scenario that has started but not finished is judged as if its process had been killed. */
  report(unreadableLines: number): RunReport {
    this.#take(this.#splitter?.end() ?? []);
    this.#judge();
    const run = this.#splitter?.run ?? requireRunStarted(undefined, this.#journal);
    const last = this.#last ?? run;
    const events = this.#events.at(-1) === last ? this.#events : [...this.#events, last];
    const scenarios = [...this.#scenarios.values()];
    const judged = scenarios.map(({ result }) => result);
    const result = buildRunResult({ run, events, unreadableLines }, judged);
    return {
      result,
      // Later attempts supersede earlier ones, so the result of a scenario can change.
      scenarios: scenarios.map((one, index) => ({
        ...one,
        result: result.scenarios[index] ?? one.result,
      })),
      topology: run.topology,
      untested: [...this.#untested],
      // The run of `startLab()` has no plan, because its tests choose the scenarios.
      plan: run.plan.length > 0 ? run.plan : judged.map(({ name }) => name),
      unreadableLines,
    };
  }

  #take([record]: readonly ScenarioRecord[]): void {
    this.#unjudged = record ?? this.#unjudged;
  }

  #judge(): void {
    const record = this.#unjudged;
    this.#unjudged = undefined;
    if (!record) return;
    const result = judgeScenario(record);
    const isVipMonitored = record.events.some(({ type }) => type === 'vip.address');
    this.#scenarios.set(record.started, {
      result,
      story: scenarioTimelineEntries(record, result),
      account: summariseUnexplainedFailure(record, result),
      chart: buildScenarioChart(record, result.checks),
      isVipMonitored,
      logs: record.logs,
    });
  }
}

/** Maintains the reports of a run in progress, and rewrites them after each scenario. */
export class IncrementalReportWriter {
  readonly #path: string;
  readonly #warn: (error: Error) => void;
  readonly #reader: JournalReader;
  readonly #builder: ReportBuilder;
  readonly #assets = buildPageAssets();
  #references: ComparisonReferences | undefined;
  #updated = Promise.resolve();

  constructor({ path, journal }: RunFolder, warn: (error: Error) => void) {
    this.#path = path;
    this.#warn = warn;
    this.#reader = new JournalReader(journal);
    this.#builder = new ReportBuilder(journal);
  }

  /**
   * Judges the run so far and writes its reports. Call this method between scenarios, because an unfinished scenario is judged as killed.
   */
  async write(): Promise<RunReport> {
    const report = this.judge();
    await this.#write(report);
    return report;
  }

  /** Writes the report files in the background, so that the next scenario can start immediately. */
  update(report: RunReport): void {
    this.#updated = setImmediate().then(() => this.#write(report));
  }

  /** Resolves when the files of the last update are written. */
  get updated(): Promise<void> {
    return this.#updated;
  }

  /** Judges the run so far, without writing any files. */
  judge(): RunReport {
    for (const event of this.#reader.read()) this.#builder.add(event);
    const report = this.#builder.report(this.#reader.unreadableLines);
    // The earlier runs and the baseline do not change during the run, so they are read only once.
    this.#references ??= readComparisonReferences(this.#path, report);
    return { ...report, ...this.#references };
  }

  async #write(report: RunReport): Promise<void> {
    for (const error of writeReports(this.#path, report, await this.#assets).errors) this.#warn(error);
  }
}

export interface WriteReportsResult {
  readonly paths: readonly string[];
  /** One error for each reporter that failed. */
  readonly errors: readonly Error[];
}

/** Writes the files of all reporters. If one reporter fails, the others still write their files. */
export function writeReports(
  folder: string,
  report: RunReport,
  assets: PageAssets,
  reporters: readonly Reporter[] = REPORTERS,
): WriteReportsResult {
  const paths: string[] = [];
  const errors: Error[] = [];
  const excerptsOf = createHostLogReader(folder);
  const scenarios = report.scenarios.map((one) => (one.logs ? one : { ...one, excerpts: excerptsOf(one) }));
  const complete = { ...report, scenarios };
  for (const { name, file, render } of reporters) {
    try {
      for (const [path, text] of Object.entries(render(complete, assets, linkableFiles(folder)))) {
        replaceFile(join(folder, path), stripControlCharacters(text));
        paths.push(join(folder, path));
      }
    } catch (thrown) {
      const where = join(folder, file);
      errors.push(new Error(`writing the ${name} report to ${where} failed`, { cause: asError(thrown) }));
    }
  }
  return { paths, errors };
}

/** The paths are relative to the folder of the run. `holdfast serve` lists no folders, so a page links to each file. */
function linkableFiles(folder: string): string[] {
  const index = '../index.html';
  return [
    ...readdirSync(folder, { recursive: true, encoding: 'utf8' }),
    ...(existsSync(join(folder, index)) ? [index] : []),
  ];
}
