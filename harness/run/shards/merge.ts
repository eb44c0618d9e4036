// Merges the run folders of several shards into one run folder.
import {
  cpSync,
  createReadStream,
  createWriteStream,
  existsSync,
  readdirSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { RunStarted, ShardOfRun } from '../../record/events.ts';
import { JournalReader, openJournal, requireRunStarted } from '../../record/journal.ts';
import { makeRunFolder, newRunId, type RunFolder } from '../../record/run-folder.ts';
import { buildPageAssets } from '../../report/page-assets.ts';
import { reproduceCommand } from '../../report/reporters/digest.ts';
import { buildReportFromJournal, writeReports } from '../../report/reports.ts';
import { comparableRunKey } from '../../report/trend/measures.ts';
import { UsageError } from '../../util/errors.ts';
import type { ExperimentOutcome } from '../experiment.ts';
import { OUTPUT_OPTIONS, DEFAULT_REPORTS_FOLDER } from '../options/options.ts';
import { requireValidOptions } from '../options/request.ts';
import { TEXT_LIST_VALUE } from '../options/values.ts';

interface ShardRun {
  readonly folder: string;
  readonly started: Omit<RunStarted, 'shard'>;
  readonly shard: ShardOfRun;
}

export interface MergeRequest {
  /** The folders to search for the runs of the shards, at any depth. */
  readonly folders: readonly string[];
  /** The output directory for the merged run. The default is `reports`. */
  readonly reports?: string;
  /** The command line that reports show for repeating the whole run. By default, they show the commands of the shards. */
  readonly command?: string;
}

/**
 * Merges the shards' journals, and writes the reports of the whole run.
 * @throws UsageError if the folders are not shards of the same run
 */
export async function mergeShards(request: MergeRequest): Promise<ExperimentOutcome> {
  requireValidOptions('merge', { folders: TEXT_LIST_VALUE, ...OUTPUT_OPTIONS }, request);
  const { folders, reports = DEFAULT_REPORTS_FOLDER, command } = request;
  const shards = findShardRuns(folders);
  const commands = shards.map(({ started }) => reproduceCommand({ run: started }));
  const folder = await mergeJournals(shards, reports, command ?? commands.join('\n'));
  const report = buildReportFromJournal(folder.journal);
  const { errors } = writeReports(folder.path, report, await buildPageAssets());
  const failure =
    errors.length > 0 ? new AggregateError(errors, 'some reports could not be written') : undefined;
  return { result: report.result, folder: folder.path, failure, report };
}

/**
 * Returns the shards in the folders, sorted by shard number.
 * @throws UsageError if they are not shards of the same run
 */
function findShardRuns(folders: readonly string[]): readonly [ShardRun, ...ShardRun[]] {
  const found = [...new Set(folders.flatMap(findRunFolders))].map(readShard);
  const sorted = found.toSorted((one, other) => one.shard.current - other.shard.current);
  const [first, ...others] = sorted;
  if (!first) {
    throw new UsageError(`no runs found in ${folders.join(', ')}: expected a journal.jsonl`, {
      hint: 'give the --reports folders of holdfast run --shard',
    });
  }
  for (const other of others) requireSameRun(first, other);
  const duplicate = others.find(({ shard }, index) => shard.current === sorted[index]?.shard.current);
  if (duplicate) {
    const { current, total } = duplicate.shard;
    const runs = found.flatMap(({ folder, shard }) => (shard.current === current ? [folder] : []));
    throw new UsageError(`expected one run of shard ${current}/${total}, found ${runs.join(', ')}`, {
      hint: 'leave out all but one of them',
    });
  }
  return [first, ...others];
}

/** Returns the real paths of all run folders in a folder, so that a `latest` symlink resolves to the run that it points to. */
export function findRunFolders(folder: string): string[] {
  if (existsSync(join(folder, 'journal.jsonl'))) return [realpathSync(folder)];
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory()) {
    throw new UsageError(`${folder} is not a folder: expected the run folder of a shard`, {
      hint: 'leave it out to merge the other shards',
    });
  }
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => /(^|\/)journal\.jsonl$/.test(path))
    .map((path) => realpathSync(dirname(join(folder, path))));
}

function readShard(folder: string): ShardRun {
  const path = join(folder, 'journal.jsonl');
  const [first] = new JournalReader(path).readToEnd();
  const { shard, ...started } = requireRunStarted(first, path);
  if (shard) return { folder, started, shard };
  throw new UsageError(`${folder} is not a shard: expected a run with --shard, found: ${started.command}`, {
    hint: 'give only folders of shards',
  });
}

/** Shards with different scenarios or clusters would give a report that no single run could have produced. */
function requireSameRun(first: ShardRun, other: ShardRun): void {
  const keyOf = ({ started, shard }: ShardRun): string =>
    JSON.stringify([shard.total, shard.wholePlan, describeRunSetup(started)]);
  if (keyOf(first) === keyOf(other)) return;
  const described = ({ started }: ShardRun): string => `${started.command} (${describeRunSetup(started)})`;
  throw new UsageError(
    `${other.folder} is a shard of another run than ${first.folder}: expected ${described(first)}, found ${described(other)}`,
    { hint: 'give only shards of one run, with the same scenarios in the same order' },
  );
}

function describeRunSetup({ topology, profile, provider, holdfast }: ShardRun['started']): string {
  return `${comparableRunKey({ topology: topology.name, profile, provider })}, holdfast ${holdfast}`;
}

/** @returns the new run folder, whose journal begins with a start event for the whole run (see buildReportFromJournal) */
async function mergeJournals(
  shards: readonly [ShardRun, ...ShardRun[]],
  reports: string,
  command: string,
): Promise<RunFolder> {
  const runs = shards.map(({ started }) => started);
  const startedAt = runs.map((run) => run.startedAt).toSorted()[0] ?? '';
  const merged = makeRunFolder(reports, newRunId(new Date(startedAt)));
  const { id, path, journal } = merged;
  const [{ started, shard }] = shards;
  const whole = openJournal(journal);
  whole.append({ ...started, id, startedAt, command, plan: shard.wholePlan });
  whole.close();
  for (const one of shards) {
    const events = createReadStream(join(one.folder, 'journal.jsonl'));
    await pipeline(events, createWriteStream(journal, { flags: 'a' }));
    // Opening the journal adds the missing line break if a killed run left its last line incomplete.
    openJournal(journal).close();
    const logs = join(one.folder, 'hosts');
    const copy = join(path, 'hosts', `shard-${one.shard.current}`);
    if (existsSync(logs)) cpSync(logs, copy, { recursive: true });
  }
  return merged;
}
