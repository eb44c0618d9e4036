// Behaviour shared by all watches on commands.
import { expect, test } from 'vitest';
import { ScriptedHost } from '../../../test/support/hosts/scripted-host.ts';
import { sharedClocks } from '../../../test/support/probes/shared-clocks.ts';
import { clockOriginNow, createRunClock } from '../../util/clock.ts';
import { startStreamMonitor, type StreamReader, type MonitoredStream } from './stream.ts';

const clock = createRunClock(clockOriginNow());
const time = { clock, clocks: sharedClocks(clock) };

/** Has started after the line "ready". */
class ReadyReader implements StreamReader {
  read(line: string): boolean {
    return line === 'ready';
  }

  finish(): void {
    return;
  }
}

test('a monitor that cannot start reports the last error of each host and stops retrying', async () => {
  const refusing = new ScriptedHost('a');
  const refused = "tcpdump: eth0: You don't have permission to capture on that device";
  refusing.opening = () => {
    setImmediate(() => refusing.ends({ exitCode: 1, stderr: '' }));
    return [refused];
  };
  const off = new ScriptedHost('b');
  off.isOff = true;
  const watched = (host: ScriptedHost): MonitoredStream => ({
    host,
    what: 'capture',
    argv: ['tcpdump'],
    open: () => new ReadyReader(),
  });
  const thrown: unknown = await startStreamMonitor(
    'capture',
    time,
    [watched(refusing), watched(off)],
    100,
  ).catch((error: unknown) => error);
  expect(thrown).toMatchObject({
    message: 'capture timed out after 100 ms',
    cause: {
      errors: [{ message: `a: capture ended: exit code 1 ${refused}` }, { message: 'b: host powered off' }],
    },
  });
  expect([refusing.attempts, off.attempts]).toEqual([1, 1]);
});

test('a permanent error is reported without waiting for the timeout', async () => {
  const refusing = new ScriptedHost('a');
  refusing.opening = () => {
    setImmediate(() => refusing.ends({ exitCode: 1, stderr: '' }));
    return ['(socket: Operation not permitted)'];
  };
  const startedAt = performance.now();
  const starting = startStreamMonitor(
    'capture',
    time,
    [
      {
        host: refusing,
        what: 'capture',
        argv: ['tcpdump'],
        open: () => new ReadyReader(),
        permanentErrors: /not permitted/,
      },
    ],
    20_000,
  );
  await expect(starting).rejects.toThrow('a: capture ended: exit code 1 (socket: Operation not permitted)');
  expect(performance.now() - startedAt).toBeLessThan(10_000);
  expect(refusing.attempts).toBe(1);
});
