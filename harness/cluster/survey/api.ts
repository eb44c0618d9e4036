// Checks that an attached cluster's API serves every resource holdfast uses, so that no scenario fails with a 404 later.
import type { V1APIGroupList, V1APIResourceList } from '@kubernetes/client-node';
import { getObjectIfExists } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { type Distribution, DISTRIBUTIONS } from '../../domain/distributions.ts';
import { leaderElectionPath } from '../../domain/facts.ts';
import { parseLeaderElection, type LeaseLikeObject } from '../../domain/heartbeats.ts';
import type { ReleaseFacts } from '../../domain/release-facts.ts';
import { EnvironmentError } from '../../util/errors.ts';

/** The verbs that holdfast uses, by API path and resource. */
type RequiredApiResources = Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;

function requiredApiResources({ workloads, elections }: ReleaseFacts): RequiredApiResources {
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
const LEADER_ELECTION_LEASES = ['kube-controller-manager', 'kube-scheduler'];

/** @throws EnvironmentError that lists the missing resources and the available API versions */
export async function requireApiResources(api: KubeApi, release: ReleaseFacts): Promise<void> {
  const wanted = Object.entries(requiredApiResources(release));
  const lacking = (
    await Promise.all(wanted.map(([path, resources]) => findMissingResources(api, path, resources)))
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
export async function readLeaseDurationsS(
  api: KubeApi,
  release: ReleaseFacts,
  distribution: Distribution = DISTRIBUTIONS.kubeadm,
): Promise<Readonly<Record<string, number | undefined>>> {
  const found = LEADER_ELECTION_LEASES.map(async (name) => {
    const lease = await getObjectIfExists<LeaseLikeObject>(
      api,
      leaderElectionPath(release, distribution, name),
    );
    return [name, lease && parseLeaderElection(lease).durationS] as const;
  });
  return Object.fromEntries(await Promise.all(found));
}

async function findMissingResources(
  api: KubeApi,
  path: string,
  resources: RequiredApiResources[string],
): Promise<readonly string[]> {
  const list = await getObjectIfExists<V1APIResourceList>(api, path);
  if (!list) return [`${path.replace(/^\/apis?\//, '')} (${await describeAvailableVersions(api, path)})`];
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
async function describeAvailableVersions(api: KubeApi, path: string): Promise<string> {
  const list = await getObjectIfExists<V1APIGroupList>(api, '/apis');
  const found = list?.groups.find(({ name }) => path.startsWith(`/apis/${name}/`));
  return found
    ? `available: ${found.versions.map(({ version }) => version).join(', ')}`
    : 'no other version available';
}
