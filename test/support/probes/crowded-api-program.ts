// An apiserver with many pods that ends its watches again and again. It runs where the prober runs, as a single file. The first
// line of standard input is the number of pods; the answer says how to connect. It ends with its standard input.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { ScriptedApi } from './scripted-api.ts';
import { type Certificate, makeCertificate } from './scripted-servers.ts';

/** How the client connects. */
export interface CrowdedApi extends Certificate {
  readonly url: string;
}

const WATCH_MS = 1000;
/** Containers, volumes and managed fields of a usual pod. */
const FILLER = Array.from({ length: 60 }, (_, field) => ({ name: `field-${field}`, value: 'x'.repeat(60) }));

async function main(): Promise<void> {
  const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  const pods = Number((await lines.next()).value);
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-crowd-'));
  const certificate = await makeCertificate(folder, 'apiserver');
  await rm(folder, { recursive: true });
  const api = await ScriptedApi.start(certificate);
  for (let pod = 0; pod < pods; pod += 1) {
    const [name, labels] = [`shop-${pod % 500}-7d4b9c6f5`, { 'pod-template-hash': '7d4b9c6f5' }];
    const metadata = {
      name: `${name}-${pod}`,
      namespace: 'default',
      labels,
      ownerReferences: [{ kind: 'ReplicaSet', name, controller: true }],
    };
    const containerStatuses = [{ restartCount: 1, lastState: { terminated: { exitCode: 1 } } }];
    // Pods that are not restarted are no bystanders.
    for (const [path, restartPolicy] of [
      ['/workloads', 'Always'],
      ['/jobs', 'Never'],
    ] as const)
      api.put(path, {
        metadata,
        spec: { nodeName: `node-${pod % 100}`, containers: FILLER, restartPolicy },
        status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }], containerStatuses },
      });
  }
  setInterval(() => api.endWatches('end'), WATCH_MS);
  const access: CrowdedApi = { ...certificate, url: api.url };
  process.stdout.write(`${JSON.stringify(access)}\n`);
  await lines.next();
  process.exit(0);
}

await main();
