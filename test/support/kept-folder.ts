// Folders for the journals and logs of tests. They outlast the test, so that a failure can be examined.
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

export const TEST_REPORTS = join(import.meta.dirname, '../../reports/tests');

/** An empty folder, which stays until the next test with this name. */
export function keptFolder(name: string): string {
  const folder = join(TEST_REPORTS, name);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  return folder;
}
