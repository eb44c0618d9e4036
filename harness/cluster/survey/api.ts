// Checks that an attached cluster's API serves every resource holdfast uses, so that no scenario fails with a 404 later.
import type { V1APIGroupList, V1APIResourceList } from '@kubernetes/client-node';
import { findAt } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import { type Distribution, DISTRIBUTIONS } from '../../domain/distributions.ts';
import { electionPath } from '../../domain/facts.ts';
import { electionIn, type RenewedObject } from '../../domain/heartbeats.ts';
import type { ReleaseFacts } from '../../domain/release-facts.ts';
import { EnvironmentError } from '../../util/errors.ts';

/** The verbs that holdfast uses, by API path and resource. */
type Wanted = Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;

function wantedOf({ workloads, elections }: ReleaseFacts): Wanted {
  const [group = '', resource = ''] = elections.split('/namespaces/kube-system/');
  const core = {
    namespaces: ['create', 'delete'],
    configmaps: ['create', 'list', 'watch', 'deletecollection'],
    nodes: ['list', 'watch'],
    pods: ['list', 'watch'],
    services: ['get'],
  };
  const renewed = { [resource]: ['get', 'list', 'watch'] };
  return {
    [workloads]: { deployments: ['get', 'list', 'update'], daemonsets: ['list'] },
    [group]: renewed,
    '/api/v1': { ...core, ...(group === '/api/v1' && renewed) },
  };
}

/** The leases of the leaders that scenarios target. A cluster may be configured to use other lock types or names. */
const ELECTIONS = ['kube-controller-manager', 'kube-scheduler'];

/** @throws EnvironmentError that lists the missing resources and the available API versions */
export async function requireApi(api: Api, release: ReleaseFacts): Promise<void> {
  const wanted = Object.entries(wantedOf(release));
  const lacking = (
    await Promise.all(wanted.map(([path, resources]) => lackingOf(api, path, resources)))
  ).flat();
  if (lacking.length === 0) return;
  throw new EnvironmentError(`the API lacks resources that holdfast needs: ${lacking.join('; ')}`, {
    hint: 'compare with kubectl api-versions and kubectl api-resources --verbs=list,watch -o wide',
  });
}

/**
 * Returns the duration in seconds of each leader-election lease: 0 if the lease states no duration, and undefined if the lease does not
 * exist.
 */
export async function leaseSecondsOf(
  api: Api,
  release: ReleaseFacts,
  row: Distribution = DISTRIBUTIONS.kubeadm,
): Promise<Readonly<Record<string, number | undefined>>> {
  const found = ELECTIONS.map(async (name) => {
    const lease = await findAt<RenewedObject>(api, electionPath(release, row, name));
    return [name, lease && electionIn(lease).durationS] as const;
  });
  return Object.fromEntries(await Promise.all(found));
}

async function lackingOf(api: Api, path: string, resources: Wanted[string]): Promise<readonly string[]> {
  const list = await findAt<V1APIResourceList>(api, path);
  if (!list) return [`${path.replace(/^\/apis?\//, '')} (${await versionsOf(api, path)})`];
  return Object.entries(resources).flatMap(([name, wanted]) => {
    const found = list.resources.find((one) => one.name === name);
    if (!found) return [`${name} in ${path}`];
    // Old Kubernetes releases do not list verbs, so all verbs are assumed to be supported.
    const { verbs = wanted } = found as { readonly verbs?: readonly string[] };
    const without = wanted.filter((verb) => !verbs.includes(verb));
    return without.length === 0 ? [] : [`${name} in ${path} (missing verbs: ${without.join(', ')})`];
  });
}

/** Describes which versions of the path's API group the server offers. */
async function versionsOf(api: Api, path: string): Promise<string> {
  const list = await findAt<V1APIGroupList>(api, '/apis');
  const found = list?.groups.find(({ name }) => path.startsWith(`/apis/${name}/`));
  return found
    ? `available: ${found.versions.map(({ version }) => version).join(', ')}`
    : 'no other version available';
}
