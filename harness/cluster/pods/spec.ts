// Extracts the fields of a pod that the scheduler considers.
import type * as k8s from '@kubernetes/client-node';
import type {
  PodSpec,
  PodAffinityTerm,
  ResourceAmounts,
  SpreadConstraint,
} from '../../domain/workloads/pods.ts';
import type { Labels, LabelSelector } from '../../domain/workloads/selectors.ts';

const DECIMAL_SUFFIXES = 'n u m  k M G T P E'.split(' ');
const BINARY_SUFFIXES = ' Ki Mi Gi Ti Pi Ei'.split(' ');

/** Parses a Kubernetes quantity such as "500m", "1536Mi" or "12e6". */
export function parseQuantity(text: string): number {
  const [, number, suffix = ''] = /^([\d.]+(?:[eE][-+]?\d+)?)(\D*)$/.exec(text) ?? [];
  const factor = suffix.endsWith('i')
    ? 1024 ** BINARY_SUFFIXES.indexOf(suffix)
    : 1000 ** (DECIMAL_SUFFIXES.indexOf(suffix) - 3);
  return Number(number) * factor;
}

export function parseResources(quantities: Readonly<Record<string, string>> = {}): ResourceAmounts {
  return Object.fromEntries(
    Object.entries(quantities).map(([name, text]) => [
      name,
      Math.round(parseQuantity(text) * (name === 'cpu' ? 1000 : 1)),
    ]),
  );
}

function mergeResources(
  all: readonly ResourceAmounts[],
  merge: (one: number, other: number) => number,
): ResourceAmounts {
  const result: Record<string, number> = {};
  for (const some of all) for (const name in some) result[name] = merge(result[name] ?? 0, some[name] ?? 0);
  return result;
}

const sumResources = (...all: readonly ResourceAmounts[]): ResourceAmounts =>
  mergeResources(all, (one, other) => one + other);

/**
 * Computes a pod's effective resource requests. Init containers run one after another, each alongside the sidecars that started before it.
 */
function effectivePodRequests({
  containers,
  initContainers = [],
  overhead,
  resources,
}: k8s.V1PodSpec): ResourceAmounts {
  const own = (some: readonly k8s.V1Container[]): ResourceAmounts =>
    sumResources(...some.map((one) => parseResources(one.resources?.requests)));
  const starts = initContainers.map((one, index) =>
    own([...initContainers.slice(0, index).filter(isSidecar), one]),
  );
  const most = mergeResources(
    [own([...containers, ...initContainers.filter(isSidecar)]), ...starts],
    Math.max,
  );
  return sumResources({ ...most, ...parseResources(resources?.requests) }, parseResources(overhead), {
    pods: 1,
  });
}

function isSidecar({ restartPolicy }: k8s.V1Container): boolean {
  return restartPolicy === 'Always';
}

export function schedulingSpecOf({ metadata, spec = { containers: [] } }: k8s.V1Pod): PodSpec {
  const { namespace = '', labels = {} } = metadata ?? {};
  const { nodeAffinity, podAffinity, podAntiAffinity } = spec.affinity ?? {};
  const [affinityTerms = [], antiAffinityTerms = []] = [podAffinity, podAntiAffinity].map(
    (one) => one?.requiredDuringSchedulingIgnoredDuringExecution,
  );
  const delayS = ({ startupProbe, readinessProbe }: k8s.V1Container): number =>
    (startupProbe?.initialDelaySeconds ?? 0) + (readinessProbe?.initialDelaySeconds ?? 0);
  return {
    namespace,
    labels,
    requests: effectivePodRequests(spec),
    nodeSelector: spec.nodeSelector,
    nodeTerms: nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms,
    tolerations: spec.tolerations ?? [],
    affinity: affinityTerms.map((term) => toPodAffinityTerm(term, namespace)),
    antiAffinity: antiAffinityTerms.map((term) => toPodAffinityTerm(term, namespace)),
    spread: (spec.topologySpreadConstraints ?? [])
      .filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
      .map((one) => toSpreadConstraint(one, namespace, labels)),
    hostPorts: spec.containers.flatMap(({ ports = [] }) =>
      ports.flatMap(({ hostPort, protocol = 'TCP' }) => (hostPort ? `${protocol}/${hostPort}` : [])),
    ),
    priority: spec.priority ?? 0,
    preempts: spec.preemptionPolicy !== 'Never',
    delayMs: 1000 * Math.max(0, ...spec.containers.map(delayS)),
    unsupported: unsupportedSchedulingReason(spec, [...affinityTerms, ...antiAffinityTerms]),
  };
}

/**
 * matchLabelKeys can be ignored, because the apiserver has merged it into the selector. Any namespace selector is treated as selecting all
 * namespaces.
 */
function toPodAffinityTerm(term: k8s.V1PodAffinityTerm, own: string): PodAffinityTerm {
  const { labelSelector: selector, namespaces = [own], namespaceSelector, topologyKey } = term;
  return { selector, namespaces: namespaceSelector ? undefined : namespaces, topologyKey };
}

function toSpreadConstraint(
  constraint: k8s.V1TopologySpreadConstraint,
  namespace: string,
  labels: Labels,
): SpreadConstraint {
  const { labelSelector, matchLabelKeys = [], topologyKey, maxSkew, minDomains = 1 } = constraint;
  const same = Object.entries(labels).filter(([key]) => matchLabelKeys.includes(key));
  const selector = labelSelector && {
    matchExpressions: labelSelector.matchExpressions ?? [],
    matchLabels: { ...labelSelector.matchLabels, ...Object.fromEntries(same) },
  };
  return {
    // In a topology spread constraint, an empty selector matches no pods.
    selector: selector && isEmptySelector(selector) ? undefined : selector,
    namespaces: [namespace],
    topologyKey,
    maxSkew,
    minDomains,
    honoursSelectors: constraint.nodeAffinityPolicy !== 'Ignore',
    honoursTaints: constraint.nodeTaintsPolicy === 'Honor',
  };
}

function isEmptySelector({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): boolean {
  return Object.keys(matchLabels).length + matchExpressions.length === 0;
}

function unsupportedSchedulingReason(
  spec: k8s.V1PodSpec,
  terms: readonly k8s.V1PodAffinityTerm[],
): string | undefined {
  const { schedulerName = 'default-scheduler', resourceClaims = [], volumes = [] } = spec;
  if (schedulerName !== 'default-scheduler') return `it uses the scheduler ${schedulerName}`;
  if (resourceClaims.length > 0) return 'it claims devices';
  if (volumes.some(({ ephemeral }) => ephemeral)) return 'it needs a new volume';
  if (terms.some(({ namespaceSelector }) => !isEmptySelector(namespaceSelector)))
    return 'its affinity selects namespaces by their labels';
  return undefined;
}
