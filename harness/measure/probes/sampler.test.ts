// Start, noise measurement and end of the real prober.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { IMPATIENT, INTERVAL_MS, ProbeBench, series } from '../../../test/support/probes/probe-bench.ts';
import type { JournalEvent, ProbesStarted } from '../../record/events.ts';
import { bundleProgram } from '../../util/processes/bundle.ts';
import { waitFor } from '../../util/wait.ts';

describe('the prober', () => {
  it('reports its noise and CPU use, and every sample', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server();
    const probes = await bench.start([series('a', target)]);
    await bench.sampled(5);
    await probes.stop();
    const noise = bench.noise();
    expect(noise.length).toBeGreaterThan(0);
    for (const one of noise) {
      expect(one.latenessMsMax).toBeGreaterThanOrEqual(one.latenessMsP99);
      expect(one.proberCpuShare).toBeGreaterThan(0);
      expect(one.residentMiB).toBeGreaterThan(20);
      expect(one.wallClockStepMs).toBe(0);
    }
    const samples = bench.samples();
    const latest = Math.max(...samples.map(({ lateMs }) => lateMs));
    expect(Math.max(...noise.map(({ latenessMsMax }) => latenessMsMax))).toBe(latest);
    const dueMs = samples.map(({ atMs, lateMs }) => atMs - lateMs);
    const due = Math.round(((dueMs.at(-1) ?? 0) - (dueMs[0] ?? 0)) / INTERVAL_MS) + 1;
    expect(samples.length + noise.reduce((sum, { lost }) => sum + lost, 0)).toBe(due);
  });

  it('reports ticks lost while it was stopped', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server();
    const probes = await bench.start([series('a', target)]);
    await bench.sampled(2);
    const pid = bench.host.pids[0] ?? 0;
    process.kill(pid, 'SIGSTOP');
    await sleep(500);
    process.kill(pid, 'SIGCONT');
    await bench.sampled(2);
    await probes.stop();
    const noise = bench.noise();
    expect(noise.reduce((sum, { lost }) => sum + lost, 0)).toBeGreaterThanOrEqual(8);
    expect(Math.max(...noise.map(({ eventLoopStallMsMax }) => eventLoopStallMsMax))).toBeGreaterThan(400);
  });

  it('finishes running samples when stopped, and reports that holdfast stopped it', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server();
    const probes = await bench.start([series('a', target, IMPATIENT)]);
    target.behaviour = 'hanging';
    const { requests } = target;
    await expect.poll(() => target.requests).toBeGreaterThan(requests);
    await probes.stop();
    await probes.stop();
    expect(bench.samples('a').filter(({ failure }) => failure === 'timeout').length).toBeGreaterThan(0);
    expect(bench.events.filter(({ type }) => type === 'probes.stopped')).toEqual([
      expect.objectContaining({ ordered: true }),
    ]);
    expect(bench.events.at(-1)?.type).toBe('probes.stopped');
    expect(isAlive(bench.host.pids[0])).toBe(false);
  });

  it('that dies has the reason recorded', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server();
    const probes = await bench.start([series('a', target)]);
    process.kill(bench.host.pids[0] ?? 0, 'SIGKILL');
    expect(await endOfProbes(bench)).toBe('prober ended by itself: ended by SIGKILL');
    await probes.stop();
  });

  it('ends by itself at its maximum duration', async () => {
    const bench = await ProbeBench.make();
    await bench.start([series('a', await bench.server())], { maxDurationMs: 2_000 });
    expect(await endOfProbes(bench)).toBe('maximum duration of 2.0 s reached');
  });

  it.each(['standard input', 'SIGTERM'])('ends with %s', async (order) => {
    const bench = await ProbeBench.make();
    const rest = await proberAlone(bench);
    if (order === 'SIGTERM') process.kill(bench.host.pids[0] ?? 0, 'SIGTERM');
    else bench.host.endInput();
    const lines = await rest();
    expect(lines.at(-1)).toContain(
      order === 'SIGTERM' ? '"reason":"SIGTERM"' : '"reason":"standard input closed"',
    );
    expect(isAlive(bench.host.pids[0])).toBe(false);
  });
});

describe('startProbes', () => {
  it('throws the error of a prober that cannot start, and records its end', async () => {
    const bench = await ProbeBench.make();
    const definitions = [series('a', { port: 1 }, { url: 'no url' })];
    await expect(bench.start(definitions)).rejects.toThrow(
      /ended before every probe had delivered a sample.*Invalid URL/s,
    );
    expect(bench.events.map(({ type }) => type)).toEqual(['probes.started', 'probes.stopped']);
  });

  it('records invalid lines', async () => {
    const bench = await ProbeBench.make();
    const garbled = ['printf', '{"p":7,"t":"1","l":0,"d":1}\\nnot json\\n'];
    const host = { ...bench.host, stream: () => bench.host.stream(garbled) };
    await expect(bench.start([series('a', { port: 1 })], { host })).rejects.toThrow('ended before');
    const notes = bench.events.filter((event) => event.type === 'note').map(({ text }) => text);
    expect(notes).toEqual([
      'invalid line from the prober: {"p":7,"t":"1","l":0,"d":1}',
      'invalid line from the prober: not json',
    ]);
  });
});

describe('a prober on a host that goes down', () => {
  it('is restarted, with its end and restart recorded', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server();
    const probes = await bench.start([series('a', target, { from: 'b.node' })]);
    process.kill(bench.host.pids[0] ?? 0, 'SIGKILL');
    await eventually(
      'samples after the restart',
      () => lastOfType(bench, 'sample') > lastOfType(bench, 'probes.started') && bench.host.pids.length === 2,
    );
    await probes.stop();
    const told = bench.events.filter(({ type }) => type.startsWith('probes.'));
    const { probes: definitions } = told[0] as ProbesStarted;
    expect(told.map((event) => ({ ...event, atMs: 0 }))).toEqual([
      { type: 'probes.started', atMs: 0, probes: definitions },
      {
        type: 'probes.stopped',
        probe: 'a',
        atMs: 0,
        from: 'b.node',
        ordered: false,
        reason: 'prober ended by itself: ended by SIGKILL',
      },
      { type: 'probes.started', atMs: 0, probes: definitions },
      {
        type: 'probes.stopped',
        probe: 'a',
        atMs: 0,
        from: 'b.node',
        ordered: true,
        reason: 'stopped by the harness',
      },
    ]);
    expect(bench.noise().every(({ from }) => from === 'b.node')).toBe(true);
    expect(bench.host.pids.some(isAlive)).toBe(false);
  });

  it('is retried while the host is down, without recording failed attempts', async () => {
    const bench = await ProbeBench.make();
    const target = await bench.server();
    let attempts = 0;
    let isOff = false;
    const host: typeof bench.host = {
      ...bench.host,
      stream: (argv) => {
        attempts += 1;
        if (!isOff) return bench.host.stream(argv);
        return attempts % 2 === 0 ? Promise.reject(new Error('host is off')) : bench.host.stream(['false']);
      },
    };
    const probes = await bench.start([series('a', target, { from: 'b.node' })], { host });
    isOff = true;
    process.kill(bench.host.pids[0] ?? 0, 'SIGKILL');
    await eventually('four attempts', () => attempts >= 5);
    await probes.stop();
    expect(bench.events.filter(({ type }) => type.startsWith('probes.')).map(({ type }) => type)).toEqual([
      'probes.started',
      'probes.stopped',
    ]);
  });

  it('uses the real-time scheduling policy if permitted', async () => {
    const bench = await ProbeBench.make();
    const probes = await bench.start([series('a', await bench.server())]);
    const policy = await schedulingPolicy(bench.host.pids[0]);
    await probes.stop();
    expect(policy).toBe((await mayRunInRealTime()) ? SCHED_RR : SCHED_OTHER);
  });

  it('runs with a custom command', async () => {
    const bench = await ProbeBench.make();
    const commands: (readonly string[])[] = [];
    const command = (argv: readonly string[]): readonly string[] => {
      commands.push(argv);
      return ['env', ...argv];
    };
    const probes = await bench.start([series('a', await bench.server())], { command });
    await probes.stop();
    expect(bench.kinds('a')).toEqual(new Set(['good']));
    expect(commands).toHaveLength(1);
    expect(commands[0]?.[0]).toBe('node');
  });
});

/** Starts the prober directly and waits for one sample. Returns a function for the remaining lines. */
async function proberAlone(bench: ProbeBench): Promise<() => Promise<readonly string[]>> {
  await bench.host.upload('/prober.mjs', await bundleProgram(new URL('../prober/main.ts', import.meta.url)));
  const stream = await bench.host.stream(['node', '/prober.mjs']);
  bench.scope.push({ name: 'prober', timeoutMs: 2000, undo: () => stream.close() });
  const probes = [series('a', await bench.server())];
  stream.write(`${JSON.stringify({ probes, maxDurationMs: 10_000 })}\n`);
  const lines = stream.lines[Symbol.asyncIterator]();
  await lines.next();
  return async () => {
    const rest: string[] = [];
    for (let line = await lines.next(); line.done !== true; line = await lines.next()) rest.push(line.value);
    await stream.done;
    return rest;
  };
}

async function endOfProbes(bench: ProbeBench): Promise<string> {
  return waitFor('the end of the probes recorded', { timeoutMs: 15_000, intervalMs: 20 }, () => {
    const last = bench.events.at(-1);
    return Promise.resolve(last?.type === 'probes.stopped' ? { done: last.reason } : { missing: 'not yet' });
  });
}

/** sched(7). */
const SCHED_OTHER = 0;
const SCHED_RR = 2;

/** Field 41 of /proc/<pid>/stat (proc(5)); the second, in parentheses, may contain anything. */
async function schedulingPolicy(pid = 0): Promise<number> {
  const stat = await readFile(`/proc/${pid}/stat`, 'latin1');
  return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[38]);
}

async function mayRunInRealTime(): Promise<boolean> {
  const [exitCode] = (await once(spawn('chrt', ['--rr', '1', 'true'], { stdio: 'ignore' }), 'close')) as [
    number,
  ];
  return exitCode === 0;
}

function lastOfType(bench: ProbeBench, type: JournalEvent['type']): number {
  return bench.events.findLastIndex((event) => event.type === type);
}

async function eventually(what: string, holds: () => boolean): Promise<void> {
  await waitFor(what, { timeoutMs: 10_000, intervalMs: 20 }, () =>
    Promise.resolve(holds() ? { done: true } : { missing: 'not yet' }),
  );
}

function isAlive(pid: number | undefined): boolean {
  try {
    return process.kill(pid ?? 0, 0);
  } catch {
    return false;
  }
}

it('a mark changes the series of a running prober', async () => {
  const bench = await ProbeBench.make();
  const target = await bench.server();
  const probes = await bench.start([series('kept', target), series('removed', target)]);
  const next = [series('kept', target, { intervalMs: 2 * INTERVAL_MS }), series('added', target)];
  await probes.mark({ ledger: 'next', probes: next });
  const started = bench.events.findLast((event) => event.type === 'probes.started');
  expect(started?.probes).toMatchObject(next);
  const since = (name: string): number[] =>
    bench
      .samples(name)
      .filter(({ atMs }) => atMs > (started?.atMs ?? 0))
      .map(({ atMs, lateMs }) => atMs - lateMs);
  await expect.poll(() => since('kept').length, { timeout: 10_000 }).toBeGreaterThan(5);
  await probes.stop();
  const gapsMs = since('kept').flatMap((dueMs, index, all) =>
    index === 0 ? [] : dueMs - (all[index - 1] ?? 0),
  );
  expect(Math.min(...gapsMs)).toBeCloseTo(2 * INTERVAL_MS, 0);
  expect(bench.kinds('added')).toEqual(new Set(['good']));
  expect(since('removed')).toEqual([]);
  expect(bench.host.pids).toHaveLength(1);
});

it(
  'waits for the last sample of a slower series that a mark has added',
  { timeout: 30_000, tags: ['night'] },
  async () => {
    const bench = await ProbeBench.make();
    const [quick, hanging] = [await bench.server(), await bench.server()];
    hanging.behaviour = 'hanging';
    const probes = await bench.start([series('quick', quick)]);
    await probes.mark({ ledger: 'next', probes: [series('slow', hanging, { timeoutMs: 6000 })] });
    await sleep(500);
    await probes.stop();
    expect(bench.samples('slow').at(-1)?.failure).toBe('timeout');
    expect(bench.events.at(-1)).toMatchObject({ type: 'probes.stopped', ordered: true });
  },
);
