// Runs HAProxy as a static pod on each control-plane node, as in kubeadm's guide. HAProxy on the VIP holder forwards clients to any
// apiserver that is ready.
import { stringify } from 'yaml';
import { renderHaproxyCfg } from '../../config/haproxy/planned.ts';
import { hostsWithRole } from '../../domain/description.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { HAPROXY_IMAGE } from '../images/index.ts';

const HAPROXY_CONFIG_PATH = '/etc/haproxy/haproxy.cfg';

/** Returns HAProxy's configuration and pod manifest, keyed by path. The result is empty if the topology has no HAProxy. */
export function haproxyFiles(topology: DescribedTopology): Readonly<Record<string, string>> {
  if (!topology.haproxy) return {};
  const container = {
    name: 'haproxy',
    image: HAPROXY_IMAGE,
    imagePullPolicy: 'Never',
    // HAProxy requests as much CPU as kubeadm requests for an apiserver. Without a request, clients would wait whenever the host is busy.
    resources: { requests: { cpu: '250m' } },
    volumeMounts: [{ name: 'configuration', mountPath: HAPROXY_CONFIG_PATH, readOnly: true }],
  };
  return {
    [HAPROXY_CONFIG_PATH]: renderHaproxyCfg(topology.haproxy, hostsWithRole(topology, 'master')),
    '/etc/kubernetes/manifests/haproxy.yaml': stringify({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'haproxy', namespace: 'kube-system' },
      spec: {
        hostNetwork: true,
        priorityClassName: 'system-node-critical',
        terminationGracePeriodSeconds: 1,
        containers: [container],
        volumes: [{ name: 'configuration', hostPath: { path: HAPROXY_CONFIG_PATH, type: 'File' } }],
      },
    }),
  };
}
