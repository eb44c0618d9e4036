// The proxy process that a lab's kubeconfig points to. It keeps running after `holdfast up`, and exits when its folder or the lab is gone.
import { existsSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { providerDefinition } from '../../../lab/providers/providers.ts';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { explainError } from '../../../util/errors.ts';
import { sleepFor } from '../../../util/wait.ts';
import { startApiProxy } from './api-proxy.ts';
import type { ProxyStartReply, ProxyStartMessage } from './kubeconfig.ts';

const FOLDER_POLL_INTERVAL_MS = 250;
const LAB_POLL_INTERVAL_MS = 5_000;
/**
 * The proxy exits only after the provider has not answered for this long, because a slow or restarting Docker Engine may still have the
 * lab.
 */
const MAX_PROVIDER_SILENCE_MS = 120_000;

function replyToParent(message: ProxyStartReply): void {
  if (process.connected) process.send?.(message);
}

async function runProxy({ descriptor, folder }: ProxyStartMessage): Promise<void> {
  setInterval(() => existsSync(folder) || process.exit(), FOLDER_POLL_INTERVAL_MS);
  try {
    const provider = await providerDefinition(descriptor.provider).open();
    const { observer } = await provider.attach(descriptor);
    const server = await startApiProxy(descriptor.topology, observer);
    replyToParent({ port: (server.address() as AddressInfo).port });
  } catch (thrown) {
    replyToParent({ error: explainError(thrown) });
    return;
  }
  await waitUntilLabIsGone(descriptor);
  rmSync(folder, { recursive: true, force: true });
}

async function waitUntilLabIsGone({ provider, runId }: TestbedDescriptor): Promise<void> {
  for (let silentMs = 0; silentMs < MAX_PROVIDER_SILENCE_MS;) {
    await sleepFor(LAB_POLL_INTERVAL_MS);
    const labs = await providerDefinition(provider)
      .open()
      .then((opened) => opened.list())
      .catch(() => undefined);
    if (labs?.every((one) => one.runId !== runId)) return;
    silentMs = labs ? 0 : silentMs + LAB_POLL_INTERVAL_MS;
  }
}

process.title = 'holdfast-proxy';
process.once('message', (order: ProxyStartMessage) => void runProxy(order));
