// A small repository with the files of a cluster of two control-plane nodes, as a user would have it.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export type RepositoryFiles = Readonly<Record<string, string>>;

export const KEEPALIVED_CONF = 'deploy/common/etc/keepalived/keepalived.conf';
export const HAPROXY_CFG = 'deploy/common/etc/haproxy/haproxy.cfg';
export const KUBEADM_YAML = 'deploy/kubeadm.yaml';

const REPOSITORY: RepositoryFiles = {
  'lab.yaml': `vip: 10.10.50.10
dns: none
hosts:
  - { name: cp-1, address: 10.10.50.11, roles: [master] }
  - { name: cp-2, address: 10.10.50.12, roles: [master, etcd] }
files:
  masters: deploy/common
kubeadm: [${KUBEADM_YAML}]
`,
  [KEEPALIVED_CONF]: `global_defs {
  enable_script_security
  script_user root
}
vrrp_script api {
  script "/etc/keepalived/check.sh"
  interval 1
  weight -20
}
vrrp_instance API {
  state BACKUP
  interface bond0.50
  virtual_router_id 50
@cp-1 priority 110
@cp-2 priority 120
  advert_int 1
  authentication {
    auth_type PASS
    auth_pass s3cret
  }
  virtual_ipaddress {
    10.10.50.10/32
  }
  track_script {
    api
  }
}
`,
  'deploy/common/etc/keepalived/check.sh':
    '#!/bin/sh\nexec curl -fsk -m 1 -o /dev/null https://127.0.0.1:443/readyz\n',
  [HAPROXY_CFG]: `defaults
  mode tcp
  timeout connect 2s
  timeout client 1h
  timeout server 1h

listen api
  bind :443
  option httpchk GET /readyz
  default-server check check-ssl verify none inter 1s fall 2
  server cp-1 cp-1.prod.test:6444
  server cp-2 cp-2.prod.test:6444
`,
  'deploy/common/etc/hosts':
    '127.0.0.1 localhost\n10.10.50.11 cp-1.prod.test cp-1\n10.10.50.12 cp-2.prod.test # second\n',
  [KUBEADM_YAML]: `apiVersion: kubeadm.k8s.io/v1beta3
kind: InitConfiguration
localAPIEndpoint: { bindPort: 6444 }
---
apiVersion: kubeadm.k8s.io/v1beta3
kind: ClusterConfiguration
kubernetesVersion: 1.34.3
imageRepository: registry.prod.test
controlPlaneEndpoint: api.prod.test:443
networking: { serviceSubnet: 10.200.0.0/16 }
controllerManager:
  extraArgs: { leader-elect-lease-duration: 20s }
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: systemd
maxPods: 42
`,
};

export function editedFile(path: string, before: string, after: string): RepositoryFiles {
  const text = REPOSITORY[path] ?? '';
  if (!text.includes(before)) throw new Error(`${path} does not contain ${before}`);
  return { [path]: text.replace(before, after) };
}

/** Writes the repository with these changes, and returns the path of its topology. Scripts become executable. */
export function writeRepository(folder: string, changes: RepositoryFiles = {}): string {
  for (const [path, text] of Object.entries({ ...REPOSITORY, ...changes })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
  }
  return join(folder, 'lab.yaml');
}
