// The journal of each scenario, from a real run: test/fixtures/runs/scenarios/<scenario>.jsonl.gz.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { JournalEvent, ScenarioRecord } from '../../../harness/record/events.ts';
import type { RunReport } from '../../../harness/report/report.ts';
import { ReportBuilder } from '../../../harness/report/reports.ts';
import { parseRun } from '../../fixtures/runs/record-of.ts';

const FOLDER = join(import.meta.dirname, '../../fixtures/runs/scenarios');
const SUFFIX = '.jsonl.gz';

export function storedScenarios(): readonly string[] {
  return readdirSync(FOLDER).flatMap((file) => (file.endsWith(SUFFIX) ? file.slice(0, -SUFFIX.length) : []));
}

export function storedText(scenario: string): string {
  return gunzipSync(readFileSync(join(FOLDER, `${scenario}${SUFFIX}`))).toString();
}

export function storedRecord(scenario: string): ScenarioRecord {
  const [record] = parseRun(storedText(scenario)).scenarios;
  if (record?.started.scenario !== scenario)
    throw new Error(`the journal of ${scenario} has another scenario`);
  return record;
}

/** A journal of test/fixtures/runs/cases. */
export function caseText(name: string): string {
  return storedText(`../cases/${name}`);
}

export function caseRecord(name: string): ScenarioRecord {
  const [record] = parseRun(caseText(name)).scenarios;
  if (!record) throw new Error(`the case ${name} has no scenario`);
  return record;
}

/** @returns the size of the file in bytes */
export function store(scenario: string, events: readonly JournalEvent[]): number {
  const bytes = gzipSync(events.map((event) => `${JSON.stringify(event)}\n`).join(''), { level: 9 });
  writeFileSync(join(FOLDER, `${scenario}${SUFFIX}`), bytes);
  return bytes.length;
}

/** The report of a run with this scenario alone. */
export function reportOfRecord({ run, started, events, finished, logs }: ScenarioRecord): RunReport {
  const builder = new ReportBuilder('journal.jsonl');
  const end = finished && ({ type: 'run.finished', atMs: finished.atMs, finishedAt: run.startedAt } as const);
  for (const event of [{ ...run, plan: [started.scenario] }, started, ...events, finished, logs, end])
    if (event) builder.add(event);
  return builder.report(0);
}

/** The paths of all journals under test/fixtures/runs, without their suffix. */
export function allJournals(): readonly string[] {
  return ['cases', 'scenarios', 'recorded', 'applications'].flatMap((folder) =>
    readdirSync(join(FOLDER, '..', folder)).flatMap((file) =>
      file.endsWith(SUFFIX) ? `${folder}/${file.slice(0, -SUFFIX.length)}` : [],
    ),
  );
}

export function scenariosOfJournal(journal: string): readonly ScenarioRecord[] {
  return parseRun(storedText(`../${journal}`)).scenarios;
}

/** @param name a path from `allJournals`, followed by # and an index for another scenario than the first */
export function journalRecord(name: string): ScenarioRecord {
  const [journal = '', index = 0] = name.split('#');
  const record = scenariosOfJournal(journal)[Number(index)];
  if (!record) throw new Error(`no scenario ${name}`);
  return record;
}
