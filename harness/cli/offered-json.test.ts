// Scripts read the JSON output of holdfast, so every key that a release printed stays: test/fixtures/offered.json lists them.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { loadTopology } from '../config/read-topology.ts';
import { previewScenario } from '../run/scenario-preview.ts';
import { assumedRolesFromTopology } from '../scenario/assumed-roles.ts';
import { makeProgram } from './program.ts';
import { runPreviewWithLegacyKeys } from './terminal/former-keys.ts';

const FIXTURES = new URL('../../test/fixtures/', import.meta.url);
const { json: OFFERED } = JSON.parse(readFileSync(new URL('offered.json', FIXTURES), 'utf8')) as {
  readonly json: Readonly<Record<string, readonly string[]>>;
};

const run = join(mkdtempSync(join(tmpdir(), 'offered-')), 'run');
beforeAll(() => {
  mkdirSync(run);
  const journal = readFileSync(new URL('runs/recorded/power-off-vip-holder-all-series.jsonl.gz', FIXTURES));
  writeFileSync(join(run, 'journal.jsonl'), gunzipSync(journal));
});
afterAll(() => rmSync(join(run, '..'), { recursive: true }));

/** "scenarios[].name" for { scenarios: [{ name: 'soak' }] } */
function keysOf(value: unknown, path = ''): readonly string[] {
  if (Array.isArray(value)) return [path, ...value.flatMap((one) => keysOf(one, `${path}[]`))];
  if (typeof value !== 'object' || value === null) return [path];
  const inside = Object.entries(value).flatMap(([key, one]) =>
    keysOf(one, path === '' ? key : `${path}.${key}`),
  );
  return [path, ...inside];
}

async function printed(words: readonly string[]): Promise<unknown> {
  const argv = ['node', 'holdfast', ...words, '--json'];
  const program = await makeProgram(argv);
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  onTestFinished(() => {
    write.mockRestore();
    process.exitCode = undefined;
  });
  await program.parseAsync(argv);
  return JSON.parse(write.mock.calls.map(([text]) => String(text)).join(''));
}

const INJECT = 'kill-process vip-holder --param process=kubelet --for 20s --dry-run --topology seed'.split(
  ' ',
);

// In this order: `compare` needs the result that `judge` writes.
test.each([
  ['list', []],
  ['lint', []],
  ['predict', []],
  ['judge', [run, '--write']],
  ['compare', [run, run]],
  ['inject', INJECT],
] as const)('holdfast %s', async (command, words) => {
  const keys = keysOf(await printed([command, ...words]));
  expect(keys).toEqual(expect.arrayContaining([...(OFFERED[command] ?? ['?'])]));
});

test('holdfast run --dry-run', async () => {
  const { topology } = loadTopology();
  const clusterRecord = { provider: 'containers', topology };
  const request = { clusterRecord, policy: {}, who: assumedRolesFromTopology(topology), seed: 1 };
  const shown = {
    ...{ cluster: 'seed', provider: 'containers', needsConsent: false, roles: '', seed: 1, abortWhen: [] },
    scenarios: [await previewScenario('kill-apiserver', request)],
  };
  expect(keysOf(runPreviewWithLegacyKeys(shown))).toEqual(
    expect.arrayContaining([...(OFFERED['run'] ?? ['?'])]),
  );
});
