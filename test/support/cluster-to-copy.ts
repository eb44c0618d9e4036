// A kubeadm cluster in memory, for the tests of holdfast init --cluster.
import { stringify } from 'yaml';
import type { Description, HostPlan } from '../../harness/domain/description.ts';
import { describePlan } from '../../harness/domain/topology/topology.ts';
import type { ApiSettings } from '../../harness/lab/copy/api-settings.ts';
import type { CopySource } from '../../harness/lab/copy/copy-cluster.ts';
import type { HostFacts, HostReader } from '../../harness/lab/copy/host-reader.ts';
import { matchesWildcard } from '../../harness/util/text.ts';

export interface HostToCopy extends HostPlan {
  files: Record<string, string>;
  facts: HostFacts;
  names: Record<string, string>;
}

export interface ClusterToCopy {
  hosts: HostToCopy[];
  vip: Description['cluster']['vip'];
  /** Settings of the ClusterConfiguration. */
  kubeadm: object;
  api: Partial<ApiSettings>;
}

export function apiserverManifest(flags: readonly string[] = [], folders: readonly string[] = []): string {
  const paths = ['/etc/kubernetes/pki', ...folders];
  const container = {
    name: 'kube-apiserver',
    image: 'registry.k8s.io/kube-apiserver:v1.34.3',
    command: ['kube-apiserver', '--client-ca-file=/etc/kubernetes/pki/ca.crt', ...flags],
    livenessProbe: { failureThreshold: 8, periodSeconds: 10, timeoutSeconds: 15 },
    volumeMounts: paths.map((mountPath, index) => ({ name: `v${index}`, mountPath })),
  };
  const volumes = paths.map((path, index) => ({ name: `v${index}`, hostPath: { path } }));
  return stringify({
    kind: 'Pod',
    metadata: { name: 'kube-apiserver' },
    spec: { containers: [container], volumes },
  });
}

function keepalivedConf(priority: number): string {
  return `vrrp_script check {
  script "/etc/keepalived/check.sh"
}
vrrp_instance API {
  interface ens3
  virtual_router_id 9
  priority ${priority}
  authentication {
    auth_pass hunter2
  }
  virtual_ipaddress {
    10.1.0.100
  }
  track_script {
    check
  }
}
`;
}

export function hostToCopy(name: string, last: number, roles: HostPlan['roles']): HostToCopy {
  const isMaster = roles.includes('master');
  const unit = {
    isActive: true,
    isEnabled: true,
    restart: 'no',
    path: '/lib/systemd/system/keepalived.service',
    dropIns: [],
  };
  const facts: HostFacts = {
    units: isMaster ? { keepalived: unit } : {},
    commandLines: isMaster ? { keepalived: ['keepalived'] } : {},
    ...{ versions: {}, variables: {}, cniFiles: [], knownNames: [] },
    ...{ isDebian: true, bindsNonlocal: false, kubeletServer: 'https://10.1.0.100:6443' },
  };
  const files = {
    '/etc/kubernetes/manifests/kube-apiserver.yaml': apiserverManifest(),
    '/etc/keepalived/keepalived.conf': keepalivedConf(200 - last),
    '/etc/keepalived/check.sh': '#!/bin/sh\ncurl -fk https://localhost:6443/readyz\n',
    [unit.path]: '[Service]\nEnvironmentFile=-/etc/default/keepalived\n',
  };
  return { name, address: `10.1.0.${last}`, roles, facts, files: isMaster ? files : {}, names: {} };
}

export function clusterToCopy(): ClusterToCopy {
  const masters = [1, 2, 3].map((number) => hostToCopy(`cp-${number}`, 10 + number, ['master', 'etcd']));
  const workers = [1, 2, 3].map((number) => hostToCopy(`worker-${number}`, 20 + number, ['node']));
  return { hosts: [...masters, ...workers], vip: { by: 'keepalived' }, kubeadm: {}, api: {} };
}

function readerOf({ files, facts, names }: HostToCopy): HostReader {
  return {
    facts: () => Promise.resolve(facts),
    files: (queries) =>
      Promise.resolve(
        queries.map(({ pattern, as }) =>
          Object.entries(files)
            .filter(([path]) => matchesWildcard(path, pattern))
            .map(([path, text]) => {
              const isScript = text.startsWith('#!');
              return as === 'program' && !isScript
                ? { path, why: 'other' as const }
                : { path, text, mode: isScript ? 0o750 : 0o640 };
            }),
        ),
      ),
    resolve: (asked) =>
      Promise.resolve(new Map(Object.entries(names).filter(([name]) => asked.includes(name)))),
  };
}

export function sourceOf({ hosts, vip, kubeadm, api }: ClusterToCopy): CopySource {
  const planned = describePlan({
    ...{ name: 'prod', network: '10.1.0.0/24', vip: { address: '10.1.0.100', prefixLength: 32 }, hosts },
    ...{
      podNetwork: '10.244.0.0/16',
      serviceNetwork: '10.96.0.0/12',
      observer: { name: 'jump', address: '10.1.0.5' },
    },
    keepalived: { virtualRouterId: 9, advertIntervalS: 1, authPass: '', check: { intervalS: 1, weight: 0 } },
  });
  const taints = [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }];
  const nodes = hosts
    .filter(({ roles }) => roles.includes('master') || roles.includes('node'))
    .map(({ name, zone = '' }) => ({
      metadata: { name, labels: { 'topology.kubernetes.io/zone': zone } },
      spec: { taints },
    }));
  const common = {
    apiVersion: 'kubeadm.k8s.io/v1beta4',
    kind: 'ClusterConfiguration',
    controlPlaneEndpoint: '10.1.0.100:6443',
  };
  return {
    topology: { ...planned, cluster: { ...planned.cluster, isLab: false, vip } },
    api: {
      ...{
        version: 'v1.34.3',
        nodes,
        dns: 'deployment',
        clusterConfiguration: stringify({ ...common, ...kubeadm }),
      },
      ...{ kubeletConfiguration: undefined, kubeProxyConfiguration: undefined, kubeProxyServer: undefined },
      ...api,
    },
    readerOf: (name) => readerOf(hosts.find((host) => host.name === name) ?? hostToCopy(name, 0, [])),
  };
}
