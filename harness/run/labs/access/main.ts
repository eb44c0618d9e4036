// The process behind the kubeconfig of a lab. It outlives `holdfast up`, and ends when its folder or the lab is gone.
import { existsSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { providerKind } from '../../../lab/providers/providers.ts';
import type { TestbedDescriptor } from '../../../model/description.ts';
import { explainError } from '../../../util/errors.ts';
import { letTimePass } from '../../../util/wait.ts';
import { startApiProxy } from './api-proxy.ts';
import type { ProxyAnswer, ProxyOrder } from './kubeconfig.ts';

const FOLDER_LOOK_MS = 250;
const LAB_LOOK_MS = 5_000;

function answer(message: ProxyAnswer): void {
  if (process.connected) process.send?.(message);
}

async function serve({ descriptor, folder }: ProxyOrder): Promise<void> {
  setInterval(() => existsSync(folder) || process.exit(), FOLDER_LOOK_MS);
  try {
    const provider = await providerKind(descriptor.provider).open();
    const { observer } = await provider.attach(descriptor);
    const server = await startApiProxy(descriptor.topology, observer);
    answer({ port: (server.address() as AddressInfo).port });
  } catch (thrown) {
    answer({ error: explainError(thrown) });
    return;
  }
  while (await exists(descriptor)) await letTimePass(LAB_LOOK_MS);
  rmSync(folder, { recursive: true, force: true });
}

/** An engine that is slow or restarts may still have the lab, so only its answer counts. */
async function exists({ provider, runId }: TestbedDescriptor): Promise<boolean> {
  const labs = await providerKind(provider)
    .open()
    .then((opened) => opened.list())
    .catch(() => undefined);
  return labs?.some((one) => one.runId === runId) ?? true;
}

process.title = 'holdfast-proxy';
process.once('message', (order: ProxyOrder) => void serve(order));
