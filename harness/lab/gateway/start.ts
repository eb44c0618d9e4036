// Starts the gateway of a lab: its router, its name server, and its only way to download.
import { isIPv4 } from 'node:net';
import { hostsOfLab, type Description, type TestbedDescriptor } from '../../domain/description.ts';
import { sideMachineAddresses } from '../../domain/topology/addresses.ts';
import { requireDescribedTopology } from '../../domain/topology/topology.ts';
import type { Host } from '../../hosts/host.ts';
import type { Provider } from '../../hosts/provider.ts';
import { EnvironmentError, HoldfastError } from '../../util/errors.ts';
import type { PassingCommands } from '../../util/passed-secrets.ts';
import { bundleProgram } from '../../util/processes/bundle.ts';
import { RELAY_NODE_FLAGS } from '../../util/processes/node-flags.ts';
import { startDetachedProcess } from '../../util/processes/own-process.ts';
import { waitFor } from '../../util/wait.ts';
import { makeLabFolder } from '../providers/lab-folder.ts';
import {
  AUTHORITY_KEY,
  AUTHORITY_PATH,
  GATEWAY_FOLDER,
  GATEWAY_PORT,
  type InsideSettings,
  SITE_KEY,
} from './inside/protocol.ts';
import type { GatewayOrder } from './main.ts';

export interface Gateway {
  readonly address: string;
  /** The certificate of the authority that the hosts must trust. */
  readonly authority: string;
}

const INSIDE_PROGRAM_URL = new URL('inside/main.ts', import.meta.url);
const INSIDE_PROGRAM_PATH = `${GATEWAY_FOLDER}/gateway.mjs`;
const PRINT_AUTHORITY_SCRIPT = `! ss -Hltn sport = ${GATEWAY_PORT} | grep -q . || cat ${AUTHORITY_PATH}`;
/** The process on this machine ends with the one in the lab. */
const STOP_SCRIPT = `pkill -f '^node .*${INSIDE_PROGRAM_PATH}'
while ss -Hltn sport = ${GATEWAY_PORT} | grep -q .; do sleep 0.05; done`;
/**
 * The arguments are the gateway's address and the addresses that the user has listed. Other private addresses stay
 * unreachable, because those of a cluster's pods and Services end here too while a host lacks their routes.
 */
const ROUTER_SCRIPT = `ip route flush default
iptables -t nat -F PREROUTING
redirect() {
  iptables -t nat -A PREROUTING -d "$1" -p udp --dport 53 -j REDIRECT
  iptables -t nat -A PREROUTING -d "$1" -p tcp ! --dport 53 -j REDIRECT --to-ports ${GATEWAY_PORT}
}
for address; do redirect "$address"; done
for network in 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 100.64.0.0/10 169.254.0.0/16 198.18.0.0/15; do
  iptables -t nat -A PREROUTING -d $network -j RETURN
done
redirect 0.0.0.0/0`;

/** Returns the names that production's DNS is taken to have: each host with and without its domain, and those that the topology lists. */
export function addressesByName(lab: Description): Readonly<Record<string, string>> {
  const ofHosts = hostsOfLab(lab).flatMap(({ name, address }) =>
    [name.replace(/\..*/, ''), name].map((one) => [one, address] as const),
  );
  const listed = Object.entries(lab.observer.names ?? {}).map(
    ([name, address]) => [name.toLowerCase(), address] as const,
  );
  return Object.fromEntries([...ofHosts, ...listed]);
}

async function openGatewayHost(descriptor: TestbedDescriptor, provider: Provider): Promise<Host> {
  const machine = await provider.openGatewayMachine?.(descriptor);
  if (!machine) throw new HoldfastError(`the provider ${provider.name} has no gateway`);
  return machine.host;
}

/** The certificate and the keys, by their paths. */
export type AuthorityFiles = Readonly<Record<string, string>>;

export async function readAuthorityFiles(
  descriptor: TestbedDescriptor,
  provider: Provider,
): Promise<AuthorityFiles> {
  const host = await openGatewayHost(descriptor, provider);
  const files = [AUTHORITY_PATH, AUTHORITY_KEY, SITE_KEY].map(
    async (path) => [path, (await host.download(path)).toString()] as const,
  );
  return Object.fromEntries(await Promise.all(files));
}

/** Gives a gateway that has yet to start the authority that its hosts trust. */
export async function restoreAuthorityFiles(
  descriptor: TestbedDescriptor,
  provider: Provider,
  files: AuthorityFiles,
): Promise<void> {
  const host = await openGatewayHost(descriptor, provider);
  await Promise.all(Object.entries(files).map(([path, text]) => host.upload(path, text, { mode: 0o600 })));
}

/** Returns an empty text unless the gateway is running. */
async function readAuthority(host: Host, signal?: AbortSignal): Promise<string> {
  return (await host.run(['sh', '-c', PRINT_AUTHORITY_SCRIPT], { ...(signal && { signal }) })).stdout;
}

export class GatewayEndedError extends EnvironmentError {
  constructor() {
    super("holdfast's gateway has ended, so the lab lost its downloads and its name server", {
      hint: 'check whether the process holdfast-gateway was killed, or ran out of memory or disk space; then run the command again',
    });
  }
}

/**
 * Call this before a command or a cluster gets the blame for a failure.
 * @throws GatewayEndedError
 */
export async function requireGateway(descriptor: TestbedDescriptor, provider: Provider): Promise<void> {
  if ((await readAuthority(await openGatewayHost(descriptor, provider))) === '')
    throw new GatewayEndedError();
}

/**
 * Starts the gateway unless it is running. It ends with the lab.
 * @param runbook the commands of a drill, if they are about to run
 */
export async function ensureGateway(
  descriptor: TestbedDescriptor,
  provider: Provider,
  signal: AbortSignal,
  runbook?: PassingCommands,
): Promise<Gateway> {
  const host = await openGatewayHost(descriptor, provider);
  const topology = requireDescribedTopology(descriptor.topology);
  const { downloads: listed = [] } = topology;
  const address = sideMachineAddresses(topology).gateway;
  // A running gateway does not know the secrets of a runbook, and would record them.
  if (runbook?.commands.some(({ variables, paths }) => variables.length + paths.length > 0))
    await host.run(['sh', '-c', STOP_SCRIPT], { signal });
  const running = await readAuthority(host, signal);
  if (running !== '') return { address, authority: running };
  await Promise.all([
    makeLabFolder(descriptor.runId),
    host.run(['sh', '-euc', ROUTER_SCRIPT, 'sh', address, ...listed.filter((site) => isIPv4(site))], {
      signal,
    }),
    bundleProgram(INSIDE_PROGRAM_URL).then((program) => host.upload(INSIDE_PROGRAM_PATH, program)),
  ]);
  const settings: InsideSettings = { address, names: addressesByName(topology), listed };
  const passing = [topology.provision ?? [], runbook ?? []].flat();
  const order: GatewayOrder = {
    descriptor,
    variables: passing.flatMap(({ commands }) => commands.flatMap(({ variables }) => variables)),
    passing,
    argv: ['node', ...RELAY_NODE_FLAGS, INSIDE_PROGRAM_PATH, JSON.stringify(settings)],
  };
  await startDetachedProcess('gateway', order);
  return waitFor('the gateway of the lab', { timeoutMs: 60_000, intervalMs: 50, signal }, async () => {
    const authority = await readAuthority(host, signal);
    return authority === '' ? { missing: 'it does not listen' } : { done: { address, authority } };
  });
}
