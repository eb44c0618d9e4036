// One damaged record must not stop the commands for the other labs.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test as base } from 'vitest';
import { type Ended, startHoldfast } from '../../../test/support/holdfast-command.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { TestbedRecordStore } from './lab-notes.ts';

const LIMIT = { timeout: 60_000 };
const { topology } = loadTopology();
const record = (runId: string): string =>
  JSON.stringify({
    provider: 'vagrant',
    runId,
    instance: 0,
    createdAt: '2026-11-23T06:45:01.000Z',
    topology,
  });

const test = base.extend<{ state: string }>({
  state: async ({}, use) => {
    const state = mkdtempSync(join(tmpdir(), 'holdfast-notes-'));
    // Without a plan, no machine belongs to these labs.
    mkdirSync(join(state, 'vagrant'));
    writeFileSync(join(state, 'vagrant/good.json'), record('good'));
    writeFileSync(join(state, 'vagrant/torn.json'), record('torn').slice(0, 100));
    await use(state);
    rmSync(state, { recursive: true });
  },
});

test.each<[what: string, content: string]>([
  ['is cut off', record('a').slice(0, 100)],
  ['is empty', ''],
  ['is null', 'null'],
  ['has no topology', '{"runId":"a"}'],
  ['is that of another lab', record('b')],
])('a record that %s is left out and reported', async (_, content) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-notes-'));
  writeFileSync(join(folder, 'a.json'), content);
  writeFileSync(join(folder, 'good.json'), record('good'));
  const notes = new TestbedRecordStore(folder);
  expect((await notes.list()).map(({ runId }) => runId)).toEqual(['good']);
  const [note, ...others] = await notes.unreadable((runId) => `remove ${runId}`);
  expect(note).toContain(`${join(folder, 'a.json')} is damaged`);
  expect(note).toMatch(/\n→ remove a$/);
  expect(others).toEqual([]);
  rmSync(folder, { recursive: true });
});

const said = (ended: Ended): number => ended.stderr.split('torn.json is damaged').length - 1;

test(
  'status and heal name the damaged file once, and continue with the other labs',
  LIMIT,
  async ({ state }) => {
    const status = await startHoldfast(state, 'status', '--json').ended;
    expect(status.exitCode).toBe(0);
    expect(JSON.parse(status.stdout)).toMatchObject({ labs: [{ run: 'good' }] });
    expect(said(status)).toBe(1);
    const heal = await startHoldfast(state, 'heal', '--json').ended;
    expect(JSON.parse(heal.stdout)).toMatchObject({ labs: [{ run: 'good' }] });
    expect(said(heal)).toBe(1);
    expect(said(await startHoldfast(state, 'status', '--quiet').ended)).toBe(0);
  },
);

test('down removes the other labs, and the damaged one too', LIMIT, async ({ state }) => {
  const one = await startHoldfast(state, 'down', '--cluster', 'good').ended;
  expect(one).toMatchObject({ exitCode: 0, stdout: 'removed the lab of run good\n' });
  expect(said(one)).toBe(1);
  expect(readdirSync(join(state, 'vagrant'))).toEqual(['torn.json']);
  expect((await startHoldfast(state, 'down', '--cluster', 'torn').ended).exitCode).toBe(0);
  expect(readdirSync(join(state, 'vagrant'))).toEqual([]);
});
