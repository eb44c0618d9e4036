// The reports of the manual's examples are current, readable and complete.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { renderReportMarkdown } from '../../../harness/report/reporters/markdown.ts';
import {
  COMMITTED_EXAMPLE,
  NIGHT,
  ONE_SCENARIO,
  recordedReport,
  writeReportsOf,
} from '../../fixtures/example/example.ts';

test('examples/report.md is what the reporter writes today', async () => {
  await expect(renderReportMarkdown(recordedReport(ONE_SCENARIO))).toMatchFileSnapshot(COMMITTED_EXAMPLE);
});

describe('the reports of a night', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-example-'));
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
  beforeAll(() => writeReportsOf(NIGHT, folder));
  afterAll(() => rmSync(folder, { recursive: true }));

  test('have no times that a reader has to convert', () => {
    for (const file of ['report.html', 'report.md', 'tolerance.md'])
      expect(read(file).match(/.{0,40}\b\d{4,}(\.\d+)? ms\b/g), file).toBeNull();
  });

  test('link to files that exist', () => {
    const links = [...read('report.html').matchAll(/href="([^"#:]+)"/g)].map(([, link = '']) => link);
    expect(links).not.toEqual([]);
    expect(links.filter((link) => !existsSync(join(folder, link)))).toEqual([]);
  });
});
