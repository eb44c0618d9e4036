// Creates the plan for v1.4.5, with choices that depend on the bundle's files.
import { readFile } from 'node:fs/promises';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { convertManifestToV14 } from '../plan/edits.ts';
import { type InstallPlanOptions, planV145Install, type V145InstallPlan } from '../plan/plan.ts';
import type { InstallChoices } from '../plan/row.ts';
import { type BundleFolder, matchingBundleFiles } from './bundle-folder.ts';

const MANIFESTS_FOLDER = new URL('../../../../fixtures/manifests/', import.meta.url);

/**
 * These packages are installed from the bundle if it has their RPMs. Otherwise they come from the distribution's repository, as in the
 * design document.
 */
const DISTRIBUTION_PACKAGES = ['etcd', 'keepalived'] as const;

export async function planV145ForBundle(
  topology: DescribedTopology,
  requested: Partial<InstallChoices>,
  bundle?: BundleFolder,
  devices?: InstallPlanOptions['devices'],
): Promise<V145InstallPlan> {
  const inBundle = DISTRIBUTION_PACKAGES.filter(
    (name) => bundle !== undefined && matchingBundleFiles(bundle, `${name}-*.rpm`).length > 0,
  );
  const choicesFromBundle = Object.fromEntries(inBundle.map((name) => [name, 'rpm'] as const));
  const manifests = {
    'logapi.yaml': await readManifestForV14('logapi.yaml'),
    'probe-pods.yaml': await readManifestForV14('probe-pods.yaml'),
  };
  const choices = { ...choicesFromBundle, ...requested };
  return planV145Install({ topology, choices, manifests, ...(devices && { devices }) });
}

async function readManifestForV14(name: string): Promise<string> {
  return convertManifestToV14(await readFile(new URL(name, MANIFESTS_FOLDER), 'utf8'));
}
