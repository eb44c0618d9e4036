// Writes the kubeconfig with which the user reaches a lab. It points to the lab's VIP, through a proxy on this machine's loopback
// interface.
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { LOOPBACK_ADDRESS, renderKubeconfig } from '../../../cluster/access/loopback.ts';
import { readCredentialsFromAnyHost } from '../../../cluster/host-credentials.ts';
import { readProcessIdentity, isProcessAlive, type ProcessIdentity } from '../../../hosts/processes.ts';
import type { Testbed } from '../../../hosts/provider.ts';
import { stateDirectory } from '../../../hosts/state-directory.ts';
import { hostsWithRole, type TestbedDescriptor } from '../../../domain/description.ts';
import { endpointUrl } from '../../../domain/facts.ts';
import { EnvironmentError } from '../../../util/errors.ts';
import { startDetachedProcess } from '../../../util/processes/own-process.ts';
import { waitFor } from '../../../util/wait.ts';

const [KUBECONFIG_FILE, PROXY_PROCESS_FILE] = ['kubeconfig', 'proxy.json'];
const PROXY_EXIT_TIMEOUT_MS = 10_000;

export interface ProxyStartMessage {
  readonly descriptor: TestbedDescriptor;
  /** The folder that contains the kubeconfig. The proxy exits when the folder is deleted. */
  readonly folder: string;
}

export type ProxyStartReply = { readonly port: number } | { readonly error: string };

function labKubeconfigFolder(runId = ''): string {
  return resolve(stateDirectory(), 'access', runId);
}

/** Returns the path of the lab's kubeconfig, or undefined if `holdfast up` has not written one. */
export function findKubeconfig(runId: string): string | undefined {
  const path = join(labKubeconfigFolder(runId), KUBECONFIG_FILE);
  return existsSync(path) ? path : undefined;
}

/**
 * Starts the lab's proxy, and writes a kubeconfig that uses the proxy, unless the lab has both already.
 * @returns the path of the kubeconfig
 */
export async function openLabAccess(lab: Testbed): Promise<string> {
  const { descriptor } = lab;
  const { runId, topology } = descriptor;
  const folder = labKubeconfigFolder(runId);
  const [existing, proxy] = [findKubeconfig(runId), await readProxyIdentity(folder)];
  if (existing && proxy && (await isProcessAlive(proxy))) return existing;
  await closeLabAccess(runId);
  await mkdir(labKubeconfigFolder(), { recursive: true });
  await mkdir(folder, { mode: 0o700 });
  try {
    const masters = hostsWithRole(topology, 'master').map(({ name }) => lab.host(name));
    const [credentials, port] = await Promise.all([
      readCredentialsFromAnyHost(masters),
      startProxy({ descriptor, folder }),
    ]);
    const path = join(folder, KUBECONFIG_FILE);
    const route = { server: endpointUrl(topology), 'proxy-url': `http://${LOOPBACK_ADDRESS}:${port}` };
    await writeFile(path, renderKubeconfig(topology, credentials, route), { mode: 0o600 });
    return path;
  } catch (thrown) {
    await closeLabAccess(runId);
    throw new EnvironmentError(`the lab ${runId} is running, but has no kubeconfig`, {
      cause: thrown,
      hint: 'use holdfast exec master1 -- kubectl, or remove the lab with holdfast down',
    });
  }
}

async function startProxy(order: ProxyStartMessage): Promise<number> {
  const { port, pid } = await startDetachedProcess<{ readonly port: number }>('proxy', order);
  await writeFile(
    join(order.folder, PROXY_PROCESS_FILE),
    JSON.stringify((await readProcessIdentity(pid)) ?? null),
  );
  return port;
}

/**
 * Deletes the kubeconfig of one lab, or of all labs if `runId` is undefined, and waits until the proxy has exited. A second call does
 * nothing.
 */
export async function closeLabAccess(runId?: string): Promise<void> {
  const all = await readdir(labKubeconfigFolder()).catch((thrown: unknown) => {
    if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw thrown;
  });
  for (const folder of all.filter((one) => one === (runId ?? one)).map((one) => labKubeconfigFolder(one))) {
    const proxy = await readProxyIdentity(folder);
    await rm(folder, { recursive: true, force: true });
    if (!proxy) continue;
    const limit = { timeoutMs: PROXY_EXIT_TIMEOUT_MS, intervalMs: 50 };
    await waitFor("the end of the lab's proxy", limit, async () =>
      (await isProcessAlive(proxy)) ? { missing: `process ${proxy.pid} still runs` } : { done: undefined },
    );
  }
}

function readProxyIdentity(folder: string): Promise<ProcessIdentity | null> {
  return readFile(join(folder, PROXY_PROCESS_FILE), 'utf8')
    .then((text) => JSON.parse(text) as ProcessIdentity | null)
    .catch(() => null);
}
