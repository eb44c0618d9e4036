// Builds the checks that an apiserver must forward to aggregated APIs and admission webhooks.
import type * as k8s from '@kubernetes/client-node';
import { call, reasonOf, unless } from '../../kube/calls.ts';
import type { Api } from '../../kube/client.ts';
import { isAllowed, type Right } from '../../kube/rights.ts';
import { matches } from '../../domain/selectors.ts';
import { type Coverage, sampleInWords, sampleOf } from './coverage.ts';
import type { Question } from './questions.ts';
import { endpointsOf, hasRule, listWebhooks, type Webhook } from './webhooks.ts';

/** At most this many aggregated APIs are checked, and at most this many webhooks. */
const MOST = 12;
const POD = { containers: [{ name: 'none', image: 'none' }] };
const LABELS = { app: 'holdfast' };

/** Objects that can be created in a dry run, which calls webhooks as a real request does. */
const CREATABLE = [
  { group: '', resource: 'configmaps' },
  { group: '', resource: 'secrets' },
  { group: '', resource: 'pods', spec: POD },
  { group: '', resource: 'services', spec: { clusterIP: 'None' } },
  {
    group: 'apps',
    resource: 'deployments',
    spec: { selector: { matchLabels: LABELS }, template: { metadata: { labels: LABELS }, spec: POD } },
  },
];

export async function extensionQuestions(api: Api, coverage: Coverage): Promise<readonly Question[]> {
  const [ofApis = [], ofWebhooks = []] = await Promise.all([
    coverage.part('aggregated APIs', () => apiQuestions(api, coverage), 'list apiservices'),
    coverage.part(
      'the way to webhooks',
      () => webhookQuestions(api, coverage),
      'list webhook configurations',
    ),
  ]);
  return [...ofApis, ...ofWebhooks];
}

async function apiQuestions(api: Api, coverage: Coverage): Promise<readonly Question[]> {
  const listed = await call(api, ({ registration }) => registration.listAPIService()).catch(unless(404));
  const remote = (listed?.items ?? []).flatMap(({ spec }) =>
    spec?.service ? { group: spec.group, version: spec.version, service: spec.service } : [],
  );
  if (remote.length > MOST) coverage.checked.push(sampleInWords(MOST, remote.length, 'aggregated API'));
  const questions = sampleOf(remote, MOST).map(async ({ group = '', version = '', service }) => {
    const subject = {
      kind: 'aggregated-api',
      about: `${group}/${version}`,
      nodes: await nodesOf(api, service),
    } as const;
    // An apiserver that cannot reach the aggregated API marks it as unavailable for all apiservers. Only the request through the service
    // proxy shows which apiserver has the problem.
    return [
      { ...subject, path: `/apis/${group}/${version}` },
      { ...subject, ...throughProxy(service) },
    ];
  });
  return (await Promise.all(questions)).flat();
}

async function webhookQuestions(api: Api, coverage: Coverage): Promise<readonly Question[]> {
  const all = await listWebhooks(api);
  if (all.length === 0) return [];
  if (all.length > MOST) coverage.checked.push(`the way to ${sampleInWords(MOST, all.length, 'webhook')}`);
  const listed = await call(api, ({ core }) => core.listNamespace({ limit: 250 })).catch(unless(403));
  const questions = sampleOf(all, MOST).map(async ({ webhook }): Promise<Question[]> => {
    const { service } = webhook.clientConfig;
    const dry = dryRun(webhook, listed?.items ?? []);
    const isUsable = dry && (!service || (await isAllowed(api, dry.right)));
    const way = isUsable ? dry.way : service && throughProxy(service);
    if (way)
      return [
        { kind: 'webhook', about: webhook.name, nodes: service ? await nodesOf(api, service) : [], ...way },
      ];
    coverage
      .of(undefined)
      .needs(`the way to the webhook ${webhook.name}: needs a request that it applies to`);
    return [];
  });
  return (await Promise.all(questions)).flat();
}

type Way = Pick<Question, 'path' | 'body' | 'problem'>;

/**
 * Builds a dry-run request that triggers the webhook. A denial counts as success, because it proves that the webhook is reachable. Returns
 * undefined if no dry run would reveal an unreachable webhook.
 */
function dryRun(
  webhook: Webhook,
  namespaces: readonly k8s.V1Namespace[],
): { readonly way: Way; readonly right: Right } | undefined {
  const labels = webhook.objectSelector?.matchLabels ?? {};
  const object = CREATABLE.find((one) => hasRule(webhook, { ...one, operations: ['CREATE'] }));
  const namespace = namespaces.find(({ metadata }) =>
    matches(webhook.namespaceSelector, metadata?.labels ?? {}),
  );
  const isCalled = matches(webhook.objectSelector, labels) && !webhook.matchConditions?.length;
  if (!object || !namespace || !isCalled || webhook.failurePolicy === 'Ignore') return undefined;
  const { group, resource, spec } = object;
  const way: Way = {
    path: `${group ? `/apis/${group}` : '/api'}/v1/namespaces/${namespace.metadata?.name ?? ''}/${resource}?dryRun=All`,
    body: { metadata: { generateName: 'holdfast-', labels }, spec },
    problem: (answer) => (answer.body.includes('failed calling webhook') ? reasonOf(answer) : undefined),
  };
  return { way, right: { verb: 'create', group, resource } };
}

type Service = k8s.ApiregistrationV1ServiceReference;

/** Builds a request through the apiserver's service proxy. Any response from the pod proves that the apiserver can reach it. */
function throughProxy({ namespace = '', name = '', port = 443 }: Service): Way {
  return {
    path: `/api/v1/namespaces/${namespace}/services/https:${name}:${port}/proxy/healthz`,
    problem: (answer) =>
      /error trying to reach service: .*(dial|proxy|agent)/i.test(answer.body) ? reasonOf(answer) : undefined,
  };
}

async function nodesOf(api: Api, service: Service): Promise<readonly string[]> {
  return (await endpointsOf(api, service))?.flatMap(({ nodeName }) => nodeName ?? []) ?? [];
}
