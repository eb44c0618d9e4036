// The folder of a run: its id, its journal, and the link `latest`.
import { randomBytes } from 'node:crypto';
import { lstatSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { asError, UsageError } from '../util/errors.ts';

export interface RunFolder {
  readonly id: string;
  readonly path: string;
  readonly journal: string;
}

/** Returns an id such as 20261123-064501-9f3a. Ids sort by time. */
export function newRunId(now: Date): string {
  const stamp = now.toISOString().replaceAll(/[-:]/g, '').replace('T', '-').slice(0, 15);
  return `${stamp}-${randomBytes(2).toString('hex')}`;
}

export function makeRunFolder(reports: string, id: string): RunFolder {
  const folder = makeJournalFolder(reports, id);
  mkdirSync(join(folder.path, 'hosts'));
  linkLatestRun(reports, id);
  return folder;
}

export function linkLatestRun(reports: string, id: string): void {
  const latest = join(reports, 'latest');
  if (lstatSync(latest, { throwIfNoEntry: false })?.isSymbolicLink() === false) {
    rmSync(join(reports, id), { recursive: true, force: true });
    throw new UsageError(`${latest} exists, and is not holdfast's link to the newest run`, {
      hint: 'move it, or choose another folder with --reports',
    });
  }
  rmSync(latest, { force: true });
  symlinkSync(id, latest);
}

/** Creates a run folder only for a journal: it has no subfolder for the logs of hosts, and the link `latest` is not changed. */
export function makeJournalFolder(reports: string, id: string): RunFolder {
  const path = join(reports, id);
  try {
    mkdirSync(path, { recursive: true });
  } catch (thrown) {
    throw new UsageError(`cannot create a run folder in ${reports}: ${asError(thrown).message}`, {
      cause: thrown,
      hint: 'choose a writable folder with --reports',
    });
  }
  return { id, path, journal: join(path, 'journal.jsonl') };
}
