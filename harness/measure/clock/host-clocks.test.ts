// Measures scripted clocks, reboots and unreachable hosts.
import { PassThrough } from 'node:stream';
import { afterEach, describe, expect, test } from 'vitest';
import type { HostStream, StreamEnd } from '../../hosts/host.ts';
import { readLines } from '../../hosts/lines.ts';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import type { ClockMeasured, JournalEvent } from '../../record/events.ts';
import { clockOriginNow, createRunClock } from '../../util/clock.ts';
import { localClockId } from './clock-reader.ts';
import { MeasuredClocks } from './host-clocks.ts';

const DAY_NS = 86_400_000_000_000n;

/** Answers like the program in read-methods.ts, with a scripted clock. */
class ClockedHost extends FakeHost {
  bootId = '5be1';
  timeNamespace = 'time:[4026531834]';
  way = 'perl';
  offsetNs = DAY_NS;
  wallOffsetNs = -3_600_000_000_000n;
  opened = 0;
  #ends: ((end: StreamEnd) => void)[] = [];

  override stream(): Promise<HostStream> {
    this.opened += 1;
    const output = new PassThrough();
    const kernel = `kernel ${this.bootId} ${this.timeNamespace} 22`;
    let isAsked = false;
    output.write(`${kernel}\n`);
    const done = new Promise<StreamEnd>((resolve) => this.#ends.push(resolve));
    void done.then(() => output.end());
    return Promise.resolve({
      lines: readLines(output),
      done,
      write: () => {
        output.write(isAsked ? `${this.#reading()}\n` : `way ${this.way}\n`);
        isAsked = true;
      },
      close: () => {
        this.ends('closed');
        return Promise.resolve();
      },
    });
  }

  ends(reason: string): void {
    for (const end of this.#ends.splice(0)) end({ exitCode: undefined, stderr: '', reason });
  }

  boots(bootId: string, offsetNs: bigint): void {
    this.ends('connection lost');
    this.bootId = bootId;
    this.offsetNs = offsetNs;
  }

  #reading(): string {
    const monotonicNs = process.hrtime.bigint() + this.offsetNs;
    const wallNs = BigInt(Date.now()) * 1_000_000n + this.wallOffsetNs;
    return `${monotonicNs} ${wallNs} ${monotonicNs}`;
  }
}

const running: MeasuredClocks[] = [];
afterEach(async () => {
  await Promise.all(running.splice(0).map((clocks) => clocks.stop()));
});

const clock = createRunClock(clockOriginNow());

function measuring(): { readonly clocks: MeasuredClocks; readonly events: JournalEvent[] } {
  const events: JournalEvent[] = [];
  const clocks = new MeasuredClocks({ clock, journal: { append: (event) => void events.push(event) } });
  running.push(clocks);
  return { clocks, events };
}

function measures(events: readonly JournalEvent[]): readonly ClockMeasured[] {
  return events.filter((event) => event.type === 'clock.measured');
}

describe('a host with its own kernel', () => {
  test('is measured within the stated uncertainty, and its timestamps are converted correctly', async () => {
    const host = new ClockedHost();
    const { clocks, events } = measuring();
    const hostClock = await clocks.of(host);
    const [measured] = measures(events);
    expect(measured).toMatchObject({ host: 'fake', way: 'perl', boot: '5be1 time:[4026531834] 22' });
    const offMs = Math.abs(Number(BigInt(measured?.offsetNs ?? '0') - DAY_NS)) / 1e6;
    expect(offMs).toBeLessThanOrEqual(measured?.uncertaintyMs ?? NaN);

    const nowNs = process.hrtime.bigint();
    const told = hostClock.fromMonotonicNs(nowNs + DAY_NS);
    expect(Math.abs(told.atMs - clock.fromMonotonicNs(nowNs))).toBeLessThanOrEqual(told.uncertaintyMs ?? 0);
  });

  test('uses its own wall clock, and never has events in the future', async () => {
    const host = new ClockedHost();
    const hostClock = await measuring().clocks.of(host);
    const atMs = clock.now();
    const told = hostClock.fromEpochMs(Date.now() - 250 + Number(host.wallOffsetNs / 1_000_000n));
    // The scripted wall clock has a resolution of 1 ms.
    expect(Math.abs(told.atMs - (atMs - 250))).toBeLessThanOrEqual((told.uncertaintyMs ?? 0) + 2);
    const early = hostClock.fromEpochMs(Date.now() + 60_000 + Number(host.wallOffsetNs / 1_000_000n));
    expect(early.atMs).toBeLessThanOrEqual(clock.now());
  });

  test('has a new clock after a reboot, without affecting users of the old one', async () => {
    const host = new ClockedHost();
    const { clocks, events } = measuring();
    const before = await clocks.of(host);
    host.boots('77aa', 2n * DAY_NS);
    const after = await clocks.of(host);
    const nowNs = process.hrtime.bigint();
    const nowMs = clock.fromMonotonicNs(nowNs);
    expect(Math.abs(before.fromMonotonicNs(nowNs + DAY_NS).atMs - nowMs)).toBeLessThan(50);
    expect(Math.abs(after.fromMonotonicNs(nowNs + 2n * DAY_NS).atMs - nowMs)).toBeLessThan(50);
    expect(measures(events).map(({ boot }) => boot.split(' ')[0])).toEqual(['5be1', '77aa']);
    expect(host.opened).toBe(2);
  });

  test('uses one stream, shares concurrent measurements, and is measured again at the end', async () => {
    const host = new ClockedHost();
    const { clocks, events } = measuring();
    await Promise.all([clocks.of(host), clocks.of(host), clocks.of(host)]);
    expect(measures(events)).toHaveLength(1);
    await clocks.of(host);
    await clocks.stop();
    expect(measures(events)).toHaveLength(3);
    expect(host.opened).toBe(1);
    await expect(clocks.of(host)).rejects.toThrow('the clock measurement has been stopped');
  });

  test('without a suitable program is reported with a hint', async () => {
    const host = new ClockedHost();
    host.way = 'none';
    await expect(measuring().clocks.of(host)).rejects.toMatchObject({
      message: 'fake: no program to read the clock precisely (way none)',
      exitCode: 4,
    });
  });
});

describe('a host on the same kernel as holdfast', () => {
  const onOwnKernel = (): ClockedHost => {
    const host = new ClockedHost();
    const [bootId, timeNamespace] = localClockId()?.split(' ') ?? [];
    if (bootId === undefined || timeNamespace === undefined) throw new Error('this machine has no boot id');
    host.bootId = bootId;
    host.timeNamespace = timeNamespace;
    return host;
  };

  test('is exact and measured only once', async () => {
    const host = onOwnKernel();
    const { clocks, events } = measuring();
    const hostClock = await clocks.of(host);
    await clocks.of(host);
    await clocks.stop();
    expect(measures(events)).toMatchObject([{ way: 'same kernel', offsetNs: '0', uncertaintyMs: 0 }]);
    expect(host.opened).toBe(1);
    const nowNs = process.hrtime.bigint();
    expect(hostClock.fromMonotonicNs(nowNs)).toEqual({ atMs: clock.fromMonotonicNs(nowNs) });
  });

  test('is measured if it has its own time namespace', async () => {
    const host = onOwnKernel();
    host.timeNamespace = 'time:[4026599999]';
    const { clocks, events } = measuring();
    await clocks.of(host);
    expect(measures(events)).toMatchObject([{ way: 'perl' }]);
  });
});
