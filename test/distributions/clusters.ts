// The clusters of the table in docs/compatibility.md.
import type { ForeignClusterOptions } from '../clusters/foreign-cluster.ts';

export interface Subject extends Pick<ForeignClusterOptions, 'variant'> {
  readonly name: string;
  /** What gives clients the API. */
  readonly endpoint: string;
  readonly isReal?: true;
  readonly program?: 'k0s' | 'kube-vip';
  /** No stand-in can replace that program. */
  readonly needsProgram?: true;
}

export const SUBJECTS: readonly Subject[] = [
  {
    name: 'kubeadm',
    variant: 'kube-vip',
    isReal: true,
    program: 'kube-vip',
    endpoint: 'kube-vip, static pod',
  },
  {
    name: 'kubeadm-BGP',
    variant: 'bgp',
    isReal: true,
    program: 'kube-vip',
    needsProgram: true,
    endpoint: 'kube-vip with a health check, and BIRD',
  },
  {
    name: 'k0s',
    variant: 'systemd',
    isReal: true,
    program: 'k0s',
    needsProgram: true,
    endpoint: 'its own VIP',
  },
  { name: 'kubespray', variant: 'kubespray', program: 'kube-vip', endpoint: 'kube-vip, static pod' },
  { name: 'RKE2', variant: 'RKE2', program: 'kube-vip', endpoint: 'kube-vip, DaemonSet' },
  { name: 'k3s', variant: 'k3s', program: 'kube-vip', endpoint: 'kube-vip, DaemonSet as recommended' },
  { name: 'OpenShift', variant: 'OpenShift', endpoint: 'keepalived and HAProxy' },
  { name: 'kOps', variant: 'kOps', endpoint: 'a load balancer' },
  { name: 'MicroK8s', variant: 'MicroK8s', endpoint: 'a load balancer' },
  { name: 'Talos', variant: 'Talos', endpoint: 'a load balancer' },
];
