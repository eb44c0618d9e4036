import { expect, test } from 'vitest';
import { asSaved, describeMissedDownloads, type DownloadRecord } from './record.ts';

const refused = (url: string): DownloadRecord => ({
  url,
  outcome: 'refused',
  reason: 'no',
  site: new URL(url).host,
});

test('each refused site is named once, with a line that keeps the listed sites', () => {
  const records = ['https://a.test/1', 'https://a.test/2', 'https://b.test/'].map(refused);
  const advice =
    "because no; to allow it, add this line to the topology: downloads: ['*.own.test', a.test, b.test]";
  expect(describeMissedDownloads(records, ['*.own.test'])).toEqual([
    `the lab refused https://a.test/1 and 1 more of that site, ${advice}`,
    `the lab refused https://b.test/, ${advice}`,
  ]);
});

test('a download that succeeded at a later try is not missed', () => {
  const failed: DownloadRecord = { url: 'https://a.test/', outcome: 'failed', reason: 'timeout' };
  expect(describeMissedDownloads([failed])).toEqual([
    'the lab could not download https://a.test/, because timeout',
  ]);
  expect(describeMissedDownloads([failed, { url: failed.url, outcome: 'downloaded', sha256: 'a' }])).toEqual(
    [],
  );
});

test('a saved lab claims no download, and keeps what its build has missed', () => {
  const file = { url: 'https://a.test/', sha256: 'a' };
  const received = (['downloaded', 'cached', 'old'] as const).map((outcome) => asSaved({ ...file, outcome }));
  expect(received.map(({ outcome }) => outcome)).toEqual(['saved', 'saved', 'saved']);
  expect(asSaved(refused(file.url))).toEqual(refused(file.url));
});
