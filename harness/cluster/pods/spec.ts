// Extracts the fields of a pod that the scheduler considers.
import type * as k8s from '@kubernetes/client-node';
import type { PodSpec, PodTerm, Resources, Spread } from '../../domain/pods.ts';
import type { Labels, Selector } from '../../domain/selectors.ts';

const DECIMAL = 'n u m  k M G T P E'.split(' ');
const BINARY = ' Ki Mi Gi Ti Pi Ei'.split(' ');

/** Parses a Kubernetes quantity such as "500m", "1536Mi" or "12e6". */
function quantity(text: string): number {
  const [, number, suffix = ''] = /^([\d.]+(?:[eE][-+]?\d+)?)(\D*)$/.exec(text) ?? [];
  const factor = suffix.endsWith('i')
    ? 1024 ** BINARY.indexOf(suffix)
    : 1000 ** (DECIMAL.indexOf(suffix) - 3);
  return Number(number) * factor;
}

export function resourcesOf(quantities: Readonly<Record<string, string>> = {}): Resources {
  return Object.fromEntries(
    Object.entries(quantities).map(([name, text]) => [
      name,
      Math.round(quantity(text) * (name === 'cpu' ? 1000 : 1)),
    ]),
  );
}

function merged(all: readonly Resources[], merge: (one: number, other: number) => number): Resources {
  const result: Record<string, number> = {};
  for (const some of all) for (const name in some) result[name] = merge(result[name] ?? 0, some[name] ?? 0);
  return result;
}

const sum = (...all: readonly Resources[]): Resources => merged(all, (one, other) => one + other);

/**
 * Computes a pod's effective resource requests. Init containers run one after another, each alongside the sidecars that started before it.
 */
function requestsOf({ containers, initContainers = [], overhead, resources }: k8s.V1PodSpec): Resources {
  const own = (some: readonly k8s.V1Container[]): Resources =>
    sum(...some.map((one) => resourcesOf(one.resources?.requests)));
  const starts = initContainers.map((one, index) =>
    own([...initContainers.slice(0, index).filter(isSidecar), one]),
  );
  const most = merged([own([...containers, ...initContainers.filter(isSidecar)]), ...starts], Math.max);
  return sum({ ...most, ...resourcesOf(resources?.requests) }, resourcesOf(overhead), { pods: 1 });
}

function isSidecar({ restartPolicy }: k8s.V1Container): boolean {
  return restartPolicy === 'Always';
}

export function specOf({ metadata, spec = { containers: [] } }: k8s.V1Pod): PodSpec {
  const { namespace = '', labels = {} } = metadata ?? {};
  const { nodeAffinity, podAffinity, podAntiAffinity } = spec.affinity ?? {};
  const [drawn = [], repelled = []] = [podAffinity, podAntiAffinity].map(
    (one) => one?.requiredDuringSchedulingIgnoredDuringExecution,
  );
  const delayS = ({ startupProbe, readinessProbe }: k8s.V1Container): number =>
    (startupProbe?.initialDelaySeconds ?? 0) + (readinessProbe?.initialDelaySeconds ?? 0);
  return {
    namespace,
    labels,
    requests: requestsOf(spec),
    nodeSelector: spec.nodeSelector,
    nodeTerms: nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms,
    tolerations: spec.tolerations ?? [],
    affinity: drawn.map((term) => termOf(term, namespace)),
    antiAffinity: repelled.map((term) => termOf(term, namespace)),
    spread: (spec.topologySpreadConstraints ?? [])
      .filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
      .map((one) => spreadOf(one, namespace, labels)),
    hostPorts: spec.containers.flatMap(({ ports = [] }) =>
      ports.flatMap(({ hostPort, protocol = 'TCP' }) => (hostPort ? `${protocol}/${hostPort}` : [])),
    ),
    priority: spec.priority ?? 0,
    preempts: spec.preemptionPolicy !== 'Never',
    delayMs: 1000 * Math.max(0, ...spec.containers.map(delayS)),
    unsupported: unsupportedIn(spec, [...drawn, ...repelled]),
  };
}

/**
 * matchLabelKeys can be ignored, because the apiserver has merged it into the selector. Any namespace selector is treated as selecting all
 * namespaces.
 */
function termOf(term: k8s.V1PodAffinityTerm, own: string): PodTerm {
  const { labelSelector: selector, namespaces = [own], namespaceSelector, topologyKey } = term;
  return { selector, namespaces: namespaceSelector ? undefined : namespaces, topologyKey };
}

function spreadOf(constraint: k8s.V1TopologySpreadConstraint, namespace: string, labels: Labels): Spread {
  const { labelSelector, matchLabelKeys = [], topologyKey, maxSkew, minDomains = 1 } = constraint;
  const same = Object.entries(labels).filter(([key]) => matchLabelKeys.includes(key));
  const selector = labelSelector && {
    matchExpressions: labelSelector.matchExpressions ?? [],
    matchLabels: { ...labelSelector.matchLabels, ...Object.fromEntries(same) },
  };
  return {
    // In a topology spread constraint, an empty selector matches no pods.
    selector: selector && isEmpty(selector) ? undefined : selector,
    namespaces: [namespace],
    topologyKey,
    maxSkew,
    minDomains,
    honoursSelectors: constraint.nodeAffinityPolicy !== 'Ignore',
    honoursTaints: constraint.nodeTaintsPolicy === 'Honor',
  };
}

function isEmpty({ matchLabels = {}, matchExpressions = [] }: Selector = {}): boolean {
  return Object.keys(matchLabels).length + matchExpressions.length === 0;
}

function unsupportedIn(spec: k8s.V1PodSpec, terms: readonly k8s.V1PodAffinityTerm[]): string | undefined {
  const { schedulerName = 'default-scheduler', resourceClaims = [], volumes = [] } = spec;
  if (schedulerName !== 'default-scheduler') return `it uses the scheduler ${schedulerName}`;
  if (resourceClaims.length > 0) return 'it claims devices';
  if (volumes.some(({ ephemeral }) => ephemeral)) return 'it needs a new volume';
  if (terms.some(({ namespaceSelector }) => !isEmpty(namespaceSelector)))
    return 'its affinity selects namespaces by their labels';
  return undefined;
}
