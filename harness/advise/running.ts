// Connects lint to a running cluster, either through its hosts or with only a kubeconfig.
import { Cluster } from '../cluster/cluster.ts';
import type { Api } from '../kube/client.ts';
import type { KubeconfigChoice } from '../kube/login/kubeconfig-choice.ts';
import type { DescribedSnapshot } from '../domain/snapshot.ts';
import { findTestbeds, pickCluster, withTestbed } from '../run/testbeds/find.ts';
import { UsageError } from '../util/errors.ts';
import { withKubeconfig } from './through-kubeconfig.ts';
import { snapshotOfTestbed } from './through-testbed.ts';

export interface RunningCluster extends KubeconfigChoice {
  /** Name or run ID of a lab or an attached cluster. Default: the cluster of the kubeconfig. */
  readonly cluster?: string | undefined;
}

/**
 * Connects to a running cluster for the duration of `work`.
 * @param work receives `read`, which takes a snapshot, and `connect`, which returns an API client, or undefined if holdfast cannot log in
 * to the hosts
 */
export async function withRunning<T>(
  { cluster, context, kubeconfig }: RunningCluster,
  note: (text: string) => void,
  work: (read: () => Promise<DescribedSnapshot>, connect: () => Promise<Api | undefined>) => Promise<T>,
): Promise<T> {
  if (cluster === undefined)
    return withKubeconfig({ context, kubeconfig }, (read, api) => work(read, () => Promise.resolve(api)));
  if (context !== undefined || kubeconfig !== undefined) throw mixedSubjects();
  return withTestbed(pickCluster(await findTestbeds(note), cluster), async (testbed) => {
    let connected: Cluster | undefined;
    const connect = async (): Promise<Api | undefined> => {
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

export function mixedSubjects(): UsageError {
  return new UsageError('a running cluster is checked by itself', {
    hint: 'pass either files, or --cluster, or --context and --kubeconfig',
  });
}
