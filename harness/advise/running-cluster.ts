// Connects lint to a running cluster, either through its hosts or with only a kubeconfig.
import { Cluster } from '../cluster/cluster.ts';
import type { KubeApi } from '../kube/client.ts';
import type { KubeconfigChoice } from '../kube/login/kubeconfig-choice.ts';
import type { SnapshotWithDesign } from '../domain/snapshot.ts';
import { findTestbeds, pickCluster, withTestbed } from '../run/testbeds/find.ts';
import { UsageError } from '../util/errors.ts';
import { withKubeconfig } from './through-kubeconfig.ts';
import { snapshotOfTestbed } from '../run/testbeds/snapshot.ts';

export interface RunningClusterChoice extends KubeconfigChoice {
  /** Name or run ID of a lab or an attached cluster. Default: the cluster of the kubeconfig. */
  readonly cluster?: string | undefined;
}

/**
 * Connects to a running cluster for the duration of `work`.
 * @param work receives `read`, which takes a snapshot, and `connect`, which returns an API client, or undefined if holdfast cannot log in
 * to the hosts
 */
export async function withRunningCluster<T>(
  { cluster, context, kubeconfig }: RunningClusterChoice,
  note: (text: string) => void,
  work: (read: () => Promise<SnapshotWithDesign>, connect: () => Promise<KubeApi | undefined>) => Promise<T>,
): Promise<T> {
  if (cluster === undefined)
    return withKubeconfig({ context, kubeconfig }, (read, api) => work(read, () => Promise.resolve(api)));
  if (context !== undefined || kubeconfig !== undefined) throw mixedLintInputsError();
  return withTestbed(pickCluster(await findTestbeds(note), cluster), async (testbed) => {
    let connected: Cluster | undefined;
    const connect = async (): Promise<KubeApi | undefined> => {
      connected = await Cluster.attach(testbed).catch(() => undefined);
      return connected?.patient;
    };
    try {
      return await work(() => snapshotOfTestbed(testbed), connect);
    } finally {
      connected?.close();
    }
  });
}

export function mixedLintInputsError(): UsageError {
  return new UsageError('a running cluster is checked by itself', {
    hint: 'pass either files, or --cluster, or --context and --kubeconfig',
  });
}
