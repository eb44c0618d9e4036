// Runs a command of the user's on this machine, with a kubeconfig for one cluster that exists only meanwhile.
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { endpointPort } from '../../domain/facts.ts';
import {
  runShellCommand,
  type ShellCommand,
  type ShellCommandResult,
} from '../../util/processes/shell-command.ts';
import type { Cluster } from '../cluster.ts';
import { LOOPBACK_ADDRESS, pipeClientToApiserver, renderKubeconfig } from './loopback.ts';

/** With these variables, Helm, Terraform or a client in a pod would prefer another cluster or namespace to that of KUBECONFIG. */
const OTHER_CLUSTER_VARIABLE =
  /^(HELM(FILE)?_(KUBE|NAMESPACE$)|KUBERNETES_(SERVICE_|PORT|MASTER$)|K8S_AUTH_|KUBE_(CONFIG|CTX|HOST$|TOKEN$|CLIENT_|CLUSTER_))/;

/**
 * The kubeconfig names a port on this machine instead of the VIP and a proxy. A client that ignores proxy-url would otherwise connect to
 * the production cluster whose addresses a lab has.
 */
export async function runUserCommand(
  { topology, testbed, credentials }: Pick<Cluster, 'topology' | 'testbed' | 'credentials'>,
  command: ShellCommand,
  signal: AbortSignal,
  variables: Readonly<Record<string, string>> = {},
): Promise<ShellCommandResult> {
  const clients = new Set<Socket>();
  const relay = createServer({ noDelay: true }, (client) => {
    clients.add(client.on('error', () => undefined).on('close', () => clients.delete(client)));
    testbed.observer.dial(topology.vip.address, endpointPort(topology)).then(
      (apiserver) => pipeClientToApiserver(client, apiserver),
      () => client.destroy(),
    );
  });
  const temporaryFolder = await mkdtemp(join(tmpdir(), 'holdfast-kubeconfig-'));
  try {
    await once(relay.listen(0, LOOPBACK_ADDRESS), 'listening');
    const server = `https://${LOOPBACK_ADDRESS}:${(relay.address() as AddressInfo).port}`;
    const kubeconfig = join(temporaryFolder, 'config');
    await writeFile(kubeconfig, renderKubeconfig(topology, credentials, { server }), { mode: 0o600 });
    const env = {
      ...Object.fromEntries(
        Object.entries(process.env).filter(([name]) => !OTHER_CLUSTER_VARIABLE.test(name)),
      ),
      ...variables,
      KUBECONFIG: kubeconfig,
      // kubectl would leave a cache for each port in the user's home.
      KUBECACHEDIR: temporaryFolder,
    };
    return await runShellCommand(command, { env, temporaryFolder, signal });
  } finally {
    relay.close();
    for (const client of clients) client.destroy();
    await rm(temporaryFolder, { recursive: true, force: true });
  }
}
