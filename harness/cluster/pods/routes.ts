// Reads the endpoints and external addresses of all Services, and the webhooks that can refuse an eviction.
import type * as k8s from '@kubernetes/client-node';
import { ignoreHttpStatus, listObjectsAtPath } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { SnapshotSection } from '../../domain/snapshot.ts';
import type { ClusterRoutes, ServiceFacts } from '../../domain/workloads/pods.ts';
import { InspectionCoverage } from '../inspection/coverage.ts';
import { hasMatchingRule, listWebhooks } from '../inspection/webhooks.ts';
import type { NodesByAddress } from './addresses.ts';

const ENDPOINT_SLICES_PATH = '/apis/discovery.k8s.io/v1/endpointslices';
/** The model of the control plane covers the apiservers. */
const API_SERVICE = 'default/kubernetes';
const POD_IDENTITY_LABELS = ['statefulset.kubernetes.io/pod-name', 'apps.kubernetes.io/pod-index'];
const EVICTION = { group: '', resource: 'pods/eviction', operations: ['CREATE'] };

interface ListedEndpoint {
  readonly service: string;
  readonly address: string;
  readonly node: string | undefined;
  readonly pod: string | undefined;
}

/** Never rejects. */
export function readRoutes(api: KubeApi, byAddress: NodesByAddress): Promise<SnapshotSection<ClusterRoutes>> {
  const read = async (): Promise<ClusterRoutes> => {
    const [services, endpoints, webhooks = []] = await Promise.all([
      listObjectsAtPath(api, '/api/v1/services', toListedService),
      readEndpoints(api),
      // The pods section reports a missing right to list webhooks.
      listWebhooks(api).catch(ignoreHttpStatus(403, 404)),
    ]);
    const byService = Map.groupBy(endpoints, ({ service }) => service);
    return {
      services: services
        .filter(({ name }) => name !== API_SERVICE)
        .map(({ name, addresses, namesPod }): ServiceFacts => ({
          name,
          ...(namesPod && { namesPod }),
          endpoints: (byService.get(name) ?? []).map(({ address, node, pod }) => ({
            node: node ?? byAddress.nodesOfAll([address])?.[0],
            pod,
          })),
          exposedBy: byAddress.nodesOfAll(addresses),
        })),
      evictionWebhooks: webhooks.flatMap(({ webhook }) =>
        hasMatchingRule(webhook, EVICTION) && namesSubresources(webhook.rules) ? webhook.name : [],
      ),
    };
  };
  return new InspectionCoverage().read('Services', read, 'list services and endpointslices');
}

/** The resource "*" does not include subresources, such as the eviction of a pod. */
function namesSubresources(rules: readonly k8s.V1RuleWithOperations[] = []): boolean {
  return rules.some(({ resources = [] }) => resources.some((one) => one.includes('/')));
}

function toListedService({ metadata, spec, status }: k8s.V1Service): {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly namesPod: boolean;
} {
  const balanced = (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => ip ?? hostname ?? []);
  return {
    name: `${metadata?.namespace ?? ''}/${metadata?.name ?? ''}`,
    addresses: [...(spec?.externalIPs ?? []), ...balanced],
    namesPod: POD_IDENTITY_LABELS.some((label) => label in (spec?.selector ?? {})),
  };
}

/** Releases before v1.21 have no EndpointSlices in this version of the API, so their Endpoints are read instead. */
async function readEndpoints(api: KubeApi): Promise<readonly ListedEndpoint[]> {
  const sliced = await listObjectsAtPath(api, ENDPOINT_SLICES_PATH, fromSlice).catch(ignoreHttpStatus(404));
  return (sliced ?? (await listObjectsAtPath(api, '/api/v1/endpoints', fromEndpoints))).flat();
}

/** With publishNotReadyAddresses, every endpoint is `ready`, and only `serving` shows the state of its pod. */
function fromSlice({ metadata, endpoints }: Partial<k8s.V1EndpointSlice>): readonly ListedEndpoint[] {
  const { namespace = '', labels } = metadata ?? {};
  const service = `${namespace}/${labels?.['kubernetes.io/service-name'] ?? ''}`;
  return (endpoints ?? [])
    .filter(({ conditions: is = {} }) => (is.serving ?? is.ready) !== false && !is.terminating)
    .map(({ addresses: [address = ''], nodeName: node, targetRef }) => ({
      service,
      address,
      node,
      pod: podNamedBy(targetRef, namespace),
    }));
}

function fromEndpoints({ metadata, subsets = [] }: k8s.V1Endpoints): readonly ListedEndpoint[] {
  const { namespace = '', name = '' } = metadata ?? {};
  return subsets
    .flatMap(({ addresses = [] }) => addresses)
    .map(({ ip: address, nodeName: node, targetRef }) => ({
      service: `${namespace}/${name}`,
      address,
      node,
      pod: podNamedBy(targetRef, namespace),
    }));
}

function podNamedBy(target: k8s.V1ObjectReference | undefined, namespace: string): string | undefined {
  return target?.kind === 'Pod' ? `${target.namespace ?? namespace}/${target.name ?? ''}` : undefined;
}
