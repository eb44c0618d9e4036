// The process behind a lab's gateway. It outlives the run that started it, because pods pull images for as long as the lab exists.
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http2';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { explainError } from '../../util/errors.ts';
import { providerDefinition } from '../providers/providers.ts';
import { cacheSettings, DownloadCache } from './cache.ts';
import { Downloader } from './downloader.ts';
import { downloadRecordPath, type DownloadRecord } from './record.ts';
import { Relay } from './relay.ts';
import { secretsAmong } from './requests.ts';
import { Upstream } from './upstream.ts';

export interface GatewayOrder {
  readonly descriptor: TestbedDescriptor;
  /** The command that starts the gateway's part inside the lab. */
  readonly argv: readonly string[];
  /** The names of the variables that the user's commands get. */
  readonly variables: readonly string[];
}

async function serve({ descriptor, argv, variables }: GatewayOrder): Promise<void> {
  const { downloads: listed = [] } = descriptor.topology;
  const record = (one: DownloadRecord): void => {
    try {
      appendFileSync(downloadRecordPath(descriptor.runId), `${JSON.stringify(one)}\n`);
    } catch (thrown) {
      // Nothing may be downloaded without a record.
      process.exit((thrown as NodeJS.ErrnoException).code === 'ENOENT' ? 0 : 1);
    }
  };
  const cache = await DownloadCache.open(cacheSettings());
  const downloader = new Downloader(new Upstream({ listed, env: process.env }), cache);
  const relay = new Relay({ listed, secrets: secretsAmong(variables, process.env), downloader, record });
  const provider = await providerDefinition(descriptor.provider).open();
  const machine = await provider.openGatewayMachine?.(descriptor);
  if (!machine) throw new Error(`the provider ${provider.name} has no gateway`);
  const connection = await machine.connect(argv, () => process.exit());
  createServer({ maxSessionMemory: 1_000 }, (request, response) => void relay.serve(request, response)).emit(
    'connection',
    connection,
  );
}

process.title = 'holdfast-gateway';
process.once('message', (order: GatewayOrder) => {
  const reply = (message: { readonly error?: string }): unknown =>
    process.connected && process.send?.(message);
  serve(order).then(
    () => reply({}),
    (thrown: unknown) => reply({ error: explainError(thrown) }),
  );
});
