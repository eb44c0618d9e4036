// Files without findings, and what tests do with variants of them.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { lint } from '../../../../harness/advise/lint-files.ts';
import type { LintFinding } from '../../../../harness/domain/finding.ts';

export type Files = Readonly<Record<string, string>>;

export const [VIP, HOST] = ['192.0.2.10', '192.0.2.11'];

export const HAPROXY = `defaults
  mode tcp
  timeout connect 2s
  timeout check 2s
  timeout client 1h
  timeout server 1h
listen api
  bind :8443
  option httpchk GET /readyz
  default-server check check-ssl verify none on-marked-down shutdown-sessions
  server cp1 ${HOST}:6443
  server cp2 192.0.2.12:6443
`;

export const SCRIPT = `vrrp_script api {
  script "/usr/bin/curl -f -sk -m 1 https://127.0.0.1:6443/readyz"
  interval 2
  weight -20
}
`;

export const INSTANCE = `vrrp_instance vip {
  state BACKUP
  interface eth0
  virtual_router_id 51
  priority 100
  advert_int 1
  garp_master_refresh 10
  authentication {
    auth_type PASS
    auth_pass secret
  }
  virtual_ipaddress {
    ${VIP}/32
  }
  track_script {
    api
  }
}
`;

export const KEEPALIVED = `${SCRIPT}${INSTANCE}`;

export const ALIAS = 'hostAliases: [{ ip: 127.0.0.1, hostnames: [kubernetes] }]';
export const MOUNT = 'volumeMounts: [{ name: conf, mountPath: /etc/kubernetes/admin.conf }]';
export const OWN_ADDRESS =
  '{ name: KUBERNETES_SERVICE_HOST, valueFrom: { fieldRef: { fieldPath: status.hostIP } } },';

export const variable = (name: string, value: string): string => `{ name: ${name}, value: "${value}" },`;
export const times = (...seconds: readonly number[]): string =>
  ['vip_leaseduration', 'vip_renewdeadline', 'vip_retryperiod']
    .map((name, index) => variable(name, String(seconds[index])))
    .join(' ');

export const POD = `kind: Pod
spec:
  ${ALIAS}
  containers:
    - name: kube-vip
      image: ghcr.io/kube-vip/kube-vip:v1.2.3
      env: [${variable('vip_arp', 'true')} ${variable('cp_enable', 'true')} ${variable('address', VIP)} ${times(18, 8, 1)}]
      ${MOUNT}
  volumes: [{ name: conf, hostPath: { path: /etc/kubernetes/admin.conf } }]
`;

export const DAEMON_SET = `kind: DaemonSet\nspec:\n  template:\n${POD.replace('kind: Pod\n', '').replace(MOUNT, '').replace(ALIAS, '').replace('env: [', `env: [${OWN_ADDRESS} `).replaceAll(/^/gm, '    ')}`;

export const K0SCTL = `apiVersion: k0sctl.k0sproject.io/v1beta1
spec:
  hosts: [{ role: controller, ssh: { address: ${HOST} } }, { role: controller }, { role: controller }]
  k0s:
    config:
      spec:
        api: {}
        storage: { type: etcd }
        network:
          nodeLocalLoadBalancing: { enabled: true }
          controlPlaneLoadBalancing:
            enabled: true
            keepalived:
              vrrpInstances: [{ virtualIPs: [${VIP}/24], authPass: secret }]
              virtualServers: [{ ipAddress: ${VIP} }]
`;

/** @param pairs what is there, and what replaces it, in turn */
export function edited(text: string, ...pairs: readonly string[]): string {
  const [from, to = '', ...rest] = pairs;
  if (from === undefined) return text;
  if (!text.includes(from)) throw new Error(`the file has no ${from}`);
  return edited(
    text.replace(from, () => to),
    ...rest,
  );
}

/** @returns their paths, which exist until the test ends */
export function written(files: Readonly<Record<string, string | Buffer>>): string[] {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-advice-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return Object.entries(files).map(([name, text]) => {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  });
}

/** The note about a balancer with two apiservers is left out, because the files above have only two, for brevity. */
export function findingsIn(files: Files): readonly LintFinding[] {
  return lint(written(files))
    .flatMap(({ findings }) => findings)
    .filter(({ id, where }) => id !== 'two-masters' || where === 'hosts');
}
