// Reads the objects that admission depends on, and when each was last changed. Nothing here evaluates a policy.
import type * as k8s from '@kubernetes/client-node';
import { ApiStatusError, listObjectsAtPath } from '../../../kube/calls.ts';
import type { KubeApi } from '../../../kube/client.ts';
import type { Labels } from '../../../domain/workloads/selectors.ts';
import { omit } from '../../../util/omit.ts';
import { type AdmissionWebhook, interceptsPodCreation } from '../../inspection/webhooks.ts';
import { parseQuantity } from '../spec.ts';
import { rolloutOf, type StatefulSetRollout } from './replaced-pod.ts';

const ADMISSION_API = '/apis/admissionregistration.k8s.io/v1';
const POD_COUNT_RESOURCE = /^(count\/)?pods$/;
const POD_SIZE_RESOURCE = /^((requests|limits)\.(?!storage$)|cpu$|memory$|ephemeral-storage$|hugepages-)/;

/** A webhook, a policy, a LimitRange or a quota. */
export interface AdmissionRule {
  /** A text such as "the LimitRange defaults". */
  readonly title: string;
  readonly changedMs: number;
  /** The rule applies to the pods that match all of these. */
  readonly scopes: readonly Pick<AdmissionWebhook, 'namespaceSelector' | 'objectSelector'>[];
  readonly kind: 'validates' | 'mutates' | 'limits' | 'quota';
}

export interface NamespaceLabels {
  readonly labels: Labels;
  /** For each label, the latest time at which it can have been set. */
  readonly changedMs: ReadonlyMap<string, number>;
}

export interface RuleSources {
  readonly namespaces: ReadonlyMap<string, NamespaceLabels>;
  readonly clusterRules: readonly AdmissionRule[];
  readonly rulesByNamespace: ReadonlyMap<string, readonly AdmissionRule[]>;
  /** Maps a namespace to a quota whose status shows more usage than it allows. */
  readonly overdrawnQuotas: ReadonlyMap<string, string>;
  /** The names of the existing objects by their kind, as in `PodSpec.references`. A kind is absent if it could not be listed. */
  readonly existing: Readonly<Record<string, ReadonlySet<string> | undefined>>;
  readonly rollouts: ReadonlyMap<string, StatefulSetRollout>;
  /** The resources that this account may not list. */
  readonly forbidden: readonly string[];
}

type Listed = { readonly metadata?: k8s.V1ObjectMeta };

/** @throws HoldfastError if a list fails for another reason than a missing right or an API that the release lacks */
export async function readRuleSources(api: KubeApi): Promise<RuleSources> {
  const forbidden: string[] = [];
  const list = <Kept>(path: string, keep: (object: never) => Kept): Promise<readonly Kept[] | undefined> =>
    listObjectsAtPath(api, path, keep).catch((thrown: unknown) => {
      const status = thrown instanceof ApiStatusError ? thrown.answer.status : undefined;
      if (status === 403) forbidden.push(path.slice(path.lastIndexOf('/') + 1));
      else if (status !== 404) throw thrown;
      return undefined;
    });
  const names = async (path: string): Promise<ReadonlySet<string> | undefined> => {
    const found = await list(path, fullNameOf);
    return found && new Set(found);
  };
  const [
    namespaces,
    rollouts,
    limits = [],
    quotas = [],
    validating = [],
    mutating = [],
    policies = [],
    bindings = [],
    ...existing
  ] = await Promise.all([
    list('/api/v1/namespaces', (one: Listed) => [fullNameOf(one), toNamespaceLabels(one)] as const),
    list(
      '/apis/apps/v1/statefulsets',
      (one: k8s.V1StatefulSet) => [fullNameOf(one), rolloutOf(one)] as const,
    ),
    list('/api/v1/limitranges', toLimitRule),
    list('/api/v1/resourcequotas', toQuota),
    list(`${ADMISSION_API}/validatingwebhookconfigurations`, webhookRulesOfKind('validates')),
    list(`${ADMISSION_API}/mutatingwebhookconfigurations`, webhookRulesOfKind('mutates')),
    list(`${ADMISSION_API}/validatingadmissionpolicies`, (one: k8s.V1ValidatingAdmissionPolicy) => one),
    list(
      `${ADMISSION_API}/validatingadmissionpolicybindings`,
      (one: k8s.V1ValidatingAdmissionPolicyBinding) => one,
    ),
    names('/api/v1/serviceaccounts'),
    names('/apis/scheduling.k8s.io/v1/priorityclasses'),
    names('/apis/node.k8s.io/v1/runtimeclasses'),
  ]);
  const namespaced = [...limits, ...quotas.filter(({ limitsSize }) => limitsSize)];
  return {
    namespaces: new Map(namespaces),
    clusterRules: [...validating, ...mutating, ...bindings.map((one) => policyRules(one, policies))].flat(),
    rulesByNamespace: Map.groupBy(namespaced, ({ namespace }) => namespace),
    overdrawnQuotas: new Map(quotas.flatMap((one) => (one.isOverdrawn ? [[one.namespace, one.title]] : []))),
    existing: { ServiceAccount: existing[0], PriorityClass: existing[1], RuntimeClass: existing[2] },
    rollouts: new Map(rollouts),
    forbidden: forbidden.sort(),
  };
}

function fullNameOf({ metadata: { namespace, name = '' } = {} }: Listed): string {
  return namespace ? `${namespace}/${name}` : name;
}

/**
 * Returns when a field was last written at the latest. The API keeps one time for each writer of an object, not for each field.
 * @param field matches the field in the JSON of a writer's managed fields
 */
function lastWriteMs({ metadata = {} }: Listed, field: (managed: string) => boolean): number {
  const { creationTimestamp = 0, generation, managedFields = [] } = metadata;
  // In generation 1, only metadata and status have changed since the object was created.
  const writers =
    generation === 1 ? [] : managedFields.filter(({ fieldsV1 = {} }) => field(JSON.stringify(fieldsV1)));
  return Math.max(
    ...[creationTimestamp, ...writers.map(({ time = 0 }) => time)].map((time) => new Date(time).getTime()),
  );
}

function lastSpecWriteMs(object: Listed): number {
  return lastWriteMs(object, (managed) => managed.includes('"f:spec"'));
}

/** The generation is dropped, because it does not count changes of labels. */
function toNamespaceLabels(namespace: Listed): NamespaceLabels {
  const metadata = omit(namespace.metadata ?? {}, 'generation');
  const { labels = {} } = metadata;
  // The label with the namespace's name never changes.
  const keys = Object.keys(labels).filter((key) => key !== 'kubernetes.io/metadata.name');
  const writeMs = (key: string): number =>
    lastWriteMs({ metadata }, (managed) => managed.includes(`"f:${key}"`));
  return { labels, changedMs: new Map(keys.map((key) => [key, writeMs(key)])) };
}

function toLimitRule(range: Listed): AdmissionRule & { readonly namespace: string } {
  const { namespace = '', name = '' } = range.metadata ?? {};
  return {
    namespace,
    title: `the LimitRange ${name}`,
    changedMs: lastSpecWriteMs(range),
    scopes: [],
    kind: 'limits',
  };
}

interface Quota extends AdmissionRule {
  readonly namespace: string;
  /** Whether it limits more than the number of pods. Such a quota also refuses pods that do not state their size. */
  readonly limitsSize: boolean;
  readonly isOverdrawn: boolean;
}

function toQuota(quota: k8s.V1ResourceQuota): Quota {
  const { namespace = '', name = '' } = quota.metadata ?? {};
  const [hard, used] = [quota.spec?.hard ?? {}, quota.status?.used ?? {}];
  const resources = Object.keys(hard).filter(
    (key) => POD_COUNT_RESOURCE.test(key) || POD_SIZE_RESOURCE.test(key),
  );
  return {
    namespace,
    title: `the ResourceQuota ${name}`,
    changedMs: lastSpecWriteMs(quota),
    scopes: [],
    kind: 'quota',
    limitsSize: resources.some((key) => POD_SIZE_RESOURCE.test(key)),
    isOverdrawn: resources.some((key) => parseQuantity(used[key] ?? '0') > parseQuantity(hard[key] ?? '0')),
  };
}

function webhookRulesOfKind(
  kind: AdmissionRule['kind'],
): (configuration: Listed & { readonly webhooks?: readonly AdmissionWebhook[] }) => readonly AdmissionRule[] {
  // A writer that only renews the CA bundle does not count.
  const decides = (managed: string): boolean =>
    /"f:(rules|\w+Selector|matchConditions|failurePolicy|service|url)"/.test(managed);
  return (configuration) =>
    (configuration.webhooks ?? []).filter(interceptsPodCreation).map((webhook) => ({
      title: `the webhook ${webhook.name}`,
      changedMs: lastWriteMs(configuration, decides),
      scopes: [webhook],
      kind,
    }));
}

function policyRules(
  binding: k8s.V1ValidatingAdmissionPolicyBinding,
  policies: readonly k8s.V1ValidatingAdmissionPolicy[],
): readonly AdmissionRule[] {
  const { policyName, validationActions, matchResources = {} } = binding.spec;
  const policy = policies.find(({ metadata }) => metadata?.name === policyName);
  const { resourceRules: rules = [], ...scope } = policy?.spec?.matchConstraints ?? {};
  if (!policy || !validationActions.includes('Deny') || !interceptsPodCreation({ rules })) return [];
  const changedMs = Math.max(lastSpecWriteMs(policy), lastSpecWriteMs(binding));
  return [
    {
      title: `the ValidatingAdmissionPolicy ${policyName}`,
      changedMs,
      scopes: [scope, matchResources],
      kind: 'validates',
    },
  ];
}
