// The ledger watch against an API that ends, silences and expires watches.
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { LEDGER_TIMEOUT_MS, LedgerBench } from '../../../../test/support/probes/ledger-bench.ts';
import { waitFor } from '../../../util/wait.ts';

describe("the ledger's watch", () => {
  it('succeeds with a record written after the tick, and reports both durations', async () => {
    const bench = await opened();
    const watched = bench.watched();
    await sleep(60);
    await bench.append();
    const reading = await watched;
    expect(reading).toMatchObject({
      durationMs: expect.any(Number) as number,
      firstByteMs: expect.any(Number) as number,
    });
    expect(reading).not.toHaveProperty('failure');
    expect((reading?.durationMs ?? 0) - (reading?.firstByteMs ?? 0)).toBeGreaterThanOrEqual(55);
  });

  it('ignores a record whose write started before the tick', async () => {
    const bench = await opened(LEDGER_TIMEOUT_MS);
    bench.api.mute = true;
    await bench.append();
    const watched = bench.watched();
    bench.api.mute = false;
    // The watch is reopened from the last version and delivers the missed record.
    bench.api.endWatches('end');
    await closedAgain(bench, 'ended by the server');
    expect(bench.seen.at(-1)?.change).toBe('opened');
    expect(await watched).toBeUndefined();
  });

  it('fails with the number of an acknowledged record that was not delivered', async () => {
    const bench = await opened(LEDGER_TIMEOUT_MS);
    bench.api.mute = true;
    const watched = bench.watched();
    await bench.append();
    expect(await watched).toMatchObject({
      failure: 'timeout',
      detail: 'record 1 was acknowledged but not delivered',
    });
  });

  it('fails if no write was acknowledged', async () => {
    const bench = await opened(LEDGER_TIMEOUT_MS);
    bench.api.create = 503;
    const watched = bench.watched();
    await bench.append();
    expect(await watched).toMatchObject({
      failure: 'timeout',
      detail: 'none of 1 writes was acknowledged',
    });
  });

  it('does not wait for a write that can no longer come', async () => {
    const bench = await opened(LEDGER_TIMEOUT_MS);
    bench.api.mute = true;
    const withWrite = bench.watched();
    await bench.append();
    const withoutWrite = bench.watched();
    bench.watch.finish?.();
    expect(await Promise.race([withoutWrite, withWrite])).toBeUndefined();
    expect(await withWrite).toMatchObject({ failure: 'timeout' });
  });

  it('has no sample without a write within the timeout', async () => {
    const bench = await opened(LEDGER_TIMEOUT_MS);
    expect(await bench.watched()).toBeUndefined();
  });

  it.each(['end', 'reset'] as const)(
    'resumes after its end (%s) without missing or repeating records',
    async (how) => {
      const bench = await opened();
      await deliver(bench);
      bench.api.mute = true;
      bench.api.endWatches(how);
      // Written without a watch. The writer's connections, one per key, are closed too.
      if (how === 'reset') await Promise.all([bench.append(), bench.append(), bench.append()]);
      const during = bench.watched();
      await bench.append();
      bench.api.mute = false;
      expect(await during).not.toHaveProperty('failure');
      expect(bench.seen.map(({ change }) => change)).toEqual(['opened', 'closed', 'opened']);
      expect(bench.seen[1]?.detail).toBe(how === 'end' ? 'ended by the server' : 'ECONNRESET');
      expect(bench.seen[2]?.detail).toMatch(/^after a gap of [\d.]+ m?s; attempts: \d+/);
      expect(bench.api.urls.at(-1)).toContain(`resourceVersion=${bench.revisionOf(1)}`);
      await deliver(bench);
    },
  );

  it('is reopened if an acknowledged record is overdue by a full timeout', async () => {
    const bench = await opened(LEDGER_TIMEOUT_MS);
    bench.api.mute = true;
    await bench.append();
    await sleep(LEDGER_TIMEOUT_MS + 50);
    expect(bench.seen.map(({ change }) => change)).toEqual(['opened']);
    const watched = bench.watched();
    expect(bench.seen.at(-1)).toMatchObject({
      change: 'closed',
      detail: 'silent: record 1 was acknowledged more than 1.0 s ago',
    });
    bench.api.mute = false;
    await bench.append();
    expect(await watched).not.toHaveProperty('failure');
    expect(bench.seen.map(({ change }) => change)).toEqual(['opened', 'closed', 'opened']);
  });

  it('stays open without events', async () => {
    const bench = await opened(LEDGER_TIMEOUT_MS);
    await deliver(bench);
    bench.api.create = 503;
    await bench.append();
    await sleep(LEDGER_TIMEOUT_MS + 50);
    await bench.watched();
    expect(bench.seen.map(({ change }) => change)).toEqual(['opened']);
  });

  it('starts again if its version has expired', async () => {
    const bench = await opened();
    await deliver(bench);
    bench.api.compacted = true;
    bench.api.endWatches('end');
    await closedAgain(bench, 'ERROR 410 too old resource version');
    expect(bench.api.urls.filter((url) => url.includes('watch=1')).at(-1)).not.toContain('resourceVersion');
    await deliver(bench);
  });

  it('limits the rate of attempts if it is rejected, and its samples contain the reason', async () => {
    const bench = await LedgerBench.make(LEDGER_TIMEOUT_MS);
    const fromMs = performance.now();
    bench.api.watchStatus = 403;
    await bench.watch.warmUp?.();
    const watched = bench.watched();
    await bench.append();
    expect(await watched).toMatchObject({
      failure: 'timeout',
      detail: 'record 1 was acknowledged but not delivered; the watch is not open (HTTP status 403)',
    });
    const attempts = (): number => bench.api.urls.filter((url) => url.includes('watch=1')).length;
    await expect.poll(attempts).toBeGreaterThan(2);
    expect(attempts()).toBeLessThan(2 + (performance.now() - fromMs) / 100);
    bench.api.watchStatus = 200;
    await deliver(bench);
    expect(bench.seen.map(({ change }) => change)).toEqual(['opened']);
    expect(bench.seen[0]?.detail).toMatch(/attempts: \d+, last error: HTTP status 403$/);
  });

  it('waits as long as a busy server asks', async () => {
    const bench = await LedgerBench.make();
    Object.assign(bench.api, { watchStatus: 429, retryAfterS: 1 });
    const fromMs = performance.now();
    await bench.watch.warmUp?.();
    bench.api.watchStatus = 200;
    await deliver(bench);
    expect(performance.now() - fromMs).toBeGreaterThan(990);
  });
});

async function opened(timeoutMs?: number): Promise<LedgerBench> {
  const bench = await LedgerBench.make(timeoutMs);
  await bench.writer.warmUp?.();
  await bench.watch.warmUp?.();
  expect(bench.seen.map(({ change }) => change)).toEqual(['opened']);
  return bench;
}

/** Writes a record and waits until the watch delivers it. */
async function deliver(bench: LedgerBench): Promise<void> {
  await waitFor('an open watch', { timeoutMs: 15_000, intervalMs: 20 }, () =>
    Promise.resolve(bench.seen.at(-1)?.change === 'opened' ? { done: undefined } : { missing: 'it' }),
  );
  const watched = bench.watched();
  await bench.append();
  const reading = await watched;
  expect(reading).toBeDefined();
  expect(reading).not.toHaveProperty('failure');
}

async function closedAgain(bench: LedgerBench, reason: string): Promise<void> {
  await waitFor('the watch closed and opened', { timeoutMs: 15_000, intervalMs: 20 }, () => {
    const closed = bench.seen.findIndex(({ change, detail }) => change === 'closed' && detail === reason);
    const isOpen = closed !== -1 && bench.seen.length > closed + 1;
    return Promise.resolve(isOpen ? { done: undefined } : { missing: JSON.stringify(bench.seen) });
  });
}
