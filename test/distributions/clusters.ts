// The distributions that the night tries, real or as stand-ins.
import type { ForeignClusterOptions } from '../clusters/foreign-cluster.ts';

export interface Subject extends Pick<ForeignClusterOptions, 'variant'> {
  readonly name: string;
  readonly program?: 'k0s' | 'kube-vip';
  /** No stand-in can replace that program. */
  readonly needsProgram?: true;
}

export const SUBJECTS: readonly Subject[] = [
  {
    name: 'kubeadm',
    variant: 'kube-vip',
    program: 'kube-vip',
  },
  {
    name: 'kubeadm-BGP',
    variant: 'bgp',
    program: 'kube-vip',
    needsProgram: true,
  },
  {
    name: 'k0s',
    variant: 'systemd',
    program: 'k0s',
    needsProgram: true,
  },
  { name: 'kubespray', variant: 'kubespray', program: 'kube-vip' },
  { name: 'RKE2', variant: 'RKE2', program: 'kube-vip' },
  { name: 'k3s', variant: 'k3s', program: 'kube-vip' },
  { name: 'OpenShift', variant: 'OpenShift' },
  { name: 'kOps', variant: 'kOps' },
  { name: 'MicroK8s', variant: 'MicroK8s' },
  { name: 'Talos', variant: 'Talos' },
];
