import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { workbench } from '../../../test/support/hosts/stubbed-programs.ts';
import { LocalHost } from '../../hosts/local-host.ts';
import { sleepFor } from '../../util/wait.ts';
import { capturePacketsWhile } from './capture.ts';

const WANTED = { address: '127.0.0.1', filter: 'icmp' };

function hostWith(tcpdump: (wire: string) => string): { readonly host: LocalHost; readonly wire: string } {
  const { folder, program } = workbench();
  const wire = join(folder, 'wire');
  program('ip', 'echo 1: lo');
  program('tcpdump', tcpdump(wire));
  const env = { PATH: `${folder}:/usr/bin:/bin` };
  return { host: new LocalHost('here', WANTED.address, { env }), wire };
}

/** Like the real one, it misses what was sent before it listens. */
const slowToStart = (wire: string): string =>
  `sleep 0.5\n: > ${wire}\necho "tcpdump: listening on lo" >&2\nexec tail -f ${wire}`;

test('packets are sent when a capture that is slow to start listens', async () => {
  const { host, wire } = hostWith(slowToStart);
  const lines = await capturePacketsWhile(host, WANTED, async () => {
    appendFileSync(wire, 'proto ICMP\n');
    await sleepFor(1_000);
  });
  expect(lines).toContain('proto ICMP');
});

test('a sender that fails ends the capture with its error', async () => {
  const { host } = hostWith(slowToStart);
  await expect(
    capturePacketsWhile(host, WANTED, () => Promise.reject(new Error('no socat'))),
  ).rejects.toThrow('no socat');
});

test('a capture that does not start is an error, not one without packets', async () => {
  const { host } = hostWith(() => 'echo "lo: Operation not permitted" >&2\nexit 1');
  await expect(capturePacketsWhile(host, WANTED, () => Promise.resolve())).rejects.toThrow(
    'tcpdump did not start on here: lo: Operation not permitted',
  );
});
