// An attached cluster that cannot be reached, as behind a VPN that is down: its hosts may well have power, so the program must
// not run their power commands, unless a recorded fault switched a host off.
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test as base } from 'vitest';
import { STACKED } from '../../fixtures/runs/found-topology.ts';
import { TestbedRecordStore } from '../../../harness/lab/providers/lab-notes.ts';
import type { DescribedTopology } from '../../../harness/domain/topology/topology.ts';
import { JOURNAL_VERSION, type JournalEvent } from '../../../harness/record/events.ts';
import { clockOriginNow } from '../../../harness/util/clock.ts';
import { type Started, startHoldfast } from '../../support/holdfast-command.ts';

const LIMIT = { timeout: 60_000 };
const LAB = '20261123-064501-9f3a';
const DEAD_RUN = '20261123-070000-1a2b';
const HOSTS = STACKED.hosts.map(({ name }) => name);

interface Unreachable {
  readonly folder: string;
  readonly topology: DescribedTopology;
  /** What the power commands wrote: "cp-1 on" and the like. */
  readonly pressed: () => readonly string[];
}

const test = base.extend<{ cluster: Unreachable }>({
  cluster: async ({}, use) => {
    const folder = mkdtempSync(join(tmpdir(), 'unreachable-'));
    const pressed = join(folder, 'pressed');
    const ssh = { host: '127.0.0.1', port: await closedPort(), user: 'root', passwordFrom: 'PATH' };
    const topology: DescribedTopology = {
      ...STACKED,
      protect: ['cp-2'],
      observer: { name: 'here', address: '127.0.0.1', local: true },
      hosts: STACKED.hosts.map((host) => ({
        ...host,
        ssh,
        power: { off: `echo ${host.name} off >> ${pressed}`, on: `echo ${host.name} on >> ${pressed}` },
      })),
    };
    await new TestbedRecordStore(join(folder, 'inventory')).write({
      provider: 'inventory',
      runId: LAB,
      instance: 0,
      createdAt: '2026-11-23T06:45:01.000Z',
      topology,
    });
    await use({
      folder,
      topology,
      pressed: () => (existsSync(pressed) ? readFileSync(pressed, 'utf8').trim().split('\n') : []),
    });
    rmSync(folder, { recursive: true });
  },
});

/** Nothing listens there: connections are refused. */
async function closedPort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, 'close');
  return port;
}

function holdfast({ folder }: Unreachable, ...words: readonly string[]): Started {
  const started = startHoldfast(folder, ...words);
  onTestFinished(() => void started.child.kill('SIGKILL'));
  return started;
}

/** A run that was killed while cp-1 was switched off. */
function recordPowerOff({ folder, topology }: Unreachable): void {
  const journal = join(folder, 'journal.jsonl');
  const events: readonly JournalEvent[] = [
    {
      type: 'run.started',
      atMs: 0,
      journalVersion: JOURNAL_VERSION,
      id: DEAD_RUN,
      startedAt: '2026-11-23T07:00:00.000Z',
      clock: clockOriginNow(),
      seed: 7,
      holdfast: '0.1.0',
      command: 'holdfast inject',
      topology,
      profile: 'v1.29.4',
      provider: 'inventory',
      plan: [],
    },
    {
      type: 'fault.prepared',
      atMs: 1,
      id: 'power-off-1a2b3c4d',
      kind: 'power-off',
      target: 'cp-1',
      params: {},
      effect: { hostsDown: ['cp-1'] },
    },
  ];
  writeFileSync(journal, events.map((event) => `${JSON.stringify(event)}\n`).join(''));
  const notes = join(folder, 'inventory', LAB, 'runs');
  mkdirSync(notes, { recursive: true });
  writeFileSync(join(notes, DEAD_RUN), `${journal}\n`);
}

describe('a cluster whose SSH port is closed', () => {
  test('ends a run at once, with the names of its hosts', LIMIT, async ({ cluster }) => {
    const reports = join(cluster.folder, 'reports');
    const words = ['run', 'kill-kubelet-on-standby', '--cluster', 'stacked', '--yes-break', 'stacked'];
    const { exitCode, stderr } = await holdfast(cluster, ...words, '--reports', reports).ended;
    expect(stderr).toContain('cp-1, cp-2, cp-3, worker-1 are unreachable over SSH');
    expect({ exitCode, pressed: cluster.pressed() }).toEqual({ exitCode: 4, pressed: [] });
  });

  test('refuses a fault, with the names of its hosts', LIMIT, async ({ cluster }) => {
    const words = ['inject', 'kill-process', 'cp-1', '--param', 'process=kubelet', '--for', '10s'];
    const { exitCode, stderr } = await holdfast(cluster, ...words, '--yes-break', 'stacked').ended;
    expect(stderr).toContain('cp-1, cp-2, cp-3, worker-1 are unreachable over SSH');
    expect({ exitCode, pressed: cluster.pressed() }).toEqual({ exitCode: 4, pressed: [] });
  });

  test('is not healed, and heal says so host by host', LIMIT, async ({ cluster }) => {
    const { exitCode, stdout } = await holdfast(cluster, 'heal', '--cluster', LAB).ended;
    for (const host of HOSTS) expect(stdout).toContain(`${host} is unreachable over SSH`);
    expect(stdout.match(/nothing to undo/g)).toHaveLength(1);
    expect({ exitCode, pressed: cluster.pressed() }).toEqual({ exitCode: 2, pressed: [] });
  });

  test('has only that host switched on which a fault on record switched off', LIMIT, async ({ cluster }) => {
    recordPowerOff(cluster);
    const { child, ended, said } = holdfast(cluster, 'heal', '--cluster', LAB);
    await said('switching on cp-1');
    await expect.poll(cluster.pressed, { timeout: 10_000 }).toEqual(['cp-1 on']);
    const stoppedAt = performance.now();
    child.kill('SIGTERM');
    expect((await ended).exitCode).toBe(143);
    expect(performance.now() - stoppedAt).toBeLessThan(10_000);
    expect(cluster.pressed()).toEqual(['cp-1 on']);
  });
});
