// Deploys a sample workload in labs, to show how maintenance affects bystanders.
import { readFile } from 'node:fs/promises';
import type { Cluster } from '../cluster/cluster.ts';
import { kubectlOf } from '../domain/facts.ts';

const MANIFEST = new URL('../../fixtures/manifests/witness.yaml', import.meta.url);

async function kubectl({ topology, masters: [host] }: Cluster, words: string): Promise<void> {
  if (!topology.cluster.isLab || !topology.cluster.hasWorkload) return;
  const stdin = await readFile(MANIFEST, 'utf8');
  await host?.run(['sh', '-c', `${kubectlOf(topology)} ${words} --filename -`], {
    stdin,
    timeoutMs: 100_000,
  });
}

export async function addWitness(cluster: Cluster): Promise<void> {
  await kubectl(cluster, 'apply');
  await kubectl(cluster, 'rollout status --timeout=90s');
}

export function removeWitness(cluster: Cluster): Promise<void> {
  return kubectl(cluster, 'delete --ignore-not-found');
}
