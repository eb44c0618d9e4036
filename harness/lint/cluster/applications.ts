// Finds workloads that would stop serving if a single node failed.
import {
  type ClusterPods,
  isPerNodeKind,
  namespaceOf,
  type WorkloadFacts,
} from '../../domain/workloads/pods.ts';
import { valueIfRead, type Snapshot } from '../../domain/snapshot.ts';
import { pluralize } from '../../util/text.ts';
import { defineRuleSet, weaknessRule } from '../rule.ts';

export const WORKLOAD_ON_ONE_NODE_ID = 'workload-on-one-node';

export const APPLICATION_RULES = defineRuleSet({
  subject: 'Workloads',
  needs: ['pods'],
  rules: {
    [WORKLOAD_ON_ONE_NODE_ID]: weaknessRule(
      'A workload has several ready pods, but all on one node. With lint --without, use this id in holdfast.yaml to accept any workload that would stop.',
      'Spread its pods with an anti-affinity or a spread constraint, and restart them.',
    ),
  },
  check: (snapshot) => {
    const { pods } = snapshot;
    const replicated =
      pods.nodes.length < 2 ? [] : workloadsReadyOnOneNode(pods).filter(({ ready }) => ready > 1);
    return {
      findings: replicated
        .filter(({ workload }) => !workload.runsOnce && !isCoveredByOtherRule(workload, snapshot))
        .map(({ workload: { kind, name }, node, ready }) => ({
          id: WORKLOAD_ON_ONE_NODE_ID,
          severity: 'weakness',
          where: name,
          crowdedNode: node,
          what: `all ${ready} ready pods of the ${kind} ${name} run on ${node}`,
          consequence: `it stops serving with that node; holdfast lint --without ${node} tells for how long`,
          remedy: 'add a podAntiAffinity or a spread constraint for kubernetes.io/hostname, and restart them',
        })),
      checked: [
        `the pods of ${pluralize(pods.workloads.filter((one) => !one.isIgnored && one.pods.length > 0).length, 'workload')}`,
      ],
    };
  },
});

interface WorkloadOnOneNode {
  readonly workload: WorkloadFacts;
  readonly node: string;
  readonly ready: number;
}

export function workloadsReadyOnOneNode({ workloads }: ClusterPods): readonly WorkloadOnOneNode[] {
  return workloads.flatMap((workload) => {
    const nodes = workload.pods.flatMap(
      ({ node, isReady, isEnding }) => (isReady && !isEnding && node) || [],
    );
    const [node, other] = new Set(nodes);
    const counts = !workload.isIgnored && !isPerNodeKind(workload.kind);
    return counts && node !== undefined && other === undefined ? { workload, node, ready: nodes.length } : [];
  });
}

/**
 * Whether the workload is covered elsewhere. DNS, webhooks and single-node workloads have their own rules, and holdfast spreads logapi over
 * the workers before each scenario.
 */
function isCoveredByOtherRule({ kind, name, pods }: WorkloadFacts, snapshot: Snapshot): boolean {
  const backends = (valueIfRead(valueIfRead(snapshot.pods)?.webhooks) ?? []).flatMap(
    (one) => one.backends ?? [],
  );
  return (
    /^kube-system\/(kube-dns|(rke2-)*coredns(-rke2-coredns)?)$/.test(name) ||
    (name === 'default/logapi' && snapshot.design?.cluster.hasWorkload === true) ||
    pods.some((pod) => backends.includes(`${namespaceOf(name)}/${pod.name}`)) ||
    (valueIfRead(snapshot.clients)?.tied ?? []).some(
      (tied) => tied.kind === kind && `${tied.namespace}/${tied.name}` === name,
    )
  );
}
