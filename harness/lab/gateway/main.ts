// The process behind a lab's gateway. It outlives the run that started it, because pods pull images for as long as the lab exists.
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http2';
import { setDefaultCACertificates } from 'node:tls';
import { hostsOfLab, type TestbedDescriptor } from '../../domain/description.ts';
import { explainError } from '../../util/errors.ts';
import { keepPassedSecret, keepVariablesSecret, type PassingCommands } from '../../util/passed-secrets.ts';
import { proxyEnvVariables } from '../../util/proxy.ts';
import { providerDefinition } from '../providers/providers.ts';
import { cacheSettings, DownloadCache } from './cache.ts';
import { Downloader } from './downloader.ts';
import { downloadRecordPath, type DownloadRecord, readDownloads } from './record.ts';
import { Relay } from './relay.ts';
import { secretsAmong } from './requests.ts';
import { authoritiesOf } from './transport.ts';
import { Upstream } from './upstream.ts';

export interface GatewayOrder {
  readonly descriptor: TestbedDescriptor;
  /** The command that starts the gateway's part inside the lab. */
  readonly argv: readonly string[];
  /** The names of the variables that the user's commands get. */
  readonly variables: readonly string[];
  /** The commands whose key `with` names files. No record may contain their values either. */
  readonly passing?: readonly PassingCommands[];
}

/** By default, HTTP/2 ends a connection on which many streams are cancelled, and every client that leaves cancels one. */
const CONNECTION_LIMITS = { maxSessionMemory: 1_000, streamResetBurst: 2 ** 30, streamResetRate: 2 ** 30 };

async function serve({ descriptor, argv, variables, passing = [] }: GatewayOrder): Promise<void> {
  const { downloads: listed = [] } = descriptor.topology;
  for (const commands of passing) keepPassedSecret(commands, hostsOfLab(descriptor.topology));
  keepVariablesSecret(variables);
  // Node.js verifies a proxy with its default authorities.
  if (proxyEnvVariables().HTTPS_PROXY?.startsWith('https:'))
    setDefaultCACertificates(authoritiesOf(process.env));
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
  const secrets = secretsAmong(variables, process.env);
  const relay = new Relay({ listed, secrets, downloader, record, earlier: readDownloads(descriptor.runId) });
  const provider = await providerDefinition(descriptor.provider).open();
  const machine = await provider.openGatewayMachine?.(descriptor);
  if (!machine) throw new Error(`the provider ${provider.name} has no gateway`);
  const connection = await machine.connect(argv, () => process.exit());
  // The lab would lose its name server too, so an error with one download must not end this process.
  process.on('uncaughtException', (error) => relay.recordOwnError(error));
  const server = createServer(CONNECTION_LIMITS, (request, response) => void relay.serve(request, response));
  server.emit('connection', connection);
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
