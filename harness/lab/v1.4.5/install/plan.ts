// Creates the plan for v1.4.5, with choices that depend on the bundle's files.
import { readFile } from 'node:fs/promises';
import type { Plan } from '../../../domain/topology/topology.ts';
import { manifestOfThatAge } from '../plan/edits.ts';
import { type PlanOptions, planSeed, type SeedPlan } from '../plan/plan.ts';
import type { Choices } from '../plan/row.ts';
import { type BundleFolder, matchingFiles } from './bundle-folder.ts';

const MANIFESTS = new URL('../../../../fixtures/manifests/', import.meta.url);

/**
 * These packages are installed from the bundle if it has their RPMs. Otherwise they come from the distribution's repository, as in the
 * design document.
 */
const OF_THE_DISTRIBUTION = ['etcd', 'keepalived'] as const;

export async function planFor(
  topology: Plan,
  requested: Partial<Choices>,
  bundle?: BundleFolder,
  devices?: PlanOptions['devices'],
): Promise<SeedPlan> {
  const inBundle = OF_THE_DISTRIBUTION.filter(
    (name) => bundle !== undefined && matchingFiles(bundle, `${name}-*.rpm`).length > 0,
  );
  const settled = Object.fromEntries(inBundle.map((name) => [name, 'rpm'] as const));
  const manifests = {
    'logapi.yaml': await manifestNamed('logapi.yaml'),
    'probe-pods.yaml': await manifestNamed('probe-pods.yaml'),
  };
  const choices = { ...settled, ...requested };
  return planSeed({ topology, choices, manifests, ...(devices && { devices }) });
}

async function manifestNamed(name: string): Promise<string> {
  return manifestOfThatAge(await readFile(new URL(name, MANIFESTS), 'utf8'));
}
