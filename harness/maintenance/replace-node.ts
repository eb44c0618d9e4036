// Replaces a control-plane node as kubeadm's documentation describes it: the node leaves etcd and the API, everything that kubeadm made on
// it is erased, and it joins again under the same name and address.
//
// What kubeadm would not bring back stays: programs, images, the configuration of the VIP and of the pod network, the authorities that all
// control-plane nodes share, super-admin.conf, and the manifests of the control plane with their changes. The Node returns with its labels,
// annotations and pod addresses, because the network of the host's pods depends on them.
import type { V1Node } from '@kubernetes/client-node';
import { stringify } from 'yaml';
import type { Cluster } from '../cluster/cluster.ts';
import { restartStaticPods } from '../config/static-pods.ts';
import { type Host, shellQuote } from '../hosts/host.ts';
import { call, unless } from '../kube/calls.ts';
import { randomToken } from '../lab/build/kubeadm.ts';
import { notReady } from '../lab/build/rejoin.ts';
import { hashOfCa } from '../lab/build/steps/control-plane.ts';
import { releaseProfile } from '../lab/images/profiles/index.ts';
import { CONTROL_PLANE } from '../model/control-plane-pods.ts';
import { type Description, type HostPlan, hostsWithRole } from '../model/description.ts';
import { etcdCurl, remoteEtcdCurl } from '../model/etcd-shell.ts';
import { endpointUrl, supervisorOf, unitOf } from '../model/facts.ts';
import { EnvironmentError } from '../util/errors.ts';
import { waitFor } from '../util/wait.ts';
import { type HostJob, JOB_SCRIPT, jobScript, startJob, untilStage } from './host-job.ts';
import { keeperOf, type Operation, restarting, stackedEtcd } from './operation.ts';

/** On the host. It keeps a copy of the former /etc/kubernetes. */
const REPLACEMENT_FOLDER = '/var/lib/holdfast/replaced-node';
const [LEAVING, RELEASED, JOINED] = ['leaving', 'released', 'joined'];
const READY_TIMEOUT_MS = 120_000;
/** Of requests that fail while the VIP moves or etcd elects a leader. */
const ATTEMPTS = 30;

const OWN_CERTIFICATES = ['apiserver', 'apiserver-kubelet-client', 'front-proxy-client'];
const ETCD_CERTIFICATES = ['apiserver-etcd-client', 'etcd/server', 'etcd/peer', 'etcd/healthcheck-client'];
/** kubeadm signs the certificates of a joining node with them. */
const KEYS = ['ca', 'front-proxy-ca'];
const KUBECONFIGS = ['admin', 'kubelet', 'controller-manager', 'scheduler'];

/** The host does it by itself, so it also finishes without holdfast. */
export function replaceNode(cluster: Cluster, name: string): Operation {
  const { testbed, topology } = cluster;
  const host = testbed.host(name);
  const job: HostJob = {
    host,
    name: 'replacement',
    folder: REPLACEMENT_FOLDER,
    lastStage: JOINED,
    canResume: false,
  };
  return {
    kind: 'replace-node',
    host: name,
    effect: restarting(name, [
      ...keeperOf(topology),
      'kubelet',
      ...CONTROL_PLANE,
      ...stackedEtcd(topology, name),
    ]),
    changes: ['manifests'],
    begin: async () => {
      await prepare(cluster, host);
      await startJob(job);
      // The VIP is given up at some time between these two.
      const { fromNs } = await untilStage(job, [LEAVING]);
      const { toNs } = await untilStage(job, [RELEASED]);
      return { fromNs, toNs };
    },
    finish: async () => {
      await untilStage(job, [JOINED]);
      await waitFor(`${name} to be Ready`, { timeoutMs: READY_TIMEOUT_MS, intervalMs: 500 }, async () => {
        const missing = await notReady(cluster, name);
        return missing === undefined ? { done: undefined } : { missing };
      });
      return [{ witness: 'the API', holds: true, detail: `${name} joined again and is Ready` }];
    },
  };
}

/** Changes nothing of the cluster. @throws EnvironmentError if the node cannot be replaced */
async function prepare(cluster: Cluster, host: Host): Promise<void> {
  const { topology } = cluster;
  const masters = hostsWithRole(topology, 'master');
  const plan = masters.find(({ name }) => name === host.name);
  const node = await call(cluster, ({ core }) => core.readNode({ name: host.name })).catch(unless(404));
  if (!plan || !node) throw new EnvironmentError(`${host.name} is not a control-plane node`);
  if (masters.length < 2)
    throw new EnvironmentError(`${host.name} is the only control-plane node, so it could not join again`);
  await requireKeys(topology, host);
  const token = randomToken();
  const files = {
    [JOB_SCRIPT]: jobScript(REPLACEMENT_FOLDER, replacement(topology, plan, token)),
    'node.json': JSON.stringify(keptOf(node)),
    'join.yaml': await joinConfiguration(topology, host, node, token),
  };
  await host.run(['sh', '-euc', `rm -rf ${REPLACEMENT_FOLDER}; mkdir -p -m 700 ${REPLACEMENT_FOLDER}`]);
  for (const [file, text] of Object.entries(files)) await host.upload(`${REPLACEMENT_FOLDER}/${file}`, text);
}

function keptOf({ metadata, spec }: V1Node): object {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: metadata?.name, labels: metadata?.labels, annotations: metadata?.annotations },
    // kubeadm sets the taints.
    spec: { ...(spec as object | undefined), taints: undefined },
  };
}

async function requireKeys(topology: Description, host: Host): Promise<void> {
  const keys = [...KEYS, ...stackedEtcd(topology, host.name).map(() => 'etcd/ca')];
  const script = 'for key; do [ -s "$key" ] || echo "$key"; done';
  const { stdout } = await host.run([
    'sh',
    '-c',
    script,
    'sh',
    ...keys.map((key) => `/etc/kubernetes/pki/${key}.key`),
  ]);
  if (stdout === '') return;
  throw new EnvironmentError(
    `${host.name} could not join again: it has no ${stdout.trim().replaceAll('\n', ', ')}, as with an external authority`,
    { hint: 'replace the node as you usually do, and measure that with holdfast watch' },
  );
}

/** With the taints and the flags of kubelet that the node has now. */
async function joinConfiguration(
  topology: Description,
  host: Host,
  node: V1Node,
  token: string,
): Promise<string> {
  const { stdout: version } = await host.run(['kubeadm', 'version', '-o', 'short']);
  const profile = releaseProfile(version.trim());
  const flags = [
    ...(await host.download('/var/lib/kubelet/kubeadm-flags.env'))
      .toString()
      .matchAll(/--([\w-]+)=([^\s"]*)/g),
  ].map(([, name = '', value = '']) => ({ name, value }));
  const caCertHashes = [hashOfCa(await host.download('/etc/kubernetes/pki/ca.crt'))];
  return stringify({
    apiVersion: profile.kubeadm.apiVersion,
    kind: 'JoinConfiguration',
    discovery: {
      bootstrapToken: {
        apiServerEndpoint: endpointUrl(topology).replace('https://', ''),
        token,
        caCertHashes,
      },
    },
    nodeRegistration: {
      name: host.name,
      criSocket: node.metadata?.annotations?.['kubeadm.alpha.kubernetes.io/cri-socket'],
      // The others are set by Kubernetes itself, for example while a node is drained.
      taints: (node.spec?.taints ?? []).filter(({ key }) => !key.startsWith('node.kubernetes.io/')),
      kubeletExtraArgs:
        profile.kubeadm.extraArgs === 'mapping'
          ? Object.fromEntries(flags.map(({ name, value }) => [name, value]))
          : flags,
    },
    controlPlane: {
      localAPIEndpoint: { advertiseAddress: host.address, bindPort: topology.cluster.apiPort },
    },
  });
}

function replacement(topology: Description, plan: HostPlan, token: string): string {
  const { name } = plan;
  const [keeper] = keeperOf(topology);
  const isUnit = keeper && supervisorOf(keeper, topology, name) === 'systemd';
  const unit = isUnit ? unitOf(keeper, topology, name) : undefined;
  const etcd = stackedEtcd(topology, name);
  const certificates = [...OWN_CERTIFICATES, ...(etcd.length > 0 ? ETCD_CERTIFICATES : [])];
  const erased = [
    ...certificates.flatMap((one) => [`pki/${one}.crt`, `pki/${one}.key`]),
    ...KUBECONFIGS.map((one) => `${one}.conf`),
    ...etcd.map((one) => `manifests/${one}.yaml`),
  ];
  return `retry() { for attempt in $(seq ${ATTEMPTS}); do "$@" && return; sleep 1; done; return 1; }
cp -a /etc/kubernetes former
export KUBECONFIG=$PWD/former/admin.conf
kubeadm token create ${token} --ttl 15m --kubeconfig "$KUBECONFIG"
touch ${LEAVING}
systemctl stop kubelet ${unit ?? ''}
${keeper && !unit ? restartStaticPods([keeper]) : ''}
touch ${RELEASED}
${restartStaticPods(CONTROL_PLANE)}
${etcd.length > 0 ? leaveEtcd(topology, plan) : ''}
retry kubectl --request-timeout 5s delete node ${name} --ignore-not-found
register() { kubectl --request-timeout 5s create --filename node.json || kubectl --request-timeout 5s get node ${name}; }
retry register
(cd /etc/kubernetes && rm -f ${erased.join(' ')})
rm -rf /var/lib/kubelet/pki /var/lib/kubelet/config.yaml
kubeadm join --config join.yaml --skip-phases=preflight,control-plane-prepare/control-plane
${unit ? `systemctl start ${unit}` : ''}
retry kubeadm token delete ${token} --kubeconfig "$KUBECONFIG"
touch ${JOINED}`;
}

/** Shell. Another member removes this one, because a member that removes itself ends before it answers. */
function leaveEtcd(topology: Description, { name, etcdDataDir = '/var/lib/etcd' }: HostPlan): string {
  const other = hostsWithRole(topology, 'etcd').find((member) => member.name !== name);
  const ofOther = (path: string): string => {
    const curl = remoteEtcdCurl(topology, other?.name ?? name, `v3/cluster/member/${path}`);
    if (curl !== undefined) return `${curl} -f`;
    throw new EnvironmentError(
      `${name} could not leave etcd: the other members accept HTTP only from their own hosts`,
    );
  };
  return `id=$(${etcdCurl(topology, name, 'v3/maintenance/status')} -f -d '{}' | sed -n 's/.*"member_id":"\\([0-9]*\\)".*/\\1/p')
[ -n "$id" ]
leave() {
  members=$(${ofOther('list')} -d '{}') || return 1
  case $members in *\\"ID\\":\\"$id\\"*) ${ofOther('remove')} -d "{\\"ID\\": \\"$id\\"}" ;; esac
}
retry leave
${restartStaticPods(['etcd'])}
rm -rf ${shellQuote([`${etcdDataDir}/member`])}`;
}
