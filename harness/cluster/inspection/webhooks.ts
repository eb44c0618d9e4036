// Finds admission webhooks whose outage would block the writes that a cluster needs to recover.
import type * as k8s from '@kubernetes/client-node';
import { callTypedApi, listAllPages, ignoreHttpStatus } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import type { RequiredWebhook, WebhookSummary } from '../../domain/inspection.ts';
import type { PodWebhook } from '../../domain/workloads/pods.ts';
import { matchesSelector } from '../../domain/workloads/selectors.ts';

export type AdmissionWebhook = k8s.V1ValidatingWebhook | k8s.V1MutatingWebhook;

const SYSTEM_NAMESPACE = 'kube-system';

/** @throws HoldfastError if the user may not list webhook configurations */
export async function listWebhooks(
  api: KubeApi,
): Promise<readonly { webhook: AdmissionWebhook; where: string }[]> {
  const [validating, mutating] = await Promise.all([
    listAllPages(api, ({ admission }, page) => admission.listValidatingWebhookConfiguration(page)),
    listAllPages(api, ({ admission }, page) => admission.listMutatingWebhookConfiguration(page)),
  ]);
  return Object.entries({ validating, mutating }).flatMap(([kind, found]) =>
    found.flatMap(({ metadata, webhooks = [] }) =>
      webhooks.map((webhook) => ({
        webhook,
        where: `${kind}webhookconfigurations/${metadata?.name ?? ''} (${webhook.name})`,
      })),
    ),
  );
}

export async function readWebhooks(api: KubeApi): Promise<WebhookSummary> {
  const all = await listWebhooks(api);
  const namespaces = all.some(({ webhook }) => interceptsPodCreation(webhook))
    ? await listAllPages(api, ({ core }, page) => core.listNamespace(page)).catch(ignoreHttpStatus(403))
    : [];
  const required = await Promise.all(all.map((one) => assessWebhook(api, one, namespaces)));
  return { total: all.length, required: required.filter((one) => one !== undefined) };
}

/** Reads the in-cluster webhooks whose outage would block the creation of pods. The list is empty on releases without webhooks. */
export async function readPodWebhooks(api: KubeApi): Promise<readonly PodWebhook[]> {
  const all = ((await listWebhooks(api).catch(ignoreHttpStatus(404))) ?? []).map(({ webhook }) => webhook);
  const needed = all.filter((one) => one.failurePolicy !== 'Ignore' && interceptsPodCreation(one));
  if (needed.length === 0) return [];
  const namespaces = await listAllPages(api, ({ core }, page) => core.listNamespace(page)).catch(
    ignoreHttpStatus(403),
  );
  const found = needed.map(async ({ name, clientConfig: { service }, ...webhook }) => {
    if (!service || (await readWebhookBackend(api, service)).service === undefined) return [];
    const ready = (await readServiceEndpoints(api, service))?.filter(
      ({ conditions }) => conditions?.ready !== false,
    );
    return {
      name,
      namespaces: namespaces?.flatMap(({ metadata: { name: one = '', labels = {} } = {} }) =>
        matchesSelector(webhook.namespaceSelector, labels) ? one : [],
      ),
      selector: webhook.objectSelector,
      isConditional: (webhook.matchConditions ?? []).length > 0,
      backends: ready && [
        ...new Set(ready.map(({ targetRef }) => `${service.namespace}/${targetRef?.name ?? ''}`)),
      ],
    };
  });
  return (await Promise.all(found)).flat();
}

/** @param namespaces all namespaces of the cluster, or undefined if the user may not list them */
async function assessWebhook(
  api: KubeApi,
  { webhook, where }: { readonly webhook: AdmissionWebhook; readonly where: string },
  namespaces: readonly k8s.V1Namespace[] | undefined,
): Promise<RequiredWebhook | undefined> {
  // A missing failurePolicy means Fail, the default in admissionregistration.k8s.io/v1.
  if (webhook.failurePolicy === 'Ignore' || !matchesSelector(webhook.objectSelector, {})) return undefined;
  const { service } = webhook.clientConfig;
  const blocks = [
    ...(interceptsPodCreation(webhook) ? await describeBlockedPods(api, webhook, service?.namespace) : []),
    // The namespace selector does not apply to objects without a namespace.
    ...(hasMatchingRule(webhook, { group: '', resource: 'nodes', operations: ['CREATE', 'UPDATE'] })
      ? ['nodes']
      : []),
    ...(interceptsLeaseUpdates(webhook) && (await selectsNamespace(api, webhook, SYSTEM_NAMESPACE))
      ? [`leases in ${SYSTEM_NAMESPACE}`]
      : []),
  ];
  const hasNamespace = namespaces?.some(({ metadata }) =>
    matchesSelector(webhook.namespaceSelector, metadata?.labels ?? {}),
  );
  if (blocks.length === 0 && !(interceptsPodCreation(webhook) && hasNamespace !== false)) return undefined;
  return {
    name: webhook.name,
    where,
    blocks,
    ...(await readWebhookBackend(api, service)),
    isConditional: (webhook.matchConditions ?? []).length > 0,
  };
}

async function readWebhookBackend(
  api: KubeApi,
  service: k8s.AdmissionregistrationV1ServiceReference | undefined,
): Promise<Pick<RequiredWebhook, 'service' | 'readyOn'>> {
  if (!service) return { service };
  const { namespace, name } = service;
  // An endpoint without a `ready` condition counts as ready (see EndpointConditions in the API reference).
  const ready = (await readServiceEndpoints(api, service))?.filter(
    ({ conditions }) => conditions?.ready !== false,
  );
  const found =
    ready?.length === 0
      ? await callTypedApi(api, ({ core }) => core.readNamespacedService({ namespace, name })).catch(
          ignoreHttpStatus(403, 404),
        )
      : undefined;
  if (found?.spec?.type === 'ExternalName') return { service: undefined };
  return { service: `${namespace}/${name}`, readyOn: ready?.map(({ nodeName = '' }) => nodeName) };
}

/**
 * Describes the critical pods that the webhook's outage would block: pods in kube-system (network, DNS, control plane), and pods in the
 * webhook's own namespace, where it would block its own restart.
 */
async function describeBlockedPods(
  api: KubeApi,
  webhook: AdmissionWebhook,
  ownNamespace: string | undefined,
): Promise<readonly string[]> {
  const namespaces = [...new Set([SYSTEM_NAMESPACE, ...(ownNamespace === undefined ? [] : [ownNamespace])])];
  const selected = await Promise.all(
    namespaces.map((namespace) => selectsNamespace(api, webhook, namespace)),
  );
  return namespaces
    .filter((_, index) => selected[index])
    .map((namespace) => `pods in ${namespace}${namespace === ownNamespace ? ', its own namespace' : ''}`);
}

export function interceptsPodCreation(webhook: Pick<AdmissionWebhook, 'rules'>): boolean {
  return hasMatchingRule(webhook, { group: '', resource: 'pods', operations: ['CREATE'] });
}

/** Lease updates matter because leaders must renew their leases continuously. */
function interceptsLeaseUpdates(webhook: AdmissionWebhook): boolean {
  return hasMatchingRule(webhook, {
    group: 'coordination.k8s.io',
    resource: 'leases',
    operations: ['UPDATE'],
  });
}

export function hasMatchingRule(
  { rules = [] }: Pick<AdmissionWebhook, 'rules'>,
  { group, resource, operations }: { group: string; resource: string; operations: readonly string[] },
): boolean {
  const has = (values: readonly string[] = [], ...wanted: readonly string[]): boolean =>
    values.some((value) => wanted.includes(value));
  const otherScope = resource === 'nodes' ? 'Namespaced' : 'Cluster';
  return rules.some(
    (rule) =>
      rule.scope !== otherScope &&
      has(rule.apiGroups, '*', group) &&
      has(rule.resources, '*', '*/*', resource) &&
      has(rule.operations, '*', ...operations),
  );
}

async function selectsNamespace(
  api: KubeApi,
  { namespaceSelector }: AdmissionWebhook,
  namespace: string,
): Promise<boolean> {
  const found = await callTypedApi(api, ({ core }) => core.readNamespace({ name: namespace })).catch(
    ignoreHttpStatus(403, 404),
  );
  // If the namespace cannot be read, only the name label is assumed, which every namespace has.
  return matchesSelector(
    namespaceSelector,
    found?.metadata?.labels ?? { 'kubernetes.io/metadata.name': namespace },
  );
}

/** Reads the endpoints of a Service from its EndpointSlices. Returns undefined if they cannot be listed. */
export async function readServiceEndpoints(
  api: KubeApi,
  { namespace = '', name = '' }: k8s.ApiregistrationV1ServiceReference,
): Promise<readonly k8s.V1Endpoint[] | undefined> {
  const labelSelector = `kubernetes.io/service-name=${name}`;
  const slices = await listAllPages(api, ({ discovery }, page) =>
    discovery.listNamespacedEndpointSlice({ namespace, labelSelector, ...page }),
  ).catch(() => undefined);
  return slices?.flatMap(({ endpoints }: Partial<k8s.V1EndpointSlice>) => endpoints ?? []);
}
