// Deploys a sample workload in labs, to show how maintenance affects bystanders.
import { readFile } from 'node:fs/promises';
import type { Cluster } from '../cluster/cluster.ts';
import { kubectlCommandOf } from '../domain/facts.ts';

const BYSTANDER_MANIFEST = new URL('../../fixtures/manifests/witness.yaml', import.meta.url);

async function kubectlOnBystanderManifest(
  { topology, masters: [host] }: Cluster,
  args: string,
): Promise<void> {
  if (!topology.cluster.isLab || !topology.cluster.hasWorkload) return;
  const stdin = await readFile(BYSTANDER_MANIFEST, 'utf8');
  await host?.run(['sh', '-c', `${kubectlCommandOf(topology)} ${args} --filename -`], {
    stdin,
    timeoutMs: 100_000,
  });
}

export async function deployBystanderWorkload(cluster: Cluster): Promise<void> {
  await kubectlOnBystanderManifest(cluster, 'apply');
  await kubectlOnBystanderManifest(cluster, 'rollout status --timeout=90s');
}

export function removeBystanderWorkload(cluster: Cluster): Promise<void> {
  return kubectlOnBystanderManifest(cluster, 'delete --ignore-not-found');
}
