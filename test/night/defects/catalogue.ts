// Hidden defects for the test cluster (test/fixtures/foreign-cluster), in which cp-a has the VIP and cp-b is next. All nodes stay Ready.
import { randomBytes } from 'node:crypto';
import { AFTER_BOOT } from './after-boot.ts';
import { type CatalogueEntry, FAILOVER } from './entry.ts';
import { PINNED } from './pinned.ts';

const ALL_FAILOVERS = { scenario: 'every-master-takes-over' };

// A file that begins with a brace is read as JSON.
export const ENCRYPTION = `---\n{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: [{resources: [secrets], providers: [{aescbc: {keys: [{name: a, secret: ${randomBytes(32).toString('base64')}}]}}, {identity: {}}]}]}`;

export const CATALOGUE: Readonly<Record<string, CatalogueEntry>> = {
  'sa-key': {
    what: 'cp-b has its own key for service accounts',
    put: {
      'cp-b':
        'keep pki/sa.{key,pub}; openssl genrsa -out pki/sa.key; openssl rsa -in pki/sa.key -pubout -out pki/sa.pub; restart kube-apiserver',
    },
    finding: ['tokens-rejected', /^cp-b .* its sa.pub differs/],
    seenIn: 'kubernetes/kubernetes#25063',
    ...FAILOVER,
  },
  issuer: {
    what: 'cp-b has another issuer of tokens',
    put: { 'cp-b': 'flag kube-apiserver service-account-issuer https://other.test' },
    finding: ['tokens-rejected', /^cp-b .*service-account-issuer/],
    ...FAILOVER,
  },
  encryption: {
    what: 'only cp-a encrypts Secrets',
    put: {
      'cp-a': `add pki/secrets.yaml "${ENCRYPTION}"; flag kube-apiserver encryption-provider-config $PWD/pki/secrets.yaml
      own="kubectl --server https://$(at cp-a):6443"; $own create secret generic new; undo "$own delete secret new"`,
    },
    finding: ['secrets-unreadable', /^cp-b .* lacks --encryption-provider-config/],
    seenIn: 'k3s-io/k3s#5763',
    ...FAILOVER,
  },
  'kubelet-client': {
    what: 'the certificate of cp-b for kubelets is from another authority',
    put: { 'cp-b': "certificate apiserver-kubelet-client '' /CN=client; restart kube-apiserver" },
    finding: ['kubelet-out-of-reach', /^cp-b .*apiserver-kubelet-client.crt/],
    ...FAILOVER,
  },
  'kubelet-port': {
    what: 'worker-1 drops packets from cp-b to its kubelet',
    put: { 'worker-1': 'drop INPUT -s $(at cp-b) -p tcp --dport 10250' },
    finding: ['kubelet-out-of-reach', /^cp-b .* of worker-1$/],
    seenIn: 'k0sproject/k0s#5503',
    ...FAILOVER,
  },
  'front-proxy': {
    what: 'the certificate of cp-b for aggregated APIs is from another authority',
    put: { 'cp-b': "certificate front-proxy-client '' /CN=front-proxy-client; restart kube-apiserver" },
    finding: ['aggregated-api-out-of-reach', /cp-b .*: its front-proxy-client.crt differs/],
    // cp-b marks the API as unavailable for all, and the others take that back. In between, only the file tells them apart.
    orAs: 'settings-differ',
    seenIn: 'kubernetes/kubernetes#61879',
    ...FAILOVER,
  },
  webhook: {
    what: 'cp-b cannot reach a webhook',
    put: { 'cp-b': 'drop OUTPUT -p tcp --dport 9444' },
    finding: ['webhook-out-of-reach', /^cp-b /],
    ...FAILOVER,
  },
  'vip-certificate': {
    what: 'the certificate of cp-c lacks the VIP',
    put: {
      'cp-c': 'certificate apiserver ca /CN=api DNS:kubernetes.default.svc,IP:10.233.0.1,IP:$(at cp-c)',
    },
    finding: ['certificate-not-for-clients', /^cp-c /],
    seenIn: 'kubernetes-sigs/kubespray#9098',
    ...ALL_FAILOVERS,
  },
  'service-certificate': {
    what: 'the certificate of cp-b lacks the address of the Service',
    put: { 'cp-b': 'certificate apiserver ca /CN=api DNS:kubernetes.default.svc,IP:$VIP,IP:$(at cp-b)' },
    finding: ['certificate-not-for-pods', /^cp-b .*10.233.0.1/],
    ...FAILOVER,
  },
  'token-file': {
    what: 'only cp-a has a file of tokens',
    put: {
      'cp-a':
        'add pki/tokens.csv "$(openssl rand -hex 16),user,1"; flag kube-apiserver token-auth-file $PWD/pki/tokens.csv',
    },
    finding: ['settings-differ', /tokens.csv/],
    seenIn: 'k3s-io/k3s#4579',
    ...FAILOVER,
  },
  admission: {
    what: 'cp-b lacks NodeRestriction',
    put: { 'cp-b': 'edit manifests/kube-apiserver.yaml /NodeRestriction/d; restart kube-apiserver' },
    finding: ['settings-differ', /on cp-b .* lacks --enable-admission-plugins/],
    ...FAILOVER,
  },
  'feature-gate': {
    what: 'cp-b has another feature gate',
    put: { 'cp-b': 'flag kube-apiserver feature-gates APIResponseCompression=false' },
    finding: ['settings-differ', /on cp-b .*feature-gates/],
    ...FAILOVER,
  },
  election: {
    what: 'the scheduler on cp-c takes no part in the election',
    put: { 'cp-c': 'flag kube-scheduler leader-elect false' },
    finding: ['settings-differ', /kube-scheduler on cp-c .*leader-elect/],
  },
  'flag-by-hand': {
    what: 'all apiservers encrypt Secrets, but kubeadm-config lacks the flag',
    put: Object.fromEntries(
      ['cp-c', 'cp-b', 'cp-a'].map((host) => [
        host,
        `add pki/secrets.yaml "${ENCRYPTION}"; flag kube-apiserver encryption-provider-config $PWD/pki/secrets.yaml`,
      ]),
    ),
    finding: ['flags-not-in-kubeadm-config', /cp-a, cp-b and cp-c would lose --encryption-provider-config/],
    seenIn: 'kubernetes/kubeadm#2867',
  },
  'standby-login': {
    what: 'the schedulers on cp-b and cp-c cannot reach the API',
    put: Object.fromEntries(['cp-b', 'cp-c'].map((host) => [host, 'edit scheduler.conf s/:6443/:6444/'])),
    finding: ['standby-unfit', /kube-scheduler on cp-b/],
    scenario: 'isolate-vip-holder',
  },
  'standby-check': {
    what: 'the check of keepalived always fails on cp-c',
    put: { 'cp-c': "undo sleep 8; edit /etc/keepalived/check_apiserver.sh '1a exit 1'; sleep 8" },
    finding: ['standby-unfit', /keepalived on cp-c .* fails/],
  },
  ...PINNED,
  vrrp: {
    what: 'cp-c drops VRRP from cp-b',
    put: { 'cp-c': 'drop INPUT -s $(at cp-b) -p 112' },
    finding: ['path-of-vrrp', /cp-c does not hear VRRP from cp-b$/],
    ...FAILOVER,
  },
  'etcd-followers': {
    what: 'port 2380 is closed between the followers of etcd',
    put: {
      'cp-a': `ask_etcd --endpoints $(at cp-a):2379,$(at cp-b):2379,$(at cp-c):2379 move-leader $(ask_etcd member list | grep cp-a | cut -d , -f 1)`,
      'cp-b': 'drop INPUT -s $(at cp-c) -p tcp -m multiport --ports 2380',
    },
    finding: ['path-between-members', /cp-b and cp-c/],
    scenario: 'isolate-vip-holder',
    isRefused: true,
  },
  'node-to-standby': {
    what: 'cp-b drops packets from worker-1 to its apiserver',
    put: { 'cp-b': 'drop INPUT -s $(at worker-1) -p tcp --dport 6443' },
    finding: ['path-to-apiserver', /worker-1 .* on cp-b/],
    ...FAILOVER,
  },
  'vip-firewall': {
    what: 'cp-b drops packets to the VIP',
    put: { 'cp-b': 'drop INPUT -d $VIP -p tcp --dport 6443' },
    finding: ['vip-blocked', /cp-b/],
    ...FAILOVER,
  },
  'large-packets': {
    what: 'large packets from worker-1 to cp-b are lost',
    put: { 'cp-b': 'drop INPUT -s $(at worker-1) -m length --length 1400:65535' },
    finding: ['path-loses-large-packets', /worker-1 and cp-b/],
    ...FAILOVER,
  },
  // Its check fails too, so it never takes over.
  'bind-address': {
    what: 'the apiserver on cp-c listens only on its own address',
    put: { 'cp-c': 'flag kube-apiserver bind-address $(at cp-c)' },
    finding: ['apiserver-address', /cp-c does not listen/],
  },
  'vip-device': {
    what: 'cp-b would put the VIP on another interface',
    put: { 'cp-b': 'edit /etc/keepalived/keepalived.conf "s/$VIP.*/& dev lo/"; restart keepalived' },
    finding: ['vip-on-other-interface', /cp-b .* VIP on lo/],
    ...FAILOVER,
  },
  'pods-to-standby': {
    what: 'cp-b drops packets from pods to its apiserver',
    put: { 'cp-b': 'drop INPUT -s 10.233.64.0/18 -p tcp --dport 6443' },
    finding: ['path-to-apiserver', /^pods .* on cp-b/],
    ...FAILOVER,
  },
  'other-user': {
    what: 'the scheduler on cp-c logs in as the controller-manager',
    put: { 'cp-c': 'keep scheduler.conf; cp controller-manager.conf scheduler.conf' },
    finding: ['standby-unfit', /kube-scheduler on cp-c .* lacks the rights/],
  },
  ...AFTER_BOOT,
};

/** These do not hide each other, and share a run. The others are tried alone. */
const TOGETHER = [
  'admission feature-gate kubelet-port webhook node-to-standby pinned-kubelet pinned-controller pinned-proxy pinned-cluster-info pinned-add-on',
  'sa-key kubelet-client service-certificate vrrp',
  'issuer vip-firewall',
  'token-file encryption',
  'standby-login dns pinned-etcd',
  'keepalived-unit swap sysctl disk deleted-key kubelet-flag',
  'election address standby-check zone module changed-file manifest-copy',
  'bind-address kubelet-certificate image hostname broken-manifest',
  'fixed-arp fixed-route fixed-nat pinned-check pinned-admin pinned-endpoints forwarder',
  'pod-route vip-device pods-to-standby large-packets',
  'tied-add-on pinned-secret etcd-proxy',
  'environment-file static-pods network-plugin',
  'other-key hidden-folder writable-check peer-certificate',
  'volatile-file other-user saved-firewall changed-unit ephemeral-ports',
].map((names) => names.split(' '));

export const ROUNDS: readonly (readonly string[])[] = [
  ...TOGETHER,
  ...Object.keys(CATALOGUE)
    .filter((name) => !TOGETHER.flat().includes(name))
    .map((name) => [name]),
];
