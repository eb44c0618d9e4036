// Runs kube-vip in ARP mode as a static pod on the control-plane nodes. The node that holds kube-vip's lease has the VIP.
import { stringify } from 'yaml';
import { KUBE_VIP_LEASE_NAME } from '../../domain/kube-vip.ts';
import type { KubeVipPlan, DescribedTopology } from '../../domain/topology/topology.ts';

export const KUBE_VIP_MANIFEST_PATH = '/etc/kubernetes/manifests/kube-vip.yaml';
const ADMIN_KUBECONFIG_PATH = '/etc/kubernetes/admin.conf';

/** @param device the interface that carries the host's own address */
export function kubeVipManifest(
  { vip, cluster }: DescribedTopology,
  plan: KubeVipPlan,
  device: string,
): string {
  const settings = {
    address: vip.address,
    port: cluster.apiPort,
    vip_interface: device,
    vip_subnet: vip.prefixLength,
    vip_arp: true,
    cp_enable: true,
    cp_namespace: 'kube-system',
    vip_leaderelection: true,
    vip_leasename: KUBE_VIP_LEASE_NAME,
    vip_leaseduration: plan.durationS,
    vip_renewdeadline: plan.renewDeadlineS,
    vip_retryperiod: plan.retryPeriodS,
  };
  const ownName = { name: 'vip_nodename', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } };
  return stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'kube-vip', namespace: 'kube-system' },
    spec: {
      hostNetwork: true,
      // kube-vip connects to the host name "kubernetes", which must resolve to the apiserver on its own host.
      hostAliases: [{ ip: '127.0.0.1', hostnames: ['kubernetes'] }],
      containers: [
        {
          name: 'kube-vip',
          image: plan.image,
          imagePullPolicy: 'IfNotPresent',
          args: ['manager'],
          env: [
            ...Object.entries(settings).map(([name, value]) => ({ name, value: String(value) })),
            ownName,
          ],
          securityContext: { capabilities: { add: ['NET_ADMIN', 'NET_RAW'], drop: ['ALL'] } },
          volumeMounts: [{ name: 'credentials', mountPath: ADMIN_KUBECONFIG_PATH }],
        },
      ],
      volumes: [{ name: 'credentials', hostPath: { path: ADMIN_KUBECONFIG_PATH } }],
    },
  });
}
