// The defects of the catalogue that show at the next start of a host or program.
import type { CatalogueEntry } from './entry.ts';

const BOOT = { scenario: 'reboot-masters-in-turn', isRefused: true } as const;

export const AFTER_BOOT: Readonly<Record<string, CatalogueEntry>> = {
  'keepalived-unit': {
    what: 'keepalived is not enabled on cp-c',
    put: { 'cp-c': 'systemctl disable keepalived; undo systemctl enable keepalived' },
    finding: ['unit-not-enabled', /keepalived runs on cp-c/],
    ...BOOT,
  },
  'environment-file': {
    what: 'the unit of kubelet on cp-c requires a file that was deleted',
    put: {
      'cp-c': `folder=/etc/systemd/system/kubelet.service.d; mkdir -p $folder; undo systemctl daemon-reload
      add $folder/proxy.conf $'[Service]\\nEnvironmentFile=/etc/proxy.env'; touch -d yesterday $folder/proxy.conf; systemctl daemon-reload`,
    },
    finding: ['would-not-start', /kubelet on cp-c .*proxy.env/],
    ...BOOT,
  },
  'static-pods': {
    what: 'the configuration of kubelet on cp-b has lost staticPodPath',
    put: { 'cp-b': 'edit /var/lib/kubelet/config.yaml /^staticPodPath/d' },
    finding: ['would-not-start', /kubelet on cp-b .*config.yaml/],
    ...BOOT,
  },
  'network-plugin': {
    what: 'the CNI plugin bridge was deleted on cp-b',
    put: { 'cp-b': 'keep /usr/lib/cni/bridge; rm /usr/lib/cni/bridge' },
    finding: ['network-plugin-missing', /cp-b lacks the network plugin bridge/],
    ...BOOT,
  },
  swap: {
    what: 'swap is still in /etc/fstab of cp-c',
    put: {
      'cp-c': "edit /var/lib/kubelet/config.yaml /failSwapOn/d; add /etc/fstab '/swapfile none swap sw 0 0'",
    },
    finding: ['swap-returns', /cp-c/],
    ...BOOT,
  },
  sysctl: {
    what: 'a file on cp-c turns forwarding off',
    put: { 'cp-c': "add /etc/sysctl.d/zz-hardening.conf 'net.ipv4.ip_forward = 0'" },
    finding: ['sysctl-not-kept', /ip_forward is 1 on cp-c/],
    ...BOOT,
  },
  module: {
    what: 'cp-b forbids br_netfilter',
    put: {
      'cp-b':
        "mkdir -p /etc/modprobe.d; add /etc/modprobe.d/hardening.conf 'install br_netfilter /bin/false'",
    },
    finding: ['module-not-kept', /cp-b/],
  },
  address: {
    what: 'the scheduler on cp-c listens on an address that was added by hand',
    put: {
      'cp-c':
        'own=${VIP%.*}.77; ip address add $own/32 dev eth0; undo ip address del $own/32 dev eth0; edit manifests/kube-scheduler.yaml s/127.0.0.1/$own/; restart kube-scheduler',
    },
    finding: ['address-not-kept', /77 of cp-c/],
  },
  disk: {
    what: '/etc/fstab of cp-c names a disk that is gone',
    put: { 'cp-c': "add /etc/fstab '/dev/sdz1 /data ext4 defaults 0 2'" },
    finding: ['disk-missing', /cp-c/],
    ...BOOT,
  },
  'hidden-folder': {
    what: '/etc/fstab of cp-c would mount an empty folder over the data of etcd',
    put: { 'cp-c': "add /etc/fstab '/mnt /var/lib/etcd none bind 0 0'" },
    finding: ['folder-would-be-hidden', /cp-c/],
    ...BOOT,
  },
  'volatile-file': {
    what: 'kubelet on worker-1 uses a resolv.conf in /run',
    put: {
      'worker-1':
        "add /run/own.conf '# none'; edit /var/lib/kubelet/config.yaml '/^resolvConf/d; /^kind/a resolvConf: /run/own.conf'; restart kubelet",
    },
    finding: ['file-not-kept', /kubelet on worker-1/],
  },
  'writable-check': {
    what: 'everybody may write to the check of keepalived on cp-b',
    put: { 'cp-b': 'check=/etc/keepalived/check_apiserver.sh; chmod 777 $check; undo chmod 755 $check' },
    finding: ['would-not-start', /keepalived on cp-b/],
    ...BOOT,
  },
  'peer-certificate': {
    what: 'the new peer certificate of etcd on cp-c lacks its address',
    put: { 'cp-c': 'certificate etcd/peer etcd/ca /CN=cp-c IP:127.0.0.1' },
    finding: ['would-not-start', /etcd on cp-c .*peer.crt/],
    ...BOOT,
  },
  'saved-firewall': {
    what: 'the firewall of cp-c was only flushed by hand',
    put: {
      'cp-c': `mkdir -p /etc/iptables; add /etc/iptables/rules.v4 '*filter\n:INPUT DROP [0:0]\nCOMMIT'
      add /etc/systemd/system/rules.service '[Service]\nExecStart=iptables-restore /etc/iptables/rules.v4\n[Install]\nWantedBy=multi-user.target'
      systemctl enable rules; undo systemctl disable rules`,
    },
    finding: ['firewall-returns', /cp-c/],
  },
  'changed-unit': {
    what: 'a route of worker-2 is no longer in its unit',
    put: { 'worker-2': 'edit /etc/systemd/system/pod-routes.service "/via $(at worker-1)$/d"' },
    finding: ['file-changed', /pod-routes.service on worker-2/],
  },
  'deleted-key': {
    what: 'sa.key was deleted on cp-c',
    put: { 'cp-c': 'keep pki/sa.key; rm pki/sa.key' },
    finding: ['would-not-start', /kube-apiserver on cp-c .*sa.key/],
    ...BOOT,
  },
  'kubelet-flag': {
    what: 'kubelet on cp-c gets a removed flag at its next start',
    put: { 'cp-c': "edit /etc/default/kubelet 's/$/ --network-plugin=cni/'" },
    finding: ['would-not-start', /kubelet on cp-c/],
    ...BOOT,
  },
  'changed-file': {
    what: 'keepalived.conf on cp-b was edited without a reload',
    put: { 'cp-b': "edit /etc/keepalived/keepalived.conf 's/priority 140/priority 135/'" },
    finding: ['file-changed', /keepalived.conf on cp-b/],
  },
  'kubelet-certificate': {
    what: 'the certificate of kubelet was deleted on worker-2',
    put: {
      'worker-2':
        'link=/var/lib/kubelet/pki/kubelet-client-current.pem; mv $link /root/link; undo mv /root/link $link',
    },
    finding: ['would-not-start', /kubelet on worker-2/],
  },
  'other-key': {
    what: 'apiserver.key on cp-c belongs to another certificate',
    put: { 'cp-c': 'keep pki/apiserver.key; openssl genrsa -out pki/apiserver.key' },
    finding: ['would-not-start', /kube-apiserver on cp-c .*apiserver.key/],
    ...BOOT,
  },
  'broken-manifest': {
    what: 'a manifest on cp-b is no longer YAML',
    put: { 'cp-b': "add manifests/kube-scheduler.yaml '  : ['; sleep 25" },
    finding: ['standby-unfit', /kube-scheduler on cp-b/],
  },
  image: {
    what: 'the image of etcd was removed on cp-b',
    put: {
      'cp-b':
        'ctr="ctr -n k8s.io images"; name=$($ctr ls -q | grep etcd:); $ctr tag $name localhost/kept:1; $ctr rm $name; undo $ctr tag localhost/kept:1 $name',
    },
    finding: ['image-missing', /cp-b/],
  },
  hostname: {
    what: '/etc/hostname of worker-1 has another name',
    put: { 'worker-1': 'edit /etc/hostname s/worker/node/' },
    finding: ['hostname-not-kept', /worker-1/],
  },
  'manifest-copy': {
    what: 'a copy of a manifest lies beside it on cp-c',
    put: {
      'cp-c':
        'keep manifests/kube-scheduler.yaml.bak; cp manifests/kube-scheduler.yaml{,.bak}; undo restart kube-scheduler',
    },
    finding: ['two-manifests', /cp-c/],
  },
  'ephemeral-ports': {
    what: 'the ephemeral ports of cp-b cover those of the control plane',
    put: {
      'cp-b': `range=/proc/sys/net/ipv4/ip_local_port_range; undo "echo $(xargs < $range) > $range"; echo 1024 65535 > $range`,
    },
    finding: ['ports-may-be-taken', /^outgoing connections of cp-b/],
  },
};
