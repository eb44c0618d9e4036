// Replaces a control-plane node as kubeadm's documentation describes: the node leaves etcd and the API, the files that kubeadm created on
// it are erased, and it joins again under the same name and address.
//
// Files that kubeadm would not restore are kept: programs, images, the configuration of the VIP and of the pod network, the CAs that all
// control-plane nodes share, super-admin.conf, and the control-plane manifests with their changes. The Node object is recreated with its
// labels, annotations and pod CIDRs, because the network of the host's pods depends on them.
import { posix } from 'node:path';
import type { V1Node } from '@kubernetes/client-node';
import type { Cluster } from '../cluster/cluster.ts';
import { restartStaticPods } from '../config/static-pods.ts';
import { type Host, shellQuote } from '../hosts/host.ts';
import { call, unless } from '../kube/calls.ts';
import { randomToken } from '../lab/build/kubeadm.ts';
import { notReady } from '../lab/build/rejoin.ts';
import { CONTROL_PLANE } from '../domain/control-plane-pods.ts';
import { type Description, hostsWithRole } from '../domain/description.ts';
import { etcdCurl, remoteEtcdCurl } from '../domain/etcd-shell.ts';
import { supervisorOf, unitOf } from '../domain/facts.ts';
import { EnvironmentError } from '../util/errors.ts';
import { waitFor } from '../util/wait.ts';
import { type HostJob, JOB_SCRIPT, jobScript, jobUnit, startJob, untilStage } from './host-job.ts';
import { discoveryFile, joinConfiguration, type JoiningNode, joinObstacles } from './join.ts';
import { needsAuthorityKeys, needsNoRunningJob, needsPrograms, obstaclesOn } from './obstacles.ts';
import { keeperOf, type Operation, restarting, stackedEtcd } from './operation.ts';
import { readKubeadmInput } from './rewritten-files.ts';

/** The job's folder on the host. It also keeps a copy of the former /etc/kubernetes. */
const REPLACEMENT_FOLDER = '/var/lib/holdfast/replaced-node';
const DISCOVERY = `${REPLACEMENT_FOLDER}/discovery.conf`;
const JOB = 'replacement';
const [LEAVING, RELEASED, JOINED] = ['leaving', 'released', 'joined'];
const READY_TIMEOUT_MS = 120_000;
/** The number of attempts for requests that can fail while the VIP moves or etcd elects a leader. */
const ATTEMPTS = 30;

const OWN_CERTIFICATES = ['apiserver', 'apiserver-kubelet-client', 'front-proxy-client'];
const ETCD_CERTIFICATES = ['apiserver-etcd-client', 'etcd/server', 'etcd/peer', 'etcd/healthcheck-client'];
const KUBECONFIGS = ['admin', 'kubelet', 'controller-manager', 'scheduler'];

/**
 * Returns the operation that replaces a control-plane node. The host runs the replacement itself, so it finishes even if holdfast is
 * killed.
 */
export function replaceNode(cluster: Cluster, name: string): Operation {
  const { testbed, topology } = cluster;
  const host = testbed.host(name);
  const job: HostJob = {
    host,
    name: JOB,
    folder: REPLACEMENT_FOLDER,
    lastStage: JOINED,
    canResume: false,
    afterFailure: `If the file "${LEAVING}" is there, the node stays out of service, also after holdfast heal: run the rest of the script by hand`,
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
    obstacles: () => obstaclesOf(cluster, host),
    begin: async () => {
      await prepare(cluster, host);
      await startJob(job);
      // The host releases the VIP at some time between these two stages.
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

async function obstaclesOf(cluster: Cluster, host: Host): Promise<readonly string[]> {
  const { topology } = cluster;
  const { name } = host;
  const masters = hostsWithRole(topology, 'master').map((plan) => plan.name);
  if (!masters.includes(name)) return [`${name} is not a control-plane node`];
  if (masters.length < 2) return [`${name} is the only control-plane node, so it could not join again`];
  const isMember = stackedEtcd(topology, name).length > 0;
  const checks = [
    needsPrograms('kubeadm', 'kubectl', 'systemd-run', 'pgrep', 'getent', ...(isMember ? ['curl'] : [])),
    needsAuthorityKeys(topology, name),
    needsNoRunningJob(jobUnit(JOB)),
  ];
  const missing = await obstaclesOn(host, checks.join('\n'));
  if (missing.length > 0) return missing;
  const leaving = isMember ? await obstaclesOn(host, leavingTrial(topology, name)) : [];
  return [...leaving, ...(await joinObstacles(await joiningNode(cluster, host)))];
}

async function joiningNode(cluster: Cluster, host: Host): Promise<JoiningNode> {
  const { topology } = cluster;
  const node = await call(cluster, ({ core }) => core.readNode({ name: host.name })).catch(unless(404));
  if (!node) throw new EnvironmentError(`the cluster has no node ${host.name}`);
  return { topology, host, node, input: await readKubeadmInput(host, topology) };
}

/** Uploads the job's script and its input files to the host, without changing the cluster. */
async function prepare(cluster: Cluster, host: Host): Promise<void> {
  const joining = await joiningNode(cluster, host);
  const token = randomToken();
  const files = {
    [JOB_SCRIPT]: jobScript(REPLACEMENT_FOLDER, replacement(cluster.topology, host.name, token)),
    'node.json': JSON.stringify(keptOf(joining.node)),
    'join.yaml': await joinConfiguration(joining, DISCOVERY),
    [posix.basename(DISCOVERY)]: discoveryFile(joining, token),
  };
  await host.run(['sh', '-euc', `rm -rf ${REPLACEMENT_FOLDER}; mkdir -p -m 700 ${REPLACEMENT_FOLDER}`]);
  for (const [file, text] of Object.entries(files)) await host.upload(`${REPLACEMENT_FOLDER}/${file}`, text);
}

function keptOf({ metadata, spec }: V1Node): object {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: metadata?.name, labels: metadata?.labels, annotations: metadata?.annotations },
    // The taints are left out, because kubeadm join sets them.
    spec: { ...(spec as object | undefined), taints: undefined },
  };
}

/**
 * Returns the script that replaces the node. Before `STAGE_LEAVING`, its only change to the cluster is a new token. kubectl uses the
 * control-plane endpoint, because admin.conf may name the node's own apiserver.
 */
function replacement(topology: Description, name: string, token: string): string {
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
${etcd.length > 0 ? `${etcdFunctions(topology, name)}\nid=$(retry own_id)` : ''}
cp -a /etc/kubernetes former
export KUBECONFIG=$PWD/admin.conf
sed "s|server: .*|$(grep -o 'server: .*' ${DISCOVERY})|" former/admin.conf > "$KUBECONFIG"
kubeadm token create ${token} --ttl 15m --kubeconfig "$KUBECONFIG" > /dev/null
retry kubectl --kubeconfig ${DISCOVERY} --request-timeout 5s -n kube-system get configmap kubeadm-config
touch ${LEAVING}
systemctl stop kubelet ${unit ?? ''}
${keeper && !unit ? restartStaticPods([keeper]) : ''}
touch ${RELEASED}
${restartStaticPods(CONTROL_PLANE)}
${etcd.length > 0 ? leaveEtcd(topology, name) : ''}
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

/** Returns the shell functions `own_id`, `members` and `remove <id>`. The first two fail unless etcd gives a valid answer. */
function etcdFunctions(topology: Description, name: string): string {
  // The removal is sent to another member, because a member that removes itself exits before it answers.
  const other = hostsWithRole(topology, 'etcd').find((member) => member.name !== name);
  const ofOther = (path: string): string => {
    const curl = other && remoteEtcdCurl(topology, other.name, `v3/cluster/member/${path}`);
    if (curl !== undefined) return `${curl} -f`;
    throw new EnvironmentError(`${name} could not leave etcd: no other member accepts HTTP from other hosts`);
  };
  return `own_id() { ${etcdCurl(topology, name, 'v3/maintenance/status')} -f -d '{}' | sed -n 's/.*"member_id": *"\\([0-9]*\\)".*/\\1/p' | grep .; }
members() { ${ofOther('list')} -d '{}' | tr -d ' \\n' | grep '"members":'; }
remove() { ${ofOther('remove')} -d "{\\"ID\\": \\"$1\\"}"; }`;
}

/** Returns a script for `findObstaclesOnHost` that checks whether the node could leave etcd. */
function leavingTrial(topology: Description, name: string): string {
  return `${etcdFunctions(topology, name)}
own_id > /dev/null || echo "could not leave etcd, because its member does not answer"
members > /dev/null || echo "could not leave etcd, because the member that has to remove it does not answer"`;
}

/** Returns a script that removes the node's member from etcd, stops the member and deletes its data. */
function leaveEtcd(topology: Description, name: string): string {
  const { etcdDataDir = '/var/lib/etcd' } = topology.hosts.find((plan) => plan.name === name) ?? {};
  return `leave() {
  listed=$(members) || return 1
  case $listed in *\\"ID\\":\\"$id\\"*) remove "$id" ;; esac
}
retry leave
${restartStaticPods(['etcd'])}
rm -rf ${shellQuote([`${etcdDataDir}/member`])}`;
}
