// Tests clock measurements on containers whose commands run in a time namespace that is a day ahead (time_namespaces(7)). The
// machine's own clock shows the correct offset.
import { randomUUID } from 'node:crypto';
import Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { DockerExecHost } from '../../../harness/hosts/docker/docker-exec.ts';
import type { HostStream, RunOptions, RunResult, StreamOptions } from '../../../harness/hosts/host.ts';
import { runLabels } from '../../../harness/lab/providers/containers/labels.ts';
import { MeasuredClocks } from '../../../harness/measure/clock/host-clocks.ts';
import { CLOCK_READ_METHODS, type ClockReadMethod } from '../../../harness/measure/clock/read-methods.ts';
import { startVipMonitor } from '../../../harness/measure/monitors/vip.ts';
import { startProbes } from '../../../harness/measure/probes/sampler.ts';
import type {
  ClockMeasured,
  JournalEvent,
  ProbeDefinition,
  Sample,
  VipAddressEvent,
} from '../../../harness/record/events.ts';
import { clockOriginNow, createRunClock } from '../../../harness/util/clock.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { testImages } from '../hosts/test-images.ts';

const AHEAD_S = 86_400;
const VIP = '10.10.102.21';
const docker = new Docker();
const clock = createRunClock(clockOriginNow());

/** Runs every command in the time namespace of one process of the container. */
class HostAhead extends DockerExecHost {
  #pid = '';

  async begin(): Promise<void> {
    const ahead = `unshare --time --monotonic ${AHEAD_S} --boottime ${AHEAD_S} sleep 600 & echo $!; wait`;
    const stream = await super.stream(['sh', '-c', ahead]);
    for await (const line of stream.lines) {
      this.#pid = line;
      break;
    }
    await waitFor('the clock ahead', { timeoutMs: 5_000, intervalMs: 50 }, async () => {
      const { stdout } = await super.run(['sh', '-c', 'cat /proc/$1/timens_offsets', 'sh', this.#pid]);
      return stdout.includes(String(AHEAD_S)) ? { done: true } : { missing: stdout };
    });
  }

  override run(argv: readonly string[], options?: RunOptions): Promise<RunResult> {
    return super.run(this.#ahead(argv), options);
  }

  override stream(argv: readonly string[], options?: StreamOptions): Promise<HostStream> {
    return super.stream(this.#ahead(argv), options);
  }

  #ahead(argv: readonly string[]): readonly string[] {
    return this.#pid === '' ? argv : ['nsenter', `--time=/proc/${this.#pid}/ns/time`, '--', ...argv];
  }
}

const name = `holdfast-test-clocks-${randomUUID().slice(0, 8)}`;
/** Created before the tests. */
const under = {} as { container?: Docker.Container; ahead: HostAhead; plain: DockerExecHost };

beforeAll(async () => {
  const { observer } = await testImages();
  const container = await docker.createContainer({
    name,
    Image: observer,
    Entrypoint: ['sleep', '600'],
    Labels: runLabels(name),
    HostConfig: {
      Tmpfs: { '/run': '' },
      NetworkMode: 'none',
      Init: true,
      CapAdd: ['SYS_ADMIN', 'NET_ADMIN', 'SYS_TIME', 'SYS_PTRACE'],
      SecurityOpt: ['seccomp=unconfined', 'apparmor=unconfined'],
      // Docker hides /proc/timer_list, unlike a real machine.
      MaskedPaths: [],
      ReadonlyPaths: [],
    },
  });
  under.container = container;
  await container.start();
  const options = { docker, address: '127.0.0.1', container: name };
  under.plain = new DockerExecHost({ ...options, name: 'plain' });
  under.ahead = new HostAhead({ ...options, name: 'ahead' });
  await under.ahead.begin();
});

afterAll(async () => {
  await under.container?.remove({ force: true, v: true });
});

interface Record {
  readonly events: JournalEvent[];
  readonly clocks: MeasuredClocks;
  readonly journal: { append(event: JournalEvent): void };
}

function recording(ways?: readonly ClockReadMethod[]): Record {
  const events: JournalEvent[] = [];
  const journal = { append: (event: JournalEvent): void => void events.push(event) };
  return { events, journal, clocks: new MeasuredClocks({ journal, clock, ...(ways && { ways }) }) };
}

function measures(events: readonly JournalEvent[]): readonly ClockMeasured[] {
  return events.filter((event) => event.type === 'clock.measured');
}

test('a container on this machine is recognized by its shared clock', async () => {
  const { clocks, events } = recording();
  const stamp = (await clocks.of(under.plain)).fromMonotonicNs(process.hrtime.bigint());
  await clocks.stop();
  expect(stamp).not.toHaveProperty('uncertaintyMs');
  expect(measures(events)).toMatchObject([{ way: 'same kernel', uncertaintyMs: 0 }]);
});

/** The methods that the image supports. */
const installed: readonly ClockReadMethod[] = ['perl', 'node', 'timer_list', 'uptime'];

describe.each(installed)('a host that is a day ahead, measured with %s', (way) => {
  test('has the correct offset, within the reported uncertainty', async () => {
    const { clocks, events } = recording([way]);
    await clocks.of(under.ahead);
    await clocks.stop();
    const found = measures(events);
    expect(found.map((measure) => measure.way)).toEqual([way, way]);
    for (const { offsetNs, uncertaintyMs } of found) {
      const offMs = Number(BigInt(offsetNs) - BigInt(AHEAD_S) * 1_000_000_000n) / 1e6;
      expect(Math.abs(offMs)).toBeLessThanOrEqual(uncertaintyMs);
      // The uncertainty must be useful, too.
      expect(uncertaintyMs).toBeLessThan(100);
    }
  });
});

test('the first available method is used', async () => {
  const { clocks, events } = recording();
  await clocks.of(under.ahead);
  await clocks.stop();
  expect(measures(events)[0]?.way).toBe(CLOCK_READ_METHODS[0]);
});

test('VIP events of such a host get the correct run time', async () => {
  const { clocks, events, journal } = recording();
  const watch = await startVipMonitor({ hosts: [under.ahead], vip: VIP, journal, clock, clocks });
  const beforeMs = clock.now();
  await under.ahead.run(['ip', 'address', 'add', `${VIP}/32`, 'dev', 'lo']);
  const afterMs = clock.now();
  const isGain = (event: JournalEvent): event is VipAddressEvent =>
    event.type === 'vip.address' && event.present;
  const gained = await waitFor('the address', { timeoutMs: 5_000, intervalMs: 20 }, () => {
    const event = events.find(isGain);
    return Promise.resolve(event ? { done: event } : { missing: JSON.stringify(events) });
  });
  await watch.stop();
  await clocks.stop();
  await under.ahead.run(['ip', 'address', 'del', `${VIP}/32`, 'dev', 'lo']);
  const { atMs, uncertaintyMs = NaN, source } = gained;
  expect(source).toBe('event');
  expect(uncertaintyMs).toBeGreaterThan(0);
  expect(atMs).toBeGreaterThanOrEqual(beforeMs - uncertaintyMs);
  expect(atMs).toBeLessThanOrEqual(afterMs + uncertaintyMs);
});

test('samples of a prober on such a host get the correct run time', async () => {
  const control: ProbeDefinition = {
    name: 'control',
    kind: 'http',
    url: 'http://127.0.0.1/',
    connection: 'reused',
    intervalMs: 50,
    timeoutMs: 500,
    capability: 'control',
  };
  const { clocks, events, journal } = recording();
  const beforeMs = clock.now();
  const probes = await startProbes({
    host: under.ahead,
    definitions: [control],
    journal,
    clock,
    clocks,
    maxDurationMs: 30_000,
  });
  const samples = (): Sample[] => events.filter((event) => event.type === 'sample');
  await waitFor('twenty samples', { timeoutMs: 10_000, intervalMs: 50 }, () =>
    Promise.resolve(samples().length >= 20 ? { done: true } : { missing: `${samples().length}` }),
  );
  await probes.stop();
  const afterMs = clock.now();
  await clocks.stop();
  for (const { atMs, durationMs, uncertaintyMs = NaN } of samples()) {
    expect(atMs).toBeGreaterThanOrEqual(beforeMs - uncertaintyMs);
    expect(atMs + durationMs).toBeLessThanOrEqual(afterMs + uncertaintyMs);
  }
});
