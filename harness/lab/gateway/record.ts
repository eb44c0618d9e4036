// The record of a lab's downloads, with one line of JSON for each. The gateway's process writes it, and runs read it.
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { labFolder } from '../providers/lab-folder.ts';

export interface DownloadRecord {
  /** The address, without its query. */
  readonly url: string;
  /**
   * An `old` file is from the cache, because its site was away. A download is `abandoned` if its client stopped reading. A `saved` file came
   * with the lab's saved disks.
   */
  readonly outcome: 'downloaded' | 'cached' | 'old' | 'saved' | 'abandoned' | 'refused' | 'failed';
  readonly status?: number;
  readonly sha256?: string;
  readonly bytes?: number;
  readonly reason?: string;
  /** The name that the key `downloads` lacks. */
  readonly site?: string | undefined;
  /** The path below a mirror of a mirror list. Clients try the mirrors in turn. */
  readonly onMirror?: string | undefined;
}

const RECORD_FILE = 'downloads.jsonl';

export const downloadRecordPath = (runId: string): string => join(labFolder(runId), RECORD_FILE);

export function readDownloads(runId: string): readonly DownloadRecord[] {
  const path = downloadRecordPath(runId);
  // The last line may still be incomplete.
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [];
  return lines.map((line) => JSON.parse(line) as DownloadRecord);
}

/** Returns the record for a lab that boots from the disks of this one, and so downloads nothing itself. */
export function asSaved(record: DownloadRecord): DownloadRecord {
  return record.sha256 === undefined ? record : { ...record, outcome: 'saved' };
}

/** Copies the record into the folder of a run's logs, unless it is empty. */
export async function saveDownloads(runId: string, folder: string): Promise<void> {
  await writeDownloads(folder, readDownloads(runId));
}

export async function writeDownloads(folder: string, records: readonly DownloadRecord[]): Promise<void> {
  const lines = records.map((one) => `${JSON.stringify(one)}\n`);
  if (lines.length === 0) return;
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, RECORD_FILE), lines.join(''));
}

/** @param phrase gets the first address of a site, with the number of further ones that have the same reason */
function describeBySite(
  records: readonly DownloadRecord[],
  phrase: (addresses: string, first: DownloadRecord) => string,
): readonly string[] {
  const groups = Map.groupBy(records, ({ url, reason }) => `${url.split('/', 3).join('/')} ${reason}`);
  return [...groups.values()].flatMap(([first, ...others]) => {
    const more = others.length > 0 ? ` and ${others.length} more of that site` : '';
    return first ? phrase(`${first.url}${more}`, first) : [];
  });
}

/**
 * Returns one sentence for each site and reason for which the lab did not get a file. A file that came later, or from another mirror, is left out.
 * @param listed the key `downloads`, which the advice extends
 */
export function describeMissedDownloads(
  records: readonly DownloadRecord[],
  listed: readonly string[] = [],
): readonly string[] {
  const received = new Set(records.flatMap(({ url, onMirror = url, sha256 }) => (sha256 ? onMirror : [])));
  const missed = records.filter(({ url, onMirror, outcome }) => {
    if (outcome !== 'refused' && outcome !== 'failed') return false;
    const isFinal = outcome === 'refused' && onMirror === undefined;
    return isFinal || !received.has(onMirror ?? url);
  });
  const sites = [...new Set([...listed, ...missed.flatMap(({ site }) => site ?? [])])];
  const line = `downloads: [${sites.map((site) => (site.startsWith('*') ? `'${site}'` : site)).join(', ')}]`;
  return describeBySite(missed, (addresses, { outcome, reason, site }) => {
    const what = outcome === 'refused' ? 'the lab refused' : 'the lab could not download';
    const advice = site === undefined ? '' : `; to allow it, add this line to the topology: ${line}`;
    return `${what} ${addresses}, because ${reason}${advice}`;
  });
}

/** Returns the sentences of `describeMissedDownloads`, and one for each site for which the cache had to answer. */
export function describeDownloadProblems(
  records: readonly DownloadRecord[],
  listed: readonly string[] = [],
): readonly string[] {
  const old = describeBySite(
    records.filter(({ outcome }) => outcome === 'old'),
    (addresses, { reason }) => `the lab got an earlier copy of ${addresses}, because ${reason}`,
  );
  return [...describeMissedDownloads(records, listed), ...old];
}
