import { expect, test } from 'vitest';
import { FakeHost } from '../../test/support/hosts/fake-host.ts';
import { waitForSystemd } from './systemd.ts';

const STATE_COMMAND = 'systemctl is-system-running --wait';

test('retries while the bus of systemd is not available yet', async () => {
  let polls = 0;
  const host = new FakeHost().when(STATE_COMMAND, () =>
    ++polls < 3 ? { exitCode: 1, stderr: 'Failed to connect to bus' } : { stdout: 'running\n' },
  );
  await waitForSystemd(host, { timeoutMs: 5000 });
  expect(polls).toBe(3);
});

test('reports the failed units of a degraded host', async () => {
  const host = new FakeHost('10-10-102-91.master')
    .when(STATE_COMMAND, { exitCode: 1, stdout: 'degraded\n' })
    .when('systemctl list-units --failed', {
      stdout: 'etcd.service loaded failed failed etcd\nssh.service loaded failed failed ssh\n',
    });
  await expect(waitForSystemd(host, { timeoutMs: 5000 })).rejects.toThrow(
    '10-10-102-91.master is up but degraded: failed units: etcd.service, ssh.service',
  );
});

test('reports the last state of a host that does not boot', async () => {
  const host = new FakeHost('n1').when(STATE_COMMAND, { exitCode: 1, stdout: 'starting\n' });
  await expect(waitForSystemd(host, { timeoutMs: 300 })).rejects.toThrow(
    'timed out after 300 ms waiting for systemd on n1: starting',
  );
});

test('accepts a degraded host if configured', async () => {
  const host = new FakeHost().when(STATE_COMMAND, { exitCode: 1, stdout: 'degraded\n' });
  await waitForSystemd(host, { timeoutMs: 5000, accepts: 'degraded' });
});

test('polls a systemd without --wait', async () => {
  let polls = 0;
  const host = new FakeHost()
    .when(STATE_COMMAND, { exitCode: 1, stderr: "systemctl: unrecognized option '--wait'\n" })
    .when(
      (argv) => argv.at(-1) === 'is-system-running',
      () => (++polls < 3 ? { exitCode: 1, stdout: 'starting\n' } : { stdout: 'running\n' }),
    );
  await waitForSystemd(host, { timeoutMs: 5000 });
  expect(polls).toBe(3);
});
