// Builds the checks that an apiserver must forward to aggregated APIs and admission webhooks.
import type * as k8s from '@kubernetes/client-node';
import { callTypedApi, describeApiResponse, ignoreHttpStatus } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { hasPermission, type RequiredPermission } from '../../kube/rights.ts';
import { matchesSelector } from '../../domain/workloads/selectors.ts';
import { type InspectionCoverage, describeSample, evenlySpacedSample } from './coverage.ts';
import type { ApiserverCheck } from './apiserver-checks.ts';
import { readServiceEndpoints, hasMatchingRule, listWebhooks, type AdmissionWebhook } from './webhooks.ts';

/** At most this many aggregated APIs are checked, and at most this many webhooks. */
const MAX_EXTENSIONS_CHECKED = 12;
const DRY_RUN_POD_SPEC = { containers: [{ name: 'none', image: 'none' }] };
const DRY_RUN_LABELS = { app: 'holdfast' };

/** Objects that can be created in a dry run, which calls webhooks as a real request does. */
const DRY_RUN_OBJECTS = [
  { group: '', resource: 'configmaps' },
  { group: '', resource: 'secrets' },
  { group: '', resource: 'pods', spec: DRY_RUN_POD_SPEC },
  { group: '', resource: 'services', spec: { clusterIP: 'None' } },
  {
    group: 'apps',
    resource: 'deployments',
    spec: {
      selector: { matchLabels: DRY_RUN_LABELS },
      template: { metadata: { labels: DRY_RUN_LABELS }, spec: DRY_RUN_POD_SPEC },
    },
  },
];

export async function extensionChecks(
  api: KubeApi,
  coverage: InspectionCoverage,
): Promise<readonly ApiserverCheck[]> {
  const [forApis = [], forWebhooks = []] = await Promise.all([
    coverage.readOptional('aggregated APIs', () => aggregatedApiChecks(api, coverage), 'list apiservices'),
    coverage.readOptional(
      'the way to webhooks',
      () => webhookChecks(api, coverage),
      'list webhook configurations',
    ),
  ]);
  return [...forApis, ...forWebhooks];
}

async function aggregatedApiChecks(
  api: KubeApi,
  coverage: InspectionCoverage,
): Promise<readonly ApiserverCheck[]> {
  const listed = await callTypedApi(api, ({ registration }) => registration.listAPIService()).catch(
    ignoreHttpStatus(404),
  );
  const remote = (listed?.items ?? []).flatMap(({ spec }) =>
    spec?.service ? { group: spec.group, version: spec.version, service: spec.service } : [],
  );
  if (remote.length > MAX_EXTENSIONS_CHECKED)
    coverage.checked.push(describeSample(MAX_EXTENSIONS_CHECKED, remote.length, 'aggregated API'));
  const questions = evenlySpacedSample(remote, MAX_EXTENSIONS_CHECKED).map(
    async ({ group = '', version = '', service }) => {
      const subject = {
        kind: 'aggregated-api',
        about: `${group}/${version}`,
        nodes: await readBackendNodes(api, service),
      } as const;
      // An apiserver that cannot reach the aggregated API marks it as unavailable for all apiservers. Only the request through the service
      // proxy shows which apiserver has the problem.
      return [
        { ...subject, path: `/apis/${group}/${version}` },
        { ...subject, ...serviceProxyRequest(service) },
      ];
    },
  );
  return (await Promise.all(questions)).flat();
}

async function webhookChecks(api: KubeApi, coverage: InspectionCoverage): Promise<readonly ApiserverCheck[]> {
  const all = await listWebhooks(api);
  if (all.length === 0) return [];
  if (all.length > MAX_EXTENSIONS_CHECKED)
    coverage.checked.push(`the way to ${describeSample(MAX_EXTENSIONS_CHECKED, all.length, 'webhook')}`);
  const listed = await callTypedApi(api, ({ core }) => core.listNamespace({ limit: 250 })).catch(
    ignoreHttpStatus(403),
  );
  const questions = evenlySpacedSample(all, MAX_EXTENSIONS_CHECKED).map(
    async ({ webhook }): Promise<ApiserverCheck[]> => {
      const { service } = webhook.clientConfig;
      const dry = dryRunRequestFor(webhook, listed?.items ?? []);
      const isUsable = dry && (!service || (await hasPermission(api, dry.right)));
      const way = isUsable ? dry.way : service && serviceProxyRequest(service);
      if (way)
        return [
          {
            kind: 'webhook',
            about: webhook.name,
            nodes: service ? await readBackendNodes(api, service) : [],
            ...way,
          },
        ];
      coverage
        .of(undefined)
        .needs(`the way to the webhook ${webhook.name}: needs a request that it applies to`);
      return [];
    },
  );
  return (await Promise.all(questions)).flat();
}

type CheckRequest = Pick<ApiserverCheck, 'path' | 'body' | 'problem'>;

/**
 * Builds a dry-run request that triggers the webhook. A denial counts as success, because it proves that the webhook is reachable. Returns
 * undefined if no dry run would reveal an unreachable webhook.
 */
function dryRunRequestFor(
  webhook: AdmissionWebhook,
  namespaces: readonly k8s.V1Namespace[],
): { readonly way: CheckRequest; readonly right: RequiredPermission } | undefined {
  const labels = webhook.objectSelector?.matchLabels ?? {};
  const object = DRY_RUN_OBJECTS.find((one) => hasMatchingRule(webhook, { ...one, operations: ['CREATE'] }));
  const namespace = namespaces.find(({ metadata }) =>
    matchesSelector(webhook.namespaceSelector, metadata?.labels ?? {}),
  );
  const isCalled = matchesSelector(webhook.objectSelector, labels) && !webhook.matchConditions?.length;
  if (!object || !namespace || !isCalled || webhook.failurePolicy === 'Ignore') return undefined;
  const { group, resource, spec } = object;
  const way: CheckRequest = {
    path: `${group ? `/apis/${group}` : '/api'}/v1/namespaces/${namespace.metadata?.name ?? ''}/${resource}?dryRun=All`,
    body: { metadata: { generateName: 'holdfast-', labels }, spec },
    problem: (answer) =>
      answer.body.includes('failed calling webhook') ? describeApiResponse(answer) : undefined,
  };
  return { way, right: { verb: 'create', group, resource } };
}

type ServiceReference = k8s.ApiregistrationV1ServiceReference;

/** Builds a request through the apiserver's service proxy. Any response from the pod proves that the apiserver can reach it. */
function serviceProxyRequest({ namespace = '', name = '', port = 443 }: ServiceReference): CheckRequest {
  return {
    path: `/api/v1/namespaces/${namespace}/services/https:${name}:${port}/proxy/healthz`,
    problem: (answer) =>
      /error trying to reach service: .*(dial|proxy|agent)/i.test(answer.body)
        ? describeApiResponse(answer)
        : undefined,
  };
}

async function readBackendNodes(api: KubeApi, service: ServiceReference): Promise<readonly string[]> {
  return (await readServiceEndpoints(api, service))?.flatMap(({ nodeName }) => nodeName ?? []) ?? [];
}
