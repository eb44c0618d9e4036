// docs/topology-reference.md follows from the schemas of topology files, and from the built-in topologies.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { valueAtPath } from '../../../../harness/config/located-yaml.ts';
import { listTopologies } from '../../../../harness/config/read-topology.ts';
import { DEFAULT_ETCD_TIMES } from '../../../../harness/domain/facts.ts';
import { KUBE_VIP_IMAGE, DEFAULT_KUBE_VIP_TIMES } from '../../../../harness/domain/kube-vip.ts';
import { kubeVipSchema, topologySchema, upgradeSchema } from '../../../../harness/domain/topology/schema.ts';
import { code, expectPage, table } from '../../../support/generated-page.ts';
import { ROOT } from '../../../support/manual.ts';
import { keysOf, type SchemaKey } from '../../../support/schema-keys.ts';

const INTRODUCTION = `# Topology reference

This page lists the built-in topologies, and every key of a topology file. [Describe a cluster](topology.md) is the guide, with examples.

A file sets only what differs from the topology \`reference\`, or from the one that it \`extends\`. Mappings are merged key by key, and a list replaces the whole list. Paths are relative to the file.`;

const TOPOLOGIES: Readonly<Record<string, string>> = {
  guarded: 'The reference design with [a guard](topology.md#guard) on each control-plane node.',
  'kube-vip': 'The reference design with [kube-vip](topology.md#kube-vip) instead of keepalived.',
  kubeadm:
    "The layout of kubeadm's guide: three control-plane nodes with keepalived, HAProxy and etcd as a static pod, two workers, and CoreDNS.",
  pair: 'Two control-plane nodes, the second with etcd. This is the smallest lab in which the VIP can move.',
  reference:
    'The default. Three control-plane nodes share a VIP through keepalived, and two workers run etcd.',
  single: 'One control-plane node with etcd, and no worker.',
  stacked: 'Three control-plane nodes that each run etcd as a systemd unit, two workers, and CoreDNS.',
  'three-etcd': 'The reference design with a third etcd member, on a sixth host.',
  'three-workers':
    'For [an application](application.md): `stacked` with a third worker. Any one host may fail.',
};

/** The schemas have no descriptions. A default is given here only if the code computes it. */
const KEYS: Readonly<Record<string, readonly [meaning: string, computedDefault?: string]>> = {
  name: ['name of the cluster in reports and for `--yes-break`', 'name of the file'],
  extends: ['the built-in topology from which the file inherits', '`reference`'],
  network: [
    'network of the hosts. Set it for a lab on [bare hosts](vagrant.md#bare-hosts)',
    'in a lab, follows from the addresses of the hosts',
  ],
  vip: [
    'virtual IP address of the API, with or without a prefix length ([which to use](topology.md#addresses)); the address of a host or 127.0.0.1 for a design [without a VIP](topology.md#without-a-vip); or a mapping for [kube-vip](#vip)',
  ],
  podNetwork: ['addresses of pods'],
  serviceNetwork: ['addresses of Services'],
  etcdServers: [
    'etcd members that each apiserver uses: the member on its own host (kubeadm), or all members (kubespray)',
    '`local` if etcd runs on exactly the control-plane nodes, otherwise `all`',
  ],
  guard: [
    'whether a control-plane node [stops its keepalived](topology.md#guard) when it loses kubelet or the network',
  ],
  dns: [
    "how holdfast's CoreDNS runs on the control-plane nodes; `none` also says that your installer brings no DNS",
    '`none`; with `application`, `kubeadm` or `provision`, `deployment`',
  ],
  protect: ['names of hosts that no fault may affect'],
  endpoint: [
    'for an attached cluster or with `provision`: address at which clients reach the API, as `host` or `host:port`',
    "from the administrator's kubeconfig",
  ],
  hosts: ['The hosts of the cluster. This list replaces the five hosts of the reference design.'],
  'hosts[].name': ['host name, which is also the name of the node', 'required'],
  'hosts[].address': ['IPv4 address; for `attach` also a DNS name', 'required in a lab'],
  'hosts[].roles': [
    '`master` is a control-plane node, and `node` a worker; a host can be both. A `balancer` is a separate load balancer that holds the VIP',
    'required, except for `attach` and with `provision`',
  ],
  'hosts[].priority': [
    "keepalived's priority; the working host with the highest priority holds the VIP",
    '100, 95, 90, … in the order of the list',
  ],
  'hosts[].zone': ['[zone](topology.md#hosts) of the host'],
  'hosts[].etcdName': ['name of the etcd member', '`etcd01`, `etcd02`, …; the host name in a static pod'],
  'hosts[].etcdDataDir': [
    'data folder of the etcd member',
    '`/var/lib/etcd/<etcdName>`; `/var/lib/etcd` in a static pod',
  ],
  'hosts[].ssh': ['[SSH settings](#ssh) of this host, which override those for all hosts'],
  'hosts[].power': ['[power commands](attach.md#power-commands) of an existing host'],
  'hosts[].power.off': ['shell command that cuts the power without a shutdown'],
  'hosts[].power.on': ['shell command that switches the host on, and does nothing if the host is on'],
  keepalived: ['Settings of keepalived, which moves the VIP between the control-plane nodes.'],
  'keepalived.virtualRouterId': ['VRRP router ID'],
  'keepalived.advertIntervalS': [
    'seconds between VRRP adverts. A fraction selects VRRP version 3, which has no password',
  ],
  'keepalived.authPass': ['VRRP password of up to 8 characters; quote it if it consists of digits'],
  'keepalived.garpMasterRefreshS': [
    'seconds after which the VIP holder repeats its [gratuitous ARP](topology.md#how-clients-reach-the-api); 0 means never',
  ],
  'keepalived.check': ['health check of the apiserver on the same host'],
  'keepalived.check.intervalS': ['seconds between two checks'],
  'keepalived.check.weight': ['added to the priority of a host while its check fails'],
  'keepalived.check.fall': ['consecutive failures after which the check counts as failed', '`1`'],
  'keepalived.check.rise': ['consecutive successes after which the check counts as passed again', '`1`'],
  'vip.by': ['selects kube-vip instead of keepalived', 'required'],
  'vip.address': ['the VIP, without a prefix length', 'the VIP of the reference design'],
  'vip.leaseDurationS': ["kube-vip's `vip_leaseduration`, in seconds"],
  'vip.renewDeadlineS': ["kube-vip's `vip_renewdeadline`, in seconds"],
  'vip.retryPeriodS': ["kube-vip's `vip_retryperiod`, in seconds"],
  'vip.image': ['image of kube-vip; the Docker Engine of this machine pulls it if it is missing'],
  'vip.program': ['path of a statically linked kube-vip on this machine, instead of an image'],
  etcd: ['Timers of etcd.'],
  'etcd.electionTimeoutMs': ['election timeout in milliseconds; at least five times the heartbeat interval'],
  'etcd.heartbeatIntervalMs': ['heartbeat interval in milliseconds'],
  balancer: ['[HAProxy behind the VIP](topology.md#haproxy). `balancer: {}` enables it with the defaults.'],
  'balancer.port': ['port on which HAProxy listens', '`8443`; on separate load balancers, `6443`'],
  'balancer.intervalS': ['seconds between two health checks of an apiserver', '`2`'],
  'balancer.fall': ['consecutive failures after which HAProxy stops using an apiserver', '`3`'],
  files: [
    '[Your files](your-files.md): for `all`, `masters`, `nodes`, `etcd`, `balancers` or the name of a host, a folder or a list of folders that holdfast lays over the root of each such host.',
  ],
  kubeadm: [
    "Files with [kubeadm's documents](your-files.md#kubeadms-documents). With this key, also as an empty list, etcd on the control-plane nodes runs as kubeadm's static pods.",
  ],
  provision: [
    '[Your installer](provision.md), as a list of commands. An entry is a command for the control machine, or a mapping with `run`, `hosts`, `with` and `timeout`.',
  ],
  os: [
    'An image of the Debian or RHEL family, such as `debian:12`, from which your installer gets [blank hosts](provision.md#the-hosts).',
    'hosts with Kubernetes installed',
  ],
  downloads: [
    'Sites from which your installer may [download](provision.md#downloads), beyond the usual ones.',
  ],
  distribution: [
    'What your installer must have installed.',
    '[found on the hosts](provision.md#what-holdfast-finds)',
  ],
  supply: [
    'What holdfast may [add to your design](provision.md#what-holdfast-supplies). The rest must be yours.',
    'nothing with `os`, `[cluster]` with `provision`, otherwise everything',
  ],
  image: ['A Dockerfile that [extends the image of the hosts](provision.md#the-hosts).'],
  interface: ["The name of the hosts' interface in a lab.", '`eth0`, or the name in your `files`'],
  names: ['Further names that your DNS has, with their addresses.'],
  application: ['[Your application](application.md), which holdfast installs in a lab.'],
  'application.manifests': ['files and folders with Kubernetes manifests'],
  'application.commands': [
    'shell commands that install more of it, such as `helm install`; they run on your machine',
  ],
  'application.images': ['image archives, and images that the manifests do not name'],
  observer: [
    'The machine that sends the probes. `observer: local` is short for `observer: { local: true }`, and is the default for an attached cluster.',
  ],
  'observer.name': ['host name'],
  'observer.address': [
    'IPv4 address. Set it for a lab on [bare hosts](vagrant.md#bare-hosts)',
    'in a lab, a free address in the network',
  ],
  'observer.ssh': ['[SSH settings](#ssh) of the observer, which override those for all hosts'],
  'observer.local': ['use this machine as the observer; a lab in containers ignores this key'],
  ssh: [
    'How holdfast logs in to existing hosts. Your ssh_config, agent and known hosts apply to whatever is not set here.',
  ],
  'ssh.config': ['path of an ssh_config', 'your own'],
  'ssh.host': ['name or address to connect to, if it differs from the address of the host'],
  'ssh.port': ['TCP port'],
  'ssh.user': ['user name'],
  'ssh.identityFile': ['path of a private key; a key with a passphrase must be in the agent'],
  'ssh.passwordFrom': ['name of an environment variable that holds the password'],
  'ssh.sudo': ['run commands with `sudo -n`, for a user other than root'],
  'ssh.jump': ['jump host, as `[user@]host[:port]` or a host of the ssh_config'],
  'ssh.proxyCommand': ["command that opens the connection, like OpenSSH's `ProxyCommand`"],
  'ssh.knownHosts': ['path of a known_hosts file'],
  upgrade: [
    'The target of [an upgrade](maintenance.md). A lab uses only `to`; an attached cluster also needs `kubeadm` and `kubelet`.',
  ],
  'upgrade.to': [
    'Kubernetes release to upgrade to',
    'in a lab, the newest release of the next minor version',
  ],
  'upgrade.kubeadm': ['shell command that installs the new kubeadm on a node'],
  'upgrade.kubelet': ['shell command that installs the new kubelet on a node'],
  'upgrade.flags': ['further flags for `kubeadm upgrade`, such as `--patches`'],
};

/** The keys that `run`, `up`, `predict`, `lint` and `attach` accept in one file. */
function allKeys(): readonly SchemaKey[] {
  const order = Object.keys(KEYS);
  const schema = topologySchema.extend({ upgrade: upgradeSchema });
  return [
    ...keysOf(z.toJSONSchema(schema), (path) => path.endsWith('.ssh')),
    ...keysOf(z.toJSONSchema(kubeVipSchema), undefined, 'vip'),
  ].toSorted((one, other) => order.indexOf(one.path) - order.indexOf(other.path));
}

function rowOf({ path, type }: SchemaKey): readonly string[] {
  const reference: unknown = parse(readFileSync(join(ROOT, 'fixtures/topologies/reference.yaml'), 'utf8'));
  const vip = {
    ...DEFAULT_KUBE_VIP_TIMES,
    leaseDurationS: DEFAULT_KUBE_VIP_TIMES.durationS,
    image: KUBE_VIP_IMAGE,
  };
  const value =
    valueAtPath(reference, path.split('.')) ??
    valueAtPath({ vip, etcd: DEFAULT_ETCD_TIMES }, path.split('.'));
  const [meaning, usual = ['string', 'number'].includes(typeof value) ? code(value) : ''] = KEYS[path] ?? [
    '',
  ];
  return [code(path), type, meaning, usual];
}

test('docs/topology-reference.md has every key and built-in topology', async () => {
  const keys = allKeys();
  expect(Object.keys(KEYS).toSorted()).toEqual(keys.map(({ path }) => path).toSorted());
  expect(Object.keys(TOPOLOGIES)).toEqual(listTopologies());
  const head = ['key', 'type', 'meaning', 'default'];
  const nested = Map.groupBy(
    keys.filter(({ path }) => path.includes('.')),
    ({ path }) => path.replace(/[.[].*/, ''),
  );
  await expectPage('topology-reference.md', [
    INTRODUCTION,
    '## Built-in topologies',
    table(
      ['topology', 'design'],
      Object.entries(TOPOLOGIES).map(([name, text]) => [
        `[${code(name)}](../fixtures/topologies/${name}.yaml)`,
        text,
      ]),
    ),
    '## Top-level keys',
    table(
      head,
      keys.filter(({ path }) => path === 'vip' || !(path.includes('.') || nested.has(path))).map(rowOf),
    ),
    ...[...nested].flatMap(([name, own]) => [
      `## ${name}`,
      name === 'vip' ? 'For [kube-vip](topology.md#kube-vip), `vip` is a mapping.' : (KEYS[name]?.[0] ?? ''),
      table(head, own.map(rowOf)),
    ]),
  ]);
});
