// The process that owns the lab of a handle. If the handle's process ends without `stop`, it heals, writes the reports and cleans up.
import { HoldfastError, InterruptedError } from '../../util/errors.ts';
import { LabOwner } from './owner.ts';
import type { HandleMessage, OwnerMessage } from './protocol.ts';

function send(message: OwnerMessage, sent: () => void = () => undefined): void {
  if (process.connected) process.send?.(message, undefined, undefined, sent);
  else sent();
}

const owner = new LabOwner(send, (last) => new Promise(() => send(last, () => process.exit())));

process.title = 'holdfast-lab';
process.on('message', (message: HandleMessage) => owner.receive(message));
process.on('disconnect', () => owner.interrupt(new HoldfastError('the tests have ended without stop()')));
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.on(signal, () => owner.interrupt(new InterruptedError(signal)));
// The pipe is closed when the tests have ended. A failed write must not end this process before it has cleaned up.
process.stderr.on('error', () => undefined);
// The tests may have ended while this module was loading.
if (!process.connected) process.exit();
