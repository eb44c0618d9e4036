// Two further schedulers stand for operators: one with the times of client-go, one with those of OpenShift.
import type { Cluster } from '../../../harness/cluster/cluster.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { deployments, kubectl } from './kubectl.ts';

function holder(name: string, ...times: readonly string[]): object {
  const flags = [`resource-name=${name}`, 'resource-namespace=default', ...times].map(
    (flag) => `--leader-elect-${flag}`,
  );
  const command = ['kube-scheduler', '--secure-port=0', ...flags];
  const containers = [{ name, image: DEFAULT_PROFILE.images.scheduler, imagePullPolicy: 'Never', command }];
  return { nodeSelector: { 'kubeadm.alpha.kubernetes.io/role': 'node' }, containers };
}

const HOLDERS = deployments({
  hasty: holder('hasty'),
  patient: holder('patient', 'lease-duration=137s', 'renew-deadline=107s', 'retry-period=26s'),
});

export const setting = {
  prepare: async (cluster: Cluster): Promise<void> => {
    await kubectl(
      cluster,
      'create clusterrolebinding holders --clusterrole cluster-admin --serviceaccount default:default',
    );
    await HOLDERS.prepare(cluster);
    for (const name of ['hasty', 'patient']) await kubectl(cluster, `wait --for=create lease/${name}`);
  },
  clear: async (cluster: Cluster): Promise<void> => {
    await HOLDERS.clear(cluster);
    await kubectl(cluster, 'delete --ignore-not-found clusterrolebinding/holders lease/hasty lease/patient');
  },
};
