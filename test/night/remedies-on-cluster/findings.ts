// Findings on running clusters, and what following their remedies means on the test cluster. For the other defects of the catalogue,
// the remedy is to take them out, which the part `defects` does.
import { CATALOGUE, ENCRYPTION } from '../defects/catalogue.ts';
import type { CatalogueEntry } from '../defects/entry.ts';

export type Scripts = CatalogueEntry['put'];

export interface FollowedRemedy {
  readonly ids: readonly string[];
  /** A part of its text. */
  readonly says: string;
  readonly put: Scripts;
  readonly follow: Scripts;
}

export const onMasters = (script: string): Scripts => ({ 'cp-c': script, 'cp-b': script, 'cp-a': script });
export const ALL_MEMBERS = 'https://$(at cp-a):2379,https://$(at cp-b):2379,https://$(at cp-c):2379';

function ofCatalogue(name: string, says: string, follow: Scripts): FollowedRemedy {
  const entry = CATALOGUE[name];
  if (!entry) throw new Error(`the catalogue has no defect ${name}`);
  return { ids: [entry.finding[0]], says, put: entry.put, follow };
}

function on(
  host: string,
  id: string,
  says: string,
  [put, follow]: readonly [string, string],
): FollowedRemedy {
  return { ids: [id], says, put: { [host]: put }, follow: { [host]: follow } };
}

const webhook = (name: string, client: string): string =>
  `apply "{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: ${name}}, webhooks: [{name: ${name}.stand-in.test, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {${client}}, rules: [{apiGroups: [\\"\\"], apiVersions: [v1], operations: [CREATE], resources: [nodes]}]}]}"`;

const IN_FILES = [
  on('worker-1', 'swap-returns', 'noauto', [
    "add /etc/fstab '/swapfile none swap sw 0 0'",
    "edit /etc/fstab 's/ sw / sw,noauto /'",
  ]),
  ofCatalogue('disk', 'nofail', { 'cp-c': 'edit /etc/fstab /sdz1/s/defaults/nofail/' }),
  ofCatalogue('sysctl', 'set it to 1', { 'cp-c': 'edit /etc/sysctl.d/zz-hardening.conf s/0/1/' }),
  ofCatalogue('changed-file', 'restart keepalived', { 'cp-b': 'restart keepalived' }),
  ofCatalogue('address', 'configuration of the network', {
    'cp-c':
      'mkdir -p /etc/network; add /etc/network/interfaces "iface eth0:1 inet static\naddress ${VIP%.*}.77/32"',
  }),
  on('cp-b', 'vip-configured-statically', 'leave that address', [
    'mkdir -p /etc/network; add /etc/network/interfaces "iface eth0:1 inet static\naddress $VIP/32"',
    'rm /etc/network/interfaces',
  ]),
  on('cp-b', 'etcd-data-not-kept', '/etc/fstab mounts', [
    'mount --bind /var/lib/etcd /var/lib/etcd',
    "add /etc/fstab '/var/lib/etcd /var/lib/etcd none bind 0 0'",
  ]),
  on('worker-2', 'firewall-returns', 'disable it', [
    "add /etc/systemd/system/firewalld.service '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target'; systemctl enable firewalld",
    'systemctl disable firewalld',
  ]),
];

const IN_OBJECTS = [
  ofCatalogue('zone', 'three zones', {
    'cp-a': 'zone=topology.kubernetes.io/zone; kubectl label --overwrite node cp-b $zone=three',
  }),
  ofCatalogue('dns', 'podAntiAffinity', {
    'cp-a': `kubectl -n kube-system patch deployment coredns -p 'spec: {template: {spec: {nodeName: null, affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {k8s-app: coredns}}}]}}}}}'
      kubectl -n kube-system rollout status deployment coredns`,
  }),
  on('cp-a', 'webhook-blocks-recovery', 'failurePolicy: Ignore', [
    webhook('outside', 'url: \\"https://127.0.0.1:9/\\"'),
    `kubectl patch validatingwebhookconfiguration outside -p 'webhooks: [{name: outside.stand-in.test, failurePolicy: Ignore}]'`,
  ]),
  on('cp-a', 'webhook-without-backend', 'delete the webhook configuration', [
    webhook('inside', 'service: {namespace: default, name: gone}'),
    'kubectl delete validatingwebhookconfiguration inside',
  ]),
  on('cp-a', 'budget-blocks-drain', 'maxUnavailable: 1', [
    `kubectl -n kube-system create pdb dns --selector k8s-app=coredns --max-unavailable 0`,
    `kubectl -n kube-system patch pdb dns -p 'spec: {maxUnavailable: 1}'
      kubectl -n kube-system wait pdb dns --for jsonpath={.status.disruptionsAllowed}=1 --timeout 90s`,
  ]),
  on('cp-a', 'lease-shorter-than-failover', 'its lease to 132 s', [
    'apply "{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: operator}, spec: {holderIdentity: one, leaseDurationSeconds: 4, renewTime: \\"$(date -u +%FT%T.%6NZ)\\"}}"',
    "kubectl patch lease operator -p 'spec: {leaseDurationSeconds: 132}'",
  ]),
  on('cp-a', 'etcd-member-missing', 'etcdctl member remove', [
    'ask_etcd member add spare --learner --peer-urls https://$(at worker-2):2380',
    'ask_etcd member remove $(ask_etcd member list | grep unstarted | cut -d , -f 1)',
  ]),
];

const SHARED_KEYS = `add pki/secrets.yaml "${ENCRYPTION}"; flag kube-apiserver encryption-provider-config $PWD/pki/secrets.yaml`;

const IN_PROGRAMS: readonly FollowedRemedy[] = [
  // That apiserver becomes ready only with the keys of the next remedy.
  ofCatalogue('pinned-etcd', 'list all members', {
    'cp-b': `set_flag kube-apiserver etcd-servers ${ALL_MEMBERS}`,
  }),
  {
    ...ofCatalogue('encryption', 'all keys that any of them has', {
      'cp-b': SHARED_KEYS,
      'cp-c': SHARED_KEYS,
    }),
    ids: ['secrets-unreadable', 'apiserver-would-not-start'],
  },
  {
    ids: ['no-leader-election'],
    says: '--leader-elect=true',
    put: onMasters('flag kube-scheduler leader-elect false'),
    follow: onMasters('flag kube-scheduler leader-elect true'),
  },
  on('cp-c', 'certificate-expired', 'kubeadm certs renew all', [
    'own=pki/front-proxy; openssl req -new -key $own-client.key -subj /CN=front-proxy-client | openssl x509 -req -CA $own-ca.crt -CAkey $own-ca.key -days 0 -extfile <(echo extendedKeyUsage=clientAuth) -out $own-client.crt',
    'kubeadm certs renew all; for one in etcd kube-apiserver kube-controller-manager kube-scheduler; do restart $one; done',
  ]),
];

const rule = (action: string, port: number): string =>
  `iptables ${action} INPUT ! -i lo -p tcp --syn --dport ${port} -j REJECT`;
const quota = (mebibytes: number): Scripts =>
  onMasters(`flag etcd quota-backend-bytes ${mebibytes * 2 ** 20}; eventually ask_etcd endpoint health`);
const write = (key: string): string => `head -c 1000000 /dev/zero | tr '\\0' x | ask_etcd put /filler/${key}`;
const status = (field: string): string =>
  `$(ask_etcd endpoint status -w fields | sed -n 's/^"${field}" : //p')`;

const NEARLY_FULL: FollowedRemedy = {
  ids: ['etcd-nearly-full'],
  says: 'raise --quota-backend-bytes',
  put: {
    ...quota(40),
    'cp-a': `${quota(40)['cp-a'] ?? ''}; for key in $(seq 40); do [ ${status('DBSize')} -gt 35000000 ] || ${write('$key')}; sleep 0.2; done`,
  },
  follow: quota(2048),
};

const FULL: FollowedRemedy = {
  ids: ['etcd-alarm'],
  says: 'then run etcdctl alarm disarm',
  put: {
    ...quota(100),
    'cp-a': `${quota(100)['cp-a'] ?? ''}; for _ in $(seq 100); do ${write('1')} || break; done`,
  },
  follow: {
    'cp-a': `ask_etcd compact --physical ${status('Revision')}; ask_etcd --endpoints ${ALL_MEMBERS} defrag; ask_etcd alarm disarm`,
  },
};

/** FULL has put this defect in. */
const SMALL_QUOTA: FollowedRemedy = {
  ids: ['etcd-quota-small'],
  says: 'at least 2147483648',
  put: {},
  follow: quota(2048),
};

const LOGIN = on('cp-b', 'login-rejected', 'flags and files for authentication', [
  'edit manifests/kube-apiserver.yaml /--client-ca-file/s/ca.crt/etcd\\\\/ca.crt/; rejects() { ! is_ready 2> /root/why && grep -q "logged in" /root/why; }; eventually rejects',
  'flag kube-apiserver client-ca-file $PWD/pki/ca.crt',
]);

/** Those of a round do not hide each other. Each round starts where the last one ended, and the first after the remedies of the causes. */
export const REMEDY_ROUNDS: readonly (readonly FollowedRemedy[])[] = [
  [
    ...IN_FILES,
    ...IN_OBJECTS,
    on('cp-c', 'path-to-etcd', 'check firewalls', [rule('-I', 2379), rule('-D', 2379)]),
  ],
  IN_PROGRAMS,
  [
    NEARLY_FULL,
    LOGIN,
    on('cp-c', 'apiserver-not-ready', 'can reach its port', [rule('-I', 6443), rule('-D', 6443)]),
  ],
  [FULL, SMALL_QUOTA],
];

/** Finding → where else its remedy is followed, or why it needs no trial. */
export const NOT_HERE = {
  'certificate-expires': 'as certificate-expired',
  'upgrade-running': 'the scenario upgrade-control-plane finishes one',
  'versions-too-far-apart': 'as upgrade-running',
  'etcd-versions-differ': 'as upgrade-running',
  'fails-everywhere': 'as secrets-unreadable, or it advises no change',
  'host-down': 'the parts `degraded` switch a host on again',
  'node-not-ready': 'as host-down',
  'dns-down': 'it advises no change',
  'webhook-on-one-node': 'as dns-on-one-node',
  'workload-on-one-node': 'as dns-on-one-node',
  'pod-network-uses-vip': 'no cluster of the tests runs flannel or Calico',
  'vip-on-several-hosts': 'its remedy only takes the address out again',
  'static-pod-needs-registry': 'the clusters of the tests have no registry',
  'program-ignores-setting': 'the part `user-files` builds a lab with the setting, and one without it',
  'not-back-after-boot': 'as unit-not-enabled',
  'changed-by-boot': 'as file-changed and sysctl-not-kept',
  'program-warns': 'it advises no change',
  'lab-adds-requirement': 'it advises no change',
  'pinned-kubeconfig': 'the part `defects` lints with a kubeconfig that has the VIP',
};
