import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readInstallCommands } from './commands.ts';

/** Returns a test of whether writing these files changes the version of a script. */
function withScript(script: string): (...files: readonly string[]) => boolean {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-commands-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text);
  };
  const version = (): string | undefined =>
    readInstallCommands({ manifests: [], images: [], commands: ['deploy/install.sh'], folder })[0]?.version;
  write('deploy/install.sh', script);
  for (const file of ['deploy/chart/values.yaml', 'charts/db/values.yaml']) write(file, 'old');
  return (...files) => {
    const before = version();
    for (const file of files) write(file, 'new');
    return version() !== before;
  };
}

test.each([
  ['cd "$(dirname "$0")"\nhelm install shop ./chart', 'deploy/chart'],
  ['helm install shop "$(dirname "$0")/chart"', 'deploy/chart'],
  ['helm install shop "$(dirname "$0")"/chart', 'deploy/chart'],
  ['here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"\nhelm install shop "$here/chart"', 'deploy/chart'],
  ['cd "${0%/*}/../charts" || exit\nhelm install db db', 'charts/db'],
  ['cd charts && helm install db ./db', 'charts/db'],
])('%j follows %s, and nothing else', (script, chart) => {
  const changes = withScript(script);
  expect(changes('README.md', 'deploy/notes.txt')).toBe(false);
  expect(changes(`${chart}/values.yaml`)).toBe(true);
});

test("holdfast's reports are no edit of a folder that a script names", () => {
  const changes = withScript('docker build .');
  expect(changes('reports/1/journal.jsonl', 'reports/1/result.json', 'reports/index.html')).toBe(false);
  expect(changes('main.go')).toBe(true);
});
