// Finds signs that admission may decide otherwise than when it last admitted a pod of a workload. A sign is a doubt, never a refusal.
import { type LabelSelector, matchesSelector } from '../../../domain/workloads/selectors.ts';
import { nextTemplateOf, type ReplacedPods } from './replaced-pod.ts';
import type { AdmissionRule, RuleSources } from './rule-sources.ts';

const POD_SECURITY_LABEL = 'pod-security.kubernetes.io/enforce';
const SINCE_TEXT = 'changed after its pods were created';

/** Returns why a new pod may be refused, if the objects show a reason. */
export function findAdmissionChange(replaced: ReplacedPods, sources: RuleSources): string | undefined {
  return (
    findMissingReference(replaced, sources) ??
    findPodSecurityChange(replaced, sources) ??
    findRuleChange(replaced, sources, ['validates', 'quota']) ??
    findQuotaDoubt(replaced, sources)
  );
}

/**
 * Returns why the share of a quota that a pod frees may be too small for its replacement: the quota is overdrawn, or the replacement may be
 * larger than the pod.
 */
export function findQuotaDoubt(replaced: ReplacedPods, sources: RuleSources): string | undefined {
  const overdrawn = sources.overdrawnQuotas.get(replaced.spec.namespace);
  if (overdrawn !== undefined) return `more is in use than ${overdrawn} allows`;
  const { kind, name } = replaced.workload;
  const rollout = kind === 'StatefulSet' ? sources.rollouts.get(name) : undefined;
  if (rollout && nextTemplateOf(replaced, rollout) === 'newer') return `its template ${SINCE_TEXT}`;
  return findRuleChange(replaced, sources, ['limits', 'mutates']);
}

/** Returns the webhooks and policies that apply to the pods. Their decisions can depend on data that holdfast does not read. */
export function findOpaqueRules(replaced: ReplacedPods, sources: RuleSources): readonly string[] {
  return sources.clusterRules.filter((rule) => appliesTo(rule, replaced, sources)).map(({ title }) => title);
}

function findMissingReference({ spec }: ReplacedPods, { existing }: RuleSources): string | undefined {
  const missing = Object.entries(spec.references ?? {}).find(
    ([kind, name]) => existing[kind]?.has(name) === false,
  );
  return missing && `the ${missing.join(' ')} does not exist`;
}

function findPodSecurityChange(replaced: ReplacedPods, sources: RuleSources): string | undefined {
  const { namespace } = replaced.spec;
  if (sources.namespaces.get(namespace)?.labels[POD_SECURITY_LABEL] === 'privileged') return undefined;
  return hasNewerLabel([POD_SECURITY_LABEL, `${POD_SECURITY_LABEL}-version`], replaced, sources)
    ? `the Pod Security labels of ${namespace} may have ${SINCE_TEXT}`
    : undefined;
}

function findRuleChange(
  replaced: ReplacedPods,
  sources: RuleSources,
  kinds: readonly AdmissionRule['kind'][],
): string | undefined {
  const { spec, admittedMs } = replaced;
  const rules = [...sources.clusterRules, ...(sources.rulesByNamespace.get(spec.namespace) ?? [])].filter(
    (rule) => kinds.includes(rule.kind) && appliesTo(rule, replaced, sources),
  );
  const changed = rules.find(({ changedMs }) => changedMs > admittedMs);
  if (changed) return `${changed.title} was added or ${SINCE_TEXT}`;
  const widened = rules.find(({ scopes }) =>
    scopes.some(({ namespaceSelector }) => hasNewerLabel(keysOf(namespaceSelector), replaced, sources)),
  );
  return widened && `the labels by which ${widened.title} selects ${spec.namespace} may have ${SINCE_TEXT}`;
}

/** If the namespaces could not be read, every namespace selector may match. */
function appliesTo({ scopes }: AdmissionRule, { spec }: ReplacedPods, { namespaces }: RuleSources): boolean {
  const labels = namespaces.get(spec.namespace)?.labels;
  return scopes.every(
    ({ namespaceSelector, objectSelector }) =>
      (!labels || matchesSelector(namespaceSelector, labels)) && matchesSelector(objectSelector, spec.labels),
  );
}

/** Times have whole seconds. The same second counts as earlier, because one `kubectl apply` creates a namespace and its pods that fast. */
function hasNewerLabel(
  keys: readonly string[],
  { spec, admittedMs }: ReplacedPods,
  { namespaces }: RuleSources,
): boolean {
  return keys.some((key) => (namespaces.get(spec.namespace)?.changedMs.get(key) ?? 0) > admittedMs);
}

function keysOf({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): readonly string[] {
  return [...Object.keys(matchLabels), ...matchExpressions.map(({ key }) => key)];
}
