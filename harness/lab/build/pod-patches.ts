// Generates the patches with which kubeadm adapts its static pods to a lab.
import { stringify } from 'yaml';
import { CONTROL_PLANE_PROGRAMS } from '../../domain/control-plane-pods.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import type { KubernetesProfile } from '../images/profiles/profile.ts';

/** The folder on each host from which kubeadm reads patches for static pods, if its version supports patches. */
export const KUBEADM_PATCH_FOLDER = '/run/kubeadm-patches';

/**
 * Returns kubeadm's patches for the control-plane pods, keyed by path. By default, kubelet runs the startup probe only every 10 s, so a pod
 * becomes Ready up to 20 s after its process works. That slows every wait for the steady state, so the patches probe more often, and keep
 * the total startup timeout. A lab with the user's files keeps kubeadm's probes.
 */
export function podPatches(
  { kubeadm }: KubernetesProfile,
  { slowness = 1, hasEtcdPods, userFiles }: Pick<Topology, 'slowness' | 'hasEtcdPods' | 'userFiles'> = {},
  folder = KUBEADM_PATCH_FOLDER,
): ReadonlyMap<string, string> {
  // kubeadm applies patches in the order of their names, so this suffix lets those of the user win.
  const suffix = folder === KUBEADM_PATCH_FOLDER ? '' : '!lab';
  const startupProbe = { initialDelaySeconds: 0, periodSeconds: slowness, failureThreshold: 240 };
  const isProbedAsInProduction = userFiles !== undefined && slowness === 1;
  const slower = (name: string): object => ({
    livenessProbe: { periodSeconds: 10 * slowness },
    ...(name === 'kube-apiserver' && { readinessProbe: { periodSeconds: slowness } }),
  });
  const containers = [
    ...CONTROL_PLANE_PROGRAMS.map((name) => ({ name })),
    // All hosts share the cores of one machine. With kubeadm's request of 100m, a busy apiserver would delay etcd's heartbeats.
    ...(hasEtcdPods ? [{ name: 'etcd', resources: { requests: { cpu: '500m' } } }] : []),
  ];
  return new Map(
    containers
      .filter(() => kubeadm.patchesPods)
      .map((one) => [
        `${folder}/${one.name}${suffix}+strategic.yaml`,
        stringify({
          spec: {
            containers: [
              {
                ...one,
                ...(!isProbedAsInProduction && { startupProbe }),
                ...(slowness > 1 && slower(one.name)),
              },
            ],
          },
        }),
      ]),
  );
}
