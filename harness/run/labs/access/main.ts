// The proxy process that a lab's kubeconfig points to. It keeps running after `holdfast up`, and exits when its folder or the lab is gone.
import { existsSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { providerKind } from '../../../lab/providers/providers.ts';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { explainError } from '../../../util/errors.ts';
import { letTimePass } from '../../../util/wait.ts';
import { startApiProxy } from './api-proxy.ts';
import type { ProxyAnswer, ProxyOrder } from './kubeconfig.ts';

const FOLDER_LOOK_MS = 250;
const LAB_LOOK_MS = 5_000;
/**
 * The proxy exits only after the provider has not answered for this long, because a slow or restarting Docker Engine may still have the
 * lab.
 */
const SILENCE_MS = 120_000;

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
  await awaitEnd(descriptor);
  rmSync(folder, { recursive: true, force: true });
}

async function awaitEnd({ provider, runId }: TestbedDescriptor): Promise<void> {
  for (let silentMs = 0; silentMs < SILENCE_MS;) {
    await letTimePass(LAB_LOOK_MS);
    const labs = await providerKind(provider)
      .open()
      .then((opened) => opened.list())
      .catch(() => undefined);
    if (labs?.every((one) => one.runId !== runId)) return;
    silentMs = labs ? 0 : silentMs + LAB_LOOK_MS;
  }
}

process.title = 'holdfast-proxy';
process.once('message', (order: ProxyOrder) => void serve(order));
