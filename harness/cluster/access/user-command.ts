// Runs a command of the user's on this machine, with a kubeconfig for one cluster that exists only meanwhile.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { endpointPort } from '../../domain/facts.ts';
import {
  runShellCommand,
  type ShellCommand,
  type ShellCommandResult,
} from '../../util/processes/shell-command.ts';
import type { Cluster } from '../cluster.ts';
import { LOOPBACK_ADDRESS, type Relay, renderKubeconfig, startRelay } from './loopback.ts';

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
  const temporaryFolder = await mkdtemp(join(tmpdir(), 'holdfast-kubeconfig-'));
  let relay: Relay | undefined;
  try {
    relay = await startRelay(() => testbed.observer.dial(topology.vip.address, endpointPort(topology)));
    const server = `https://${LOOPBACK_ADDRESS}:${relay.port}`;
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
    relay?.close();
    await rm(temporaryFolder, { recursive: true, force: true });
  }
}
