// The defects of the catalogue that tie something to one host or zone.
import { type CatalogueEntry, FAILOVER } from './entry.ts';

function deployment(name: string, pod: string, container = ''): string {
  const labels = `{k8s-app: ${name}}`;
  const containers = `[{name: main, image: holdfast/logapi:v1, ${container}}]`;
  return `apply "{apiVersion: apps/v1, kind: Deployment, metadata: {name: ${name}, namespace: kube-system}, spec: {replicas: 2, selector: {matchLabels: ${labels}}, template: {metadata: {labels: ${labels}}, spec: {${pod}, terminationGracePeriodSeconds: 1, containers: ${containers}}}}}"
    kubectl -n kube-system rollout status deployment ${name}`;
}

export const PINNED: Readonly<Record<string, CatalogueEntry>> = {
  'pinned-kubelet': {
    what: 'kubelet on worker-2 names cp-a',
    put: { 'worker-2': 'edit kubelet.conf "s/$VIP/$(at cp-a)/"; restart kubelet' },
    finding: ['pinned-to-one-apiserver', /kubelet on worker-2 depends on cp-a/],
    ...FAILOVER,
  },
  'pinned-controller': {
    what: 'the controller-manager on cp-b names cp-a',
    put: {
      'cp-b':
        "edit controller-manager.conf 's|server: .*|server: https://cp-a:6443|'; restart kube-controller-manager",
    },
    finding: ['pinned-to-one-apiserver', /kube-controller-manager on cp-b depends on cp-a/],
    ...FAILOVER,
  },
  'pinned-proxy': {
    what: 'the ConfigMap of kube-proxy names cp-a',
    put: { 'cp-a': 'pin kube-system kube-proxy' },
    finding: ['pinned-to-one-apiserver', /kube-proxy depends on cp-a/],
    ...FAILOVER,
  },
  'pinned-cluster-info': {
    what: 'cluster-info names cp-a',
    put: { 'cp-a': 'pin kube-public cluster-info' },
    finding: ['pinned-to-one-apiserver', /cluster-info depends on cp-a/],
    seenIn: 'kubernetes/kubeadm#2888',
    ...FAILOVER,
  },
  'pinned-add-on': {
    what: 'an add-on has cp-a as KUBERNETES_SERVICE_HOST',
    put: {
      'cp-a': deployment(
        'network',
        'restartPolicy: Always',
        'env: [{name: KUBERNETES_SERVICE_HOST, value: $(at cp-a)}]',
      ),
    },
    finding: ['pinned-to-one-apiserver', /network depends on cp-a/],
    ...FAILOVER,
  },
  'pinned-secret': {
    what: 'an add-on has a kubeconfig in a Secret that names cp-a',
    put: {
      'cp-a': `config=$(kubectl config view | sed "s/$VIP/$(at cp-a)/" | base64 -w 0)
      apply "{apiVersion: v1, kind: Secret, metadata: {name: access, namespace: kube-system}, data: {config: $config}}"
      ${deployment('scaler', 'volumes: [{name: access, secret: {secretName: access}}]', 'volumeMounts: [{name: access, mountPath: /access}]')}`,
    },
    finding: ['pinned-to-one-apiserver', /Secret of scaler-.* depends on cp-a/],
    ...FAILOVER,
  },
  'tied-add-on': {
    what: 'an add-on selects only cp-a',
    put: {
      'cp-a': deployment(
        'ingress',
        'nodeSelector: {kubernetes.io/hostname: cp-a}, tolerations: [{operator: Exists}]',
      ),
    },
    finding: ['pinned-to-one-node', /ingress may run on cp-a alone/],
    scenario: 'isolate-vip-holder',
  },
  'pinned-etcd': {
    what: 'the apiserver on cp-b uses only the etcd member on cp-a',
    put: { 'cp-b': 'flag kube-apiserver etcd-servers https://$(at cp-a):2379' },
    finding: ['pinned-to-one-member', /on cp-b .* on cp-a/],
    scenario: 'isolate-vip-holder',
  },
  'etcd-proxy': {
    what: 'the apiserver on cp-c reaches etcd through a proxy that knows only cp-a',
    put: {
      'cp-c': `systemd-run --collect --unit etcd-proxy socat TCP-LISTEN:23790,bind=127.0.0.1,fork,reuseaddr TCP:$(at cp-a):2379
      undo systemctl stop etcd-proxy
      flag kube-apiserver etcd-servers https://127.0.0.1:23790`,
    },
    finding: ['pinned-to-one-member', /on cp-c .* on cp-a/],
    scenario: 'isolate-vip-holder',
  },
  dns: {
    what: 'both pods with the label of DNS run on cp-a',
    put: { 'cp-a': deployment('coredns', 'nodeName: cp-a') },
    finding: ['dns-on-one-node', /cp-a/],
    scenario: 'isolate-vip-holder',
  },
  zone: {
    what: 'cp-a and cp-b share a zone',
    put: {
      'cp-a':
        'zone=topology.kubernetes.io/zone; kubectl label node cp-{a,b} $zone=one; kubectl label node cp-c $zone=two; undo kubectl label node --all $zone-',
    },
    finding: ['zone-must-not-be-lost', /zone one/],
  },
  'fixed-arp': {
    what: 'worker-2 has a permanent ARP entry for the VIP',
    put: {
      'worker-2': 'ip neighbour change $VIP dev eth0 nud permanent; undo ip neighbour delete $VIP dev eth0',
    },
    finding: ['pinned-to-one-apiserver', /ARP entry on worker-2 .* cp-a/],
    ...FAILOVER,
  },
  'fixed-route': {
    what: 'cp-c has a route to the VIP through cp-a',
    put: { 'cp-c': 'ip route add $VIP via $(at cp-a); undo ip route delete $VIP' },
    finding: ['pinned-to-one-apiserver', /route on cp-c .* cp-a/],
    ...FAILOVER,
  },
  'fixed-nat': {
    what: 'worker-1 translates the VIP to cp-a',
    put: {
      'worker-1':
        'rule="OUTPUT -t nat -d $VIP -j DNAT --to $(at cp-a)"; iptables -I $rule; undo iptables -D $rule',
    },
    finding: ['pinned-to-one-apiserver', /NAT rule on worker-1 .* cp-a/],
    ...FAILOVER,
  },
  'pinned-check': {
    what: 'the check of keepalived on cp-b asks cp-a',
    put: { 'cp-b': 'edit /etc/keepalived/check_apiserver.sh "s/127.0.0.1/$(at cp-a)/g"' },
    finding: ['pinned-to-one-apiserver', /keepalived on cp-b .* cp-a/],
    ...FAILOVER,
  },
  'pinned-admin': {
    what: 'admin.conf on cp-b names cp-a',
    put: { 'cp-b': 'edit admin.conf "s/$VIP/$(at cp-a)/"' },
    finding: ['pinned-to-one-apiserver', /kubectl on cp-b .* cp-a/],
    ...FAILOVER,
  },
  'pinned-endpoints': {
    what: 'hand-made Endpoints of the API name only cp-a',
    put: {
      'cp-a':
        'apply "{apiVersion: v1, kind: Service, metadata: {name: outside}, spec: {ports: [{port: 6443}]}}"; apply "{apiVersion: v1, kind: Endpoints, metadata: {name: outside}, subsets: [{addresses: [{ip: $(at cp-a)}], ports: [{port: 6443}]}]}"',
    },
    finding: ['pinned-to-one-apiserver', /outside depends on cp-a/],
    ...FAILOVER,
  },
  forwarder: {
    what: 'a proxy for the API on worker-2 knows only cp-a',
    put: {
      'worker-2':
        'systemd-run --unit forwarder socat TCP-LISTEN:6443,bind=127.0.0.1,fork TCP:$(at cp-a):6443; undo "systemctl stop forwarder; systemctl reset-failed"',
    },
    finding: ['pinned-to-one-apiserver', /socat on worker-2 .* cp-a/],
    ...FAILOVER,
  },
  'pod-route': {
    what: 'cp-c reaches the pods of worker-2 through cp-a',
    put: {
      'cp-c':
        'pods=$(ip route show via $(at worker-2) | cut -d " " -f 1); ip route replace $pods via $(at cp-a); undo ip route replace $pods via $(at worker-2)',
    },
    finding: ['pinned-to-one-gateway', /^cp-c .* worker-2 only through cp-a/],
    scenario: 'isolate-vip-holder',
  },
};
