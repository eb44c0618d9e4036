import { execFileSync } from 'node:child_process';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { runWithCrashMonitor } from './crash-monitor.ts';

const { signal } = new AbortController();
type Match = (argv: readonly string[]) => boolean;
const KUBELET: Match = (argv) => argv.join(' ').includes('NRestarts');
const APISERVER: Match = (argv) => argv.join(' ').includes('stat ');
const POD: Match = (argv) => argv.join(' ').includes('cut -d .');
const LOG: Match = (argv) => argv.join(' ').includes('panic');

/** A host where a program has been restarted this often at each look; the last number stays. */
function hostWith(program: Match, ...restarts: readonly string[]): FakeHost {
  const left = [...restarts];
  return new FakeHost('m1')
    .when('sh -c', {})
    .when(LOG, { stdout: 'E1222 no cgroup v1\n' })
    .when(program, () => ({ stdout: (left.length > 1 ? left.shift() : left[0]) ?? '' }));
}

describe('kubeadm', () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'setTimeout', 'performance'] }));
  afterEach(() => void vi.useRealTimers());

  test.each([
    ['kubelet', KUBELET, ['', '3', '4', '5', '6', '7']],
    ['kubelet', KUBELET, ['0', '0', '0', '1', '1', '1', '2']],
    ['kube-apiserver', APISERVER, ['', '1798000000', '1798000000', '1798000011', '1798000011', '1798000026']],
    ['kube-apiserver', POD, ['', '1798000000', '1798000004', '1798000011', '1798000026']],
  ] as const)('ends with the error of a %s that keeps crashing', async (name, program, restarts) => {
    let wasAborted = false;
    const work = (own: AbortSignal): Promise<never> =>
      new Promise(() => own.addEventListener('abort', () => (wasAborted = true)));
    const ended = expect(runWithCrashMonitor(hostWith(program, ...restarts), signal, work)).rejects.toThrow(
      `m1: ${name} cannot start: E1222 no cgroup v1`,
    );
    await vi.advanceTimersByTimeAsync(30_000);
    await ended;
    expect(wasAborted).toBe(true);
  });

  test.each([
    ['E0109 slow\nF0109 hook failed\nE0109 too late\nI0109 bye\n', 'F0109 hook failed'],
    ['E0109 slow\nE0109 no etcd\nI0109 bye\n', 'E0109 no etcd'],
    ['I0109 bye\n', 'it gives no reason'],
  ])('names the fatal error, or else the last one, of %j', async (input, reason) => {
    const host = hostWith(KUBELET, '1', '2', '3', '4', '5').when(LOG, ({ argv }) => ({
      stdout: execFileSync('sh', ['-c', `journalctl() { cat; }; ${argv[2]}`], { input, encoding: 'utf8' }),
    }));
    const work = (): Promise<never> => new Promise(() => undefined);
    const ended = expect(runWithCrashMonitor(host, signal, work)).rejects.toMatchObject({ reason });
    await vi.advanceTimersByTimeAsync(30_000);
    await ended;
  });

  test('goes on if kubelet restarts once or twice, or has no credentials yet', async () => {
    const host = hostWith(KUBELET, '', '', '7', '8', '9', '9');
    const done = runWithCrashMonitor(
      host,
      signal,
      () => new Promise((resolve) => void setTimeout(resolve, 60_000, 'joined')),
    );
    await vi.advanceTimersByTimeAsync(60_000);
    expect(await done).toBe('joined');
  });
});
