// Runs the watchdog process against a fake engine.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test as base, vi } from 'vitest';
import { waitFor } from '../../util/wait.ts';
import { DetachedWatchdog, disarmAllWatchdogs, type PowerSwitches } from './detached-watchdog.ts';

const RUN = '20261123-064501-9f3a';

interface State {
  Running: boolean;
  Paused: boolean;
}

/** A fake engine that records all changes. */
class FakeEngine {
  readonly containers = new Map<string, State>();
  readonly changes: string[] = [];
  /** Number of further changes to reject. */
  refusals = 0;
  readonly #server: Server = createServer((request, response) => {
    const [, , name = '', what = ''] = (request.url ?? '').split('/');
    const state = this.containers.get(name);
    if (!state) return void response.writeHead(404).end('{}');
    if (what === 'json') return void response.end(JSON.stringify({ State: state }));
    this.changes.push(`${what} ${name.replace(`holdfast-${RUN}-`, '')}`);
    if (this.refusals > 0) {
      this.refusals -= 1;
      return void response.writeHead(500).end('{}');
    }
    Object.assign(state, { Running: true, Paused: false });
    response.writeHead(204).end();
  });

  listen(path: string): Promise<void> {
    return new Promise((resolve) => this.#server.listen(path, resolve));
  }

  has(host: string, state: State): void {
    this.containers.set(`holdfast-${RUN}-${host}`, { ...state });
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }
}

interface Setup {
  readonly folder: string;
  readonly engine: FakeEngine;
  readonly watchdog: DetachedWatchdog;
  /** PIDs of this test's watchdogs, found by the folder of their program. */
  readonly pids: () => number[];
  readonly ended: () => Promise<unknown>;
}

const test = base.extend<{ setup: Setup }>({
  // Vitest requires a pattern here; this fixture needs no others.
  setup: async ({}, use) => {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-watchdog-'));
    const engine = new FakeEngine();
    await engine.listen(join(folder, 'engine.sock'));
    const switchesOf = (hosts: readonly string[]): PowerSwitches => ({
      kind: 'engine',
      socketPath: join(folder, 'engine.sock'),
      containers: hosts.map((host) => `holdfast-${RUN}-${host}`),
    });
    const watchdog = new DetachedWatchdog({ runId: RUN, folder, switchesOf });
    const pids = (): number[] => {
      const all = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
      return all.filter((pid) => commandOf(pid).includes(join(folder, 'watchdogs'))).map(Number);
    };
    const ended = (): Promise<unknown> => until('every watchdog ended', () => pids().length === 0);
    await use({ folder, engine, watchdog, pids, ended });
    await disarmAllWatchdogs(undefined, folder);
    await ended();
    engine.close();
    rmSync(folder, { recursive: true });
  },
});

const OFF = { Running: false, Paused: false };
const FROZEN = { Running: true, Paused: true };
const ON = { Running: true, Paused: false };

describe('a watchdog', () => {
  test('restores hosts that are off or frozen when the limit is reached, not earlier', async ({
    setup: { folder, engine, watchdog, ended },
  }) => {
    engine.has('m1', OFF);
    engine.has('m2', FROZEN);
    engine.has('m3', ON);
    const armedAt = performance.now();
    await watchdog.arm('power-off-1', ['m1', 'm2', 'm3'], 1_000);
    expect(engine.changes).toEqual([]);
    await until('restored hosts', () => engine.changes.length === 2);
    expect(performance.now() - armedAt).toBeGreaterThan(999);
    expect(engine.changes.toSorted()).toEqual(['start m1', 'unpause m2']);
    await ended();
    expect(readdirSync(join(folder, 'watchdogs', RUN))).toEqual([]);
  });

  test('survives the process that started it and its process group', async ({
    setup: { watchdog, pids },
  }) => {
    await watchdog.arm('power-off-1', ['m1'], 60_000);
    const [pid] = pids();
    const options = ['-o', 'sid=,pgid=', '-p', String(pid)];
    expect(execFileSync('ps', options, { encoding: 'utf8' }).trim().split(/\s+/)).toEqual([
      String(pid),
      String(pid),
    ]);
  });

  test('ends without changes when any process disarms it', async ({
    setup: { folder, engine, watchdog, pids, ended },
  }) => {
    engine.has('m1', OFF);
    await watchdog.arm('power-off-1', ['m1'], 60_000);
    expect(pids()).toHaveLength(1);
    const another = new DetachedWatchdog({
      runId: RUN,
      folder,
      switchesOf: () => ({ kind: 'commands', lines: [] }),
    });
    await another.disarm('power-off-1');
    await ended();
    expect(engine.changes).toEqual([]);
    await watchdog.disarm('power-off-1');
  });

  test('runs power commands in the folder and with the variables of holdfast', async ({
    setup: { folder },
  }) => {
    vi.stubEnv('BMC_LOGIN', 'admin');
    onTestFinished(() => void vi.unstubAllEnvs());
    const seen = join(folder, 'seen');
    const lines = [`echo "$BMC_LOGIN $(pwd -P)" > ${seen}.new && mv ${seen}.new ${seen}`];
    const watchdog = new DetachedWatchdog({
      runId: RUN,
      folder,
      switchesOf: () => ({ kind: 'commands', lines }),
    });
    await watchdog.arm('power-off-1', ['m1'], 10);
    await until('the command', () => existsSync(seen));
    expect(readFileSync(seen, 'utf8')).toBe(`admin ${process.cwd()}\n`);
  });

  test('ends when its lab is removed', async ({ setup: { folder, watchdog, ended } }) => {
    await watchdog.arm('power-off-1', ['m1'], 60_000);
    await disarmAllWatchdogs(RUN, folder);
    await ended();
    expect(existsSync(join(folder, 'watchdogs', RUN))).toBe(false);
  });

  test('retries after errors of the engine, but not for deleted hosts', async ({
    setup: { engine, watchdog, ended },
  }) => {
    engine.has('m1', OFF);
    engine.refusals = 1;
    await watchdog.arm('power-off-1', ['m1', 'gone'], 10);
    await until('a second try', () => engine.changes.length === 2);
    await ended();
    expect(engine.changes).toEqual(['start m1', 'start m1']);
  });

  test('rejects ids that are not valid file names', async ({ setup: { watchdog } }) => {
    await expect(watchdog.arm('../etc', ['m1'], 10)).rejects.toThrow('invalid fault id');
  });
});

function until(what: string, condition: () => boolean): Promise<unknown> {
  return waitFor(what, { timeoutMs: 10_000, intervalMs: 20 }, () =>
    Promise.resolve(condition() ? { done: true } : { missing: 'not yet' }),
  );
}

/** Empty if the process has ended. */
function commandOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
  } catch {
    return '';
  }
}
