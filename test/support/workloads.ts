// Pods and heartbeats, added to the snapshot of a healthy cluster with three control-plane nodes and three workers.
import { storedSnapshot } from '../no-lab/unit/snapshots/stored.ts';
import { schedulingSpecOf } from '../../harness/cluster/pods/spec.ts';
import {
  type ClusterPods,
  type PodAffinityTerm,
  type PodFacts,
  type PodNode,
  type PodSpec,
  UNREACHABLE_TAINT_KEY,
  type WorkloadFacts,
} from '../../harness/domain/workloads/pods.ts';
import type { SnapshotWithDesign } from '../../harness/domain/snapshot.ts';
import { applyRules } from '../../harness/lint/index.ts';
import type { HostRemovalQuestion } from '../../harness/lint/removal/control-plane.ts';

export const NAMES = ['cp-a', 'cp-b', 'cp-c', 'w-1', 'w-2', 'w-3'];
const HOST = 'kubernetes.io/hostname';
export const node = (name: string): PodNode => ({
  name,
  labels: { [HOST]: name },
  taints: name.startsWith('cp') ? [{ key: 'control-plane', effect: 'NoSchedule' }] : [],
  allocatable: { cpu: 4000, pods: 110 },
  isReady: true,
  isCordoned: false,
});

export interface App extends Partial<PodSpec>, Pick<PodFacts, 'volumes' | 'admission'> {
  /** The node of each pod, such as "w-1 w-2!". A pod with "!" is not ready, and a pod with "!!" has not been for long. */
  readonly on: string;
  readonly kind?: string;
  readonly wanted?: number;
}

export function podsOf(apps: Readonly<Record<string, App>>, more: Partial<ClusterPods> = {}): ClusterPods {
  const tolerations = [
    { key: UNREACHABLE_TAINT_KEY, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 300 },
  ];
  const specs = Object.entries(apps).map(([app, own]) => ({
    ...schedulingSpecOf({
      metadata: { namespace: 'shop', labels: { app } },
      spec: { containers: [], tolerations },
    }),
    ...own,
  }));
  const workloads = Object.entries(apps).map(
    (
      [app, { on, kind = 'Deployment', wanted = on.split(' ').length, volumes, admission }],
      spec,
    ): WorkloadFacts => ({
      kind,
      name: `shop/${app}`,
      wanted,
      pods: on.split(' ').map((host, index) => ({
        name: `${app}-${index}`,
        node: host.replaceAll('!', ''),
        isReady: !host.endsWith('!'),
        ...(host.endsWith('!!') && { isLongUnready: true }),
        spec,
        admission: admission ?? { outcome: 'admitted' },
        ...(volumes && { volumes }),
      })),
    }),
  );
  return { nodes: NAMES.map(node), workloads, specs, webhooks: [], budgets: [], ...more };
}

export function asked(
  hosts: string,
  more: Partial<SnapshotWithDesign>,
  stored = 'control-healthy',
): readonly [SnapshotWithDesign, HostRemovalQuestion] {
  const snapshot = {
    ...storedSnapshot(`clusters/${stored}`),
    pods: podsOf({}),
    heartbeats: { alive: NAMES, silent: [], awaited: [] },
    ...more,
  };
  return [snapshot, { hosts: hosts.split(' '), drain: false, applied: applyRules(snapshot), accept: [] }];
}

export const term = (app: string): PodAffinityTerm => ({
  selector: { matchLabels: { app } },
  namespaces: ['shop'],
  topologyKey: HOST,
});
export const LOCAL = [
  { nodeTerms: [{ matchExpressions: [{ key: HOST, operator: 'In', values: ['w-3'] }] }] },
];
export const big = (on: string, priority = 0): App => ({ on, requests: { cpu: 3500 }, priority });
