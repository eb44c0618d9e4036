// Finds admission webhooks whose outage would block the writes that a cluster needs to recover.
import type * as k8s from '@kubernetes/client-node';
import { call, listAll, unless } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import type { RequiredWebhook, Webhooks } from '../../domain/inspection.ts';
import type { PodWebhook } from '../../domain/pods.ts';
import { matches } from '../../domain/selectors.ts';

export type Webhook = k8s.V1ValidatingWebhook | k8s.V1MutatingWebhook;

const SYSTEM = 'kube-system';

/** @throws HoldfastError if the user may not list webhook configurations */
export async function listWebhooks(api: Api): Promise<readonly { webhook: Webhook; where: string }[]> {
  const [validating, mutating] = await Promise.all([
    listAll(api, ({ admission }, page) => admission.listValidatingWebhookConfiguration(page)),
    listAll(api, ({ admission }, page) => admission.listMutatingWebhookConfiguration(page)),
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

export async function readWebhooks(api: Api): Promise<Webhooks> {
  const all = await listWebhooks(api);
  const namespaces = all.some(({ webhook }) => takesPods(webhook))
    ? await listAll(api, ({ core }, page) => core.listNamespace(page)).catch(unless(403))
    : [];
  const required = await Promise.all(all.map((one) => requiredWebhook(api, one, namespaces)));
  return { total: all.length, required: required.filter((one) => one !== undefined) };
}

/** Reads the in-cluster webhooks whose outage would block the creation of pods. The list is empty on releases without webhooks. */
export async function readPodWebhooks(api: Api): Promise<readonly PodWebhook[]> {
  const all = ((await listWebhooks(api).catch(unless(404))) ?? []).map(({ webhook }) => webhook);
  const needed = all.filter((one) => one.failurePolicy !== 'Ignore' && takesPods(one));
  if (needed.length === 0) return [];
  const namespaces = await listAll(api, ({ core }, page) => core.listNamespace(page)).catch(unless(403));
  const found = needed.map(async ({ name, clientConfig: { service }, ...webhook }) => {
    if (!service || (await backendOf(api, service)).service === undefined) return [];
    const ready = (await endpointsOf(api, service))?.filter(({ conditions }) => conditions?.ready !== false);
    return {
      name,
      namespaces: namespaces?.flatMap(({ metadata: { name: one = '', labels = {} } = {} }) =>
        matches(webhook.namespaceSelector, labels) ? one : [],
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
async function requiredWebhook(
  api: Api,
  { webhook, where }: { readonly webhook: Webhook; readonly where: string },
  namespaces: readonly k8s.V1Namespace[] | undefined,
): Promise<RequiredWebhook | undefined> {
  // A missing failurePolicy means Fail, the default in admissionregistration.k8s.io/v1.
  if (webhook.failurePolicy === 'Ignore' || !matches(webhook.objectSelector, {})) return undefined;
  const { service } = webhook.clientConfig;
  const blocks = [
    ...(takesPods(webhook) ? await podsBlocked(api, webhook, service?.namespace) : []),
    // The namespace selector does not apply to objects without a namespace.
    ...(hasRule(webhook, { group: '', resource: 'nodes', operations: ['CREATE', 'UPDATE'] })
      ? ['nodes']
      : []),
    ...(takesLeases(webhook) && (await selects(api, webhook, SYSTEM)) ? [`leases in ${SYSTEM}`] : []),
  ];
  const hasNamespace = namespaces?.some(({ metadata }) =>
    matches(webhook.namespaceSelector, metadata?.labels ?? {}),
  );
  if (blocks.length === 0 && !(takesPods(webhook) && hasNamespace !== false)) return undefined;
  return {
    name: webhook.name,
    where,
    blocks,
    ...(await backendOf(api, service)),
    isConditional: (webhook.matchConditions ?? []).length > 0,
  };
}

async function backendOf(
  api: Api,
  service: k8s.AdmissionregistrationV1ServiceReference | undefined,
): Promise<Pick<RequiredWebhook, 'service' | 'readyOn'>> {
  if (!service) return { service };
  const { namespace, name } = service;
  // An endpoint without a `ready` condition counts as ready (see EndpointConditions in the API reference).
  const ready = (await endpointsOf(api, service))?.filter(({ conditions }) => conditions?.ready !== false);
  const found =
    ready?.length === 0
      ? await call(api, ({ core }) => core.readNamespacedService({ namespace, name })).catch(unless(403, 404))
      : undefined;
  if (found?.spec?.type === 'ExternalName') return { service: undefined };
  return { service: `${namespace}/${name}`, readyOn: ready?.map(({ nodeName = '' }) => nodeName) };
}

/**
 * Describes the critical pods that the webhook's outage would block: pods in kube-system (network, DNS, control plane), and pods in the
 * webhook's own namespace, where it would block its own restart.
 */
async function podsBlocked(api: Api, webhook: Webhook, own: string | undefined): Promise<readonly string[]> {
  const namespaces = [...new Set([SYSTEM, ...(own === undefined ? [] : [own])])];
  const selected = await Promise.all(namespaces.map((namespace) => selects(api, webhook, namespace)));
  return namespaces
    .filter((_, index) => selected[index])
    .map((namespace) => `pods in ${namespace}${namespace === own ? ', its own namespace' : ''}`);
}

function takesPods(webhook: Webhook): boolean {
  return hasRule(webhook, { group: '', resource: 'pods', operations: ['CREATE'] });
}

/** Lease updates matter because leaders must renew their leases continuously. */
function takesLeases(webhook: Webhook): boolean {
  return hasRule(webhook, { group: 'coordination.k8s.io', resource: 'leases', operations: ['UPDATE'] });
}

export function hasRule(
  { rules = [] }: Webhook,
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

async function selects(api: Api, { namespaceSelector }: Webhook, namespace: string): Promise<boolean> {
  const found = await call(api, ({ core }) => core.readNamespace({ name: namespace })).catch(
    unless(403, 404),
  );
  // If the namespace cannot be read, only the name label is assumed, which every namespace has.
  return matches(namespaceSelector, found?.metadata?.labels ?? { 'kubernetes.io/metadata.name': namespace });
}

/** Reads the endpoints of a Service from its EndpointSlices. Returns undefined if they cannot be listed. */
export async function endpointsOf(
  api: Api,
  { namespace = '', name = '' }: k8s.ApiregistrationV1ServiceReference,
): Promise<readonly k8s.V1Endpoint[] | undefined> {
  const labelSelector = `kubernetes.io/service-name=${name}`;
  const slices = await listAll(api, ({ discovery }, page) =>
    discovery.listNamespacedEndpointSlice({ namespace, labelSelector, ...page }),
  ).catch(() => undefined);
  return slices?.flatMap(({ endpoints }: Partial<k8s.V1EndpointSlice>) => endpoints ?? []);
}
