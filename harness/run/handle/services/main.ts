// The process that forwards the connections of `url`. The owner of the lab cannot do that, because it is blocked while it judges a
// scenario and writes the reports, and clients would time out.
import { once } from 'node:events';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { providerDefinition } from '../../../lab/providers/providers.ts';
import { connectToCluster } from '../../testbeds/find.ts';
import { toSentError } from '../protocol.ts';
import type { RelayAnswer, RelayCall } from './process.ts';
import { ServiceRelays } from './relays.ts';

/** The first call connects to the lab. */
const shared: { relays?: Promise<ServiceRelays> } = {};

async function open(descriptor: TestbedDescriptor): Promise<ServiceRelays> {
  const provider = await providerDefinition(descriptor.provider).open();
  return new ServiceRelays(await connectToCluster(await provider.attach(descriptor)));
}

async function answer({ id, descriptor, ...call }: RelayCall): Promise<RelayAnswer> {
  try {
    const opened = await (shared.relays ??= open(descriptor));
    return { id, value: await ('url' in call ? opened.url(call.url) : opened.avoid(call.avoid)) };
  } catch (thrown) {
    return { id, error: toSentError(thrown) };
  }
}

process.title = 'holdfast-relays';
// The owner decides when this process ends.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => undefined);
process.on('message', (call: RelayCall) => {
  void answer(call).then(
    (one) => process.connected && process.send?.(one, undefined, undefined, () => undefined),
  );
});
if (process.connected) await once(process, 'disconnect');
await shared.relays?.then((opened) => opened.close()).catch(() => undefined);
process.exit();
