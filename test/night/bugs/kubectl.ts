// kubectl on the first control-plane node of a lab.
import type { Cluster } from '../../../harness/cluster/cluster.ts';
import type { ScenarioDefinition } from '../../../harness/scenario/definition.ts';

export async function kubectl({ masters: [host] }: Cluster, words: string, stdin = ''): Promise<string> {
  const argv = ['sh', '-c', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`];
  return (await host?.run(argv, { stdin, timeoutMs: 150_000 }))?.stdout ?? '';
}

/** A setting with these Deployments, which have one pod each. */
export function deployments(
  pods: Readonly<Record<string, object>>,
): NonNullable<ScenarioDefinition['setting']> {
  const items = Object.entries(pods).map(([name, spec]) => {
    const labels = { app: name };
    const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, ...spec } };
    return {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: { selector: { matchLabels: labels }, template },
    };
  });
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  return {
    prepare: async (cluster: Cluster): Promise<void> => {
      await kubectl(cluster, 'apply -f -', list);
      await kubectl(cluster, 'rollout status --timeout=90s -f -', list);
    },
    clear: async (cluster: Cluster): Promise<void> =>
      void (await kubectl(cluster, 'delete --ignore-not-found -f -', list)),
  };
}
