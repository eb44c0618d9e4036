// Runs HAProxy as a static pod on each control-plane node, as in kubeadm's guide, or as a unit on separate balancers. HAProxy on the VIP holder forwards clients to any
// apiserver that is ready.
import { stringify } from 'yaml';
import { renderHaproxyCfg } from '../../config/haproxy/planned.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { supervisorOf } from '../../domain/facts.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { HAPROXY_IMAGE } from '../images/index.ts';

const HAPROXY_CONFIG_PATH = '/etc/haproxy/haproxy.cfg';

export function hasHaproxyPods(topology: DescribedTopology): boolean {
  return topology.haproxy !== undefined && supervisorOf('haproxy', topology) === 'static-pod';
}

/** Returns HAProxy's files on a host that can hold the VIP, keyed by path. The result is empty if the lab does not run holdfast's HAProxy. */
export function haproxyFiles(topology: DescribedTopology): Readonly<Record<string, string>> {
  if (!topology.haproxy) return {};
  const masters = hostsWithRole(topology, 'master');
  const configuration = {
    [HAPROXY_CONFIG_PATH]: renderHaproxyCfg(topology.haproxy, masters, topology.cluster.apiPort),
  };
  if (!hasHaproxyPods(topology)) return configuration;
  const container = {
    name: 'haproxy',
    image: HAPROXY_IMAGE,
    imagePullPolicy: 'Never',
    // HAProxy requests as much CPU as kubeadm requests for an apiserver. Without a request, clients would wait whenever the host is busy.
    resources: { requests: { cpu: '250m' } },
    volumeMounts: [{ name: 'configuration', mountPath: HAPROXY_CONFIG_PATH, readOnly: true }],
  };
  return {
    ...configuration,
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
