// Describes small clusters, and asks `lint --without` about their node w-3: about its sudden loss, and about its drain.
import { expect, test } from 'vitest';
import type { SnapshotWithDesign } from '../../harness/domain/snapshot.ts';
import type { PodDisruptionBudgetFacts, ServiceFacts } from '../../harness/domain/workloads/pods.ts';
import { assessHostRemoval, type HostRemovalReport } from '../../harness/lint/without.ts';
import { type App, asked, NAMES, podsOf } from './workloads.ts';

export interface Cluster {
  readonly apps?: Readonly<Record<string, App>>;
  readonly budgets?: readonly PodDisruptionBudgetFacts[];
  readonly services?: readonly ServiceFacts[];
  readonly silent?: string;
  /** Entries of holdfast.yaml, as "<id>: <where>". */
  readonly accept?: readonly string[];
  readonly host?: string;
  readonly stored?: string;
  readonly more?: Partial<SnapshotWithDesign>;
}

export function ask(cluster: Cluster, drain: boolean): HostRemovalReport {
  const { apps = {}, budgets = [], services = [], silent, host = 'w-3', stored, more } = cluster;
  const [snapshot, question] = asked(
    host,
    {
      pods: podsOf(apps, { budgets }),
      routes: { services, evictionWebhooks: [] },
      heartbeats: {
        alive: NAMES.filter((name) => name !== silent),
        silent: silent ? [silent] : [],
        awaited: [],
      },
      ...more,
    },
    stored,
  );
  const accept = (cluster.accept ?? [])
    .map((entry) => entry.split(': '))
    .map(([id = '', where = '']) => ({ id, where, reason: 'known' }));
  return assessHostRemoval(snapshot, { ...question, drain, accept });
}

export function budget(
  apps: string,
  desiredHealthy: number,
  expectedPods: number,
  more = {},
): PodDisruptionBudgetFacts {
  const selector = { matchExpressions: [{ key: 'app', operator: 'In', values: apps.split(' ') }] };
  return {
    namespace: 'shop',
    name: apps.replaceAll(' ', '+'),
    selector,
    desiredHealthy,
    expectedPods,
    ...more,
  };
}

export const service = (name: string, ...pods: readonly string[]): ServiceFacts => ({
  name: `shop/${name}`,
  endpoints: pods.map((pod) => ({ pod: `shop/${pod}` })),
});
export const pinned = (on: string): App => ({ on, nodeSelector: { 'kubernetes.io/hostname': on } });
export const stateful = (on: string, more: Partial<App> = {}): App => ({ on, kind: 'StatefulSet', ...more });

export type Answer = HostRemovalReport['answer'];
export type Case = readonly [name: string, sudden: Answer, drain: Answer, says: string, cluster: Cluster];

export function testCases(cases: readonly Case[], render: (report: HostRemovalReport) => string): void {
  test.each(cases)('%s: %s to a loss, %s to a drain', (_name, sudden, drain, says, cluster) => {
    const reports = [ask(cluster, false), ask(cluster, true)];
    const text = reports.map(render).join(' ').replaceAll(/\s+/g, ' ');
    expect(
      reports.map(({ answer }) => answer),
      text,
    ).toEqual([sudden, drain]);
    expect(text).toContain(says);
  });
}
