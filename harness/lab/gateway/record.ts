// The record of a lab's downloads, with one line of JSON for each. The gateway's process writes it, and runs read it.
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { labFolder } from '../providers/lab-folder.ts';

export interface DownloadRecord {
  /** The address, without its query. */
  readonly url: string;
  readonly outcome: 'downloaded' | 'cached' | 'refused' | 'failed';
  readonly status?: number;
  readonly sha256?: string;
  readonly bytes?: number;
  readonly reason?: string;
  /** The name that the key `downloads` lacks. */
  readonly site?: string | undefined;
}

const RECORD_FILE = 'downloads.jsonl';

export const downloadRecordPath = (runId: string): string => join(labFolder(runId), RECORD_FILE);

export function readDownloads(runId: string): readonly DownloadRecord[] {
  const path = downloadRecordPath(runId);
  // The last line may still be incomplete.
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [];
  return lines.map((line) => JSON.parse(line) as DownloadRecord);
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

/**
 * Returns one sentence for each site and reason for which the lab did not get a file. A download that succeeded later is left out.
 * @param listed the key `downloads`, which the advice extends
 */
export function describeMissedDownloads(
  records: readonly DownloadRecord[],
  listed: readonly string[] = [],
): readonly string[] {
  const received = new Set(records.flatMap(({ url, sha256 }) => (sha256 === undefined ? [] : url)));
  const missed = records.filter(
    ({ url, outcome }) => outcome === 'refused' || (outcome === 'failed' && !received.has(url)),
  );
  const sites = [...new Set([...listed, ...missed.flatMap(({ site }) => site ?? [])])];
  const line = `downloads: [${sites.map((site) => (site.startsWith('*') ? `'${site}'` : site)).join(', ')}]`;
  const keyOf = ({ url, reason }: DownloadRecord): string => `${url.split('/', 3).join('/')} ${reason}`;
  return [...new Set(missed.map(keyOf))].map((key) => {
    const [first, ...others] = missed.filter((one) => keyOf(one) === key);
    const more = others.length > 0 ? ` and ${others.length} more of that site` : '';
    const what = first?.outcome === 'refused' ? 'the lab refused' : 'the lab could not download';
    const advice = first?.site === undefined ? '' : `; to allow it, add this line to the topology: ${line}`;
    return `${what} ${first?.url}${more}, because ${first?.reason}${advice}`;
  });
}
