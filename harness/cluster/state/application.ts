// Checks whether the workloads of the user's application in a lab are ready.
import type { V1DaemonSetStatus, V1Deployment } from '@kubernetes/client-node';
import { listObjectsAtPath } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { APPLICATION_LABEL } from '../../domain/workloads/application.ts';

type ApplicationWorkload = Pick<V1Deployment, 'metadata' | 'spec' | 'status'> & {
  readonly status?: Partial<V1DaemonSetStatus>;
};

/** Returns a text for each workload that is not ready, such as "deployments/shop/checkout (1 of 2)". */
export async function unreadyWorkloads(api: KubeApi): Promise<readonly string[]> {
  const selector = `labelSelector=${APPLICATION_LABEL.name}%3D${APPLICATION_LABEL.value}`;
  const lists = ['deployments', 'statefulsets', 'daemonsets'].map(async (resource) => {
    const workloads = await listObjectsAtPath<ApplicationWorkload>(
      api,
      `/apis/apps/v1/${resource}?${selector}`,
    );
    return workloads.flatMap(({ metadata, spec, status }) => {
      const wanted = status?.desiredNumberScheduled ?? spec?.replicas ?? 1;
      const ready = status?.numberReady ?? status?.readyReplicas ?? 0;
      const isSeen = (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 1);
      const name = `${resource}/${metadata?.namespace ?? ''}/${metadata?.name ?? ''}`;
      return isSeen && ready >= wanted ? [] : `${name} (${ready} of ${wanted})`;
    });
  });
  return (await Promise.all(lists)).flat();
}
