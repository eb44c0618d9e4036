// Replaces a control-plane node as kubeadm's documentation describes: the node leaves etcd and the API, the files that kubeadm created on
// it are erased, and it joins again under the same name and address.
//
// Files that kubeadm would not restore are kept: programs, images, the configuration of the VIP and of the pod network, the CAs that all
// control-plane nodes share, super-admin.conf, and the control-plane manifests with their changes. The Node object is recreated with its
// labels, annotations and pod CIDRs, because the network of the host's pods depends on them.
import { posix } from 'node:path';
import type { V1Node } from '@kubernetes/client-node';
import type { Cluster } from '../cluster/cluster.ts';
import { restartStaticPodsScript } from '../config/static-pods.ts';
import { type Host, shellQuote } from '../hosts/host.ts';
import { callTypedApi, ignoreHttpStatus } from '../kube/calls.ts';
import { randomBootstrapToken } from '../lab/build/kubeadm.ts';
import { whyNodeIsNotReady } from '../lab/build/rejoin.ts';
import { CONTROL_PLANE_PROGRAMS } from '../domain/control-plane-pods.ts';
import { type Description, hostsWithRole } from '../domain/description.ts';
import { etcdCurlCommand, remoteEtcdCurlCommand } from '../domain/etcd-shell.ts';
import { supervisorOf, systemdUnitOf } from '../domain/facts.ts';
import type { MaintenanceKind } from '../domain/fault-kinds.ts';
import { EnvironmentError } from '../util/errors.ts';
import { waitFor } from '../util/wait.ts';
import {
  type HostJob,
  JOB_SCRIPT_FILE,
  jobScript,
  jobUnitName,
  startJob,
  waitForJobStage,
} from './host-job.ts';
import { discoveryKubeconfig, joinConfiguration, type JoiningNode, joinObstacles } from './join.ts';
import {
  checkCaKeysScript,
  checkNoRunningJobScript,
  checkProgramsScript,
  findObstaclesOnHost,
} from './obstacles.ts';
import {
  vipManagerPrograms,
  type MaintenanceOperation,
  restartEffect,
  stackedEtcdPrograms,
} from './operation.ts';
import { readKubeadmInput } from './rewritten-files.ts';

/** The job's folder on the host. It also keeps a copy of the former /etc/kubernetes. */
const REPLACEMENT_FOLDER = '/var/lib/holdfast/replaced-node';
const DISCOVERY_KUBECONFIG_PATH = `${REPLACEMENT_FOLDER}/discovery.conf`;
const REPLACEMENT_JOB_NAME = 'replacement';
const [STAGE_LEAVING, STAGE_VIP_RELEASED, STAGE_JOINED] = ['leaving', 'released', 'joined'];
const READY_TIMEOUT_MS = 120_000;
/** The number of attempts for requests that can fail while the VIP moves or etcd elects a leader. */
const MAX_REQUEST_ATTEMPTS = 30;

const PER_NODE_CERTIFICATES = ['apiserver', 'apiserver-kubelet-client', 'front-proxy-client'];
const ETCD_CERTIFICATES = ['apiserver-etcd-client', 'etcd/server', 'etcd/peer', 'etcd/healthcheck-client'];
const KUBECONFIGS = ['admin', 'kubelet', 'controller-manager', 'scheduler'];

/**
 * Returns the operation that replaces a control-plane node. The host runs the replacement itself, so it finishes even if holdfast is
 * killed.
 */
export function replaceNode(cluster: Cluster, name: string): MaintenanceOperation {
  const { testbed, topology } = cluster;
  const host = testbed.host(name);
  const job: HostJob = {
    host,
    name: REPLACEMENT_JOB_NAME,
    folder: REPLACEMENT_FOLDER,
    lastStage: STAGE_JOINED,
    canResume: false,
    afterFailure: `If the file "${STAGE_LEAVING}" is there, the node stays out of service, also after holdfast heal: run the rest of the script by hand`,
  };
  return {
    kind: 'replace-node' satisfies MaintenanceKind,
    host: name,
    effect: restartEffect(name, [
      ...vipManagerPrograms(topology),
      'kubelet',
      ...CONTROL_PLANE_PROGRAMS,
      ...stackedEtcdPrograms(topology, name),
    ]),
    changes: ['manifests'],
    obstacles: () => replacementObstacles(cluster, host),
    begin: async () => {
      await uploadReplacementFiles(cluster, host);
      await startJob(job);
      // The host releases the VIP at some time between these two stages.
      const { fromNs } = await waitForJobStage(job, [STAGE_LEAVING]);
      const { toNs } = await waitForJobStage(job, [STAGE_VIP_RELEASED]);
      return { fromNs, toNs };
    },
    finish: async () => {
      await waitForJobStage(job, [STAGE_JOINED]);
      await waitFor(`${name} to be Ready`, { timeoutMs: READY_TIMEOUT_MS, intervalMs: 500 }, async () => {
        const missing = await whyNodeIsNotReady(cluster, name);
        return missing === undefined ? { done: undefined } : { missing };
      });
      return [{ witness: 'the API', holds: true, detail: `${name} joined again and is Ready` }];
    },
  };
}

async function replacementObstacles(cluster: Cluster, host: Host): Promise<readonly string[]> {
  const { topology } = cluster;
  const { name } = host;
  const masters = hostsWithRole(topology, 'master').map((plan) => plan.name);
  if (!masters.includes(name)) return [`${name} is not a control-plane node`];
  if (masters.length < 2) return [`${name} is the only control-plane node, so it could not join again`];
  const isMember = stackedEtcdPrograms(topology, name).length > 0;
  const checks = [
    checkProgramsScript(
      'kubeadm',
      'kubectl',
      'systemd-run',
      'pgrep',
      'getent',
      ...(isMember ? ['curl'] : []),
    ),
    checkCaKeysScript(topology, name),
    checkNoRunningJobScript(jobUnitName(REPLACEMENT_JOB_NAME)),
  ];
  const missing = await findObstaclesOnHost(host, checks.join('\n'));
  if (missing.length > 0) return missing;
  const leaving = isMember ? await findObstaclesOnHost(host, checkEtcdLeaveScript(topology, name)) : [];
  return [...leaving, ...(await joinObstacles(await readJoiningNode(cluster, host)))];
}

async function readJoiningNode(cluster: Cluster, host: Host): Promise<JoiningNode> {
  const { topology } = cluster;
  const node = await callTypedApi(cluster, ({ core }) => core.readNode({ name: host.name })).catch(
    ignoreHttpStatus(404),
  );
  if (!node) throw new EnvironmentError(`the cluster has no node ${host.name}`);
  return { topology, host, node, input: await readKubeadmInput(host, topology) };
}

/** Uploads the job's script and its input files to the host, without changing the cluster. */
async function uploadReplacementFiles(cluster: Cluster, host: Host): Promise<void> {
  const joining = await readJoiningNode(cluster, host);
  const token = randomBootstrapToken();
  const files = {
    [JOB_SCRIPT_FILE]: jobScript(REPLACEMENT_FOLDER, replacementScript(cluster.topology, host.name, token)),
    'node.json': JSON.stringify(nodeManifestForRejoin(joining.node)),
    'join.yaml': await joinConfiguration(joining, DISCOVERY_KUBECONFIG_PATH),
    [posix.basename(DISCOVERY_KUBECONFIG_PATH)]: discoveryKubeconfig(joining, token),
  };
  await host.run(['sh', '-euc', `rm -rf ${REPLACEMENT_FOLDER}; mkdir -p -m 700 ${REPLACEMENT_FOLDER}`]);
  for (const [file, text] of Object.entries(files)) await host.upload(`${REPLACEMENT_FOLDER}/${file}`, text);
}

function nodeManifestForRejoin({ metadata, spec }: V1Node): object {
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
function replacementScript(topology: Description, name: string, token: string): string {
  const [vipManager] = vipManagerPrograms(topology);
  const isUnit = vipManager && supervisorOf(vipManager, topology, name) === 'systemd';
  const unit = isUnit ? systemdUnitOf(vipManager, topology, name) : undefined;
  const etcd = stackedEtcdPrograms(topology, name);
  const certificates = [...PER_NODE_CERTIFICATES, ...(etcd.length > 0 ? ETCD_CERTIFICATES : [])];
  const erased = [
    ...certificates.flatMap((one) => [`pki/${one}.crt`, `pki/${one}.key`]),
    ...KUBECONFIGS.map((one) => `${one}.conf`),
    ...etcd.map((one) => `manifests/${one}.yaml`),
  ];
  return `retry() { for attempt in $(seq ${MAX_REQUEST_ATTEMPTS}); do "$@" && return; sleep 1; done; return 1; }
${etcd.length > 0 ? `${etcdShellFunctions(topology, name)}\nid=$(retry own_id)` : ''}
cp -a /etc/kubernetes former
export KUBECONFIG=$PWD/admin.conf
sed "s|server: .*|$(grep -o 'server: .*' ${DISCOVERY_KUBECONFIG_PATH})|" former/admin.conf > "$KUBECONFIG"
kubeadm token create ${token} --ttl 15m --kubeconfig "$KUBECONFIG" > /dev/null
retry kubectl --kubeconfig ${DISCOVERY_KUBECONFIG_PATH} --request-timeout 5s -n kube-system get configmap kubeadm-config
touch ${STAGE_LEAVING}
systemctl stop kubelet ${unit ?? ''}
${vipManager && !unit ? restartStaticPodsScript([vipManager]) : ''}
touch ${STAGE_VIP_RELEASED}
${restartStaticPodsScript(CONTROL_PLANE_PROGRAMS)}
${etcd.length > 0 ? leaveEtcdScript(topology, name) : ''}
retry kubectl --request-timeout 5s delete node ${name} --ignore-not-found
register() { kubectl --request-timeout 5s create --filename node.json || kubectl --request-timeout 5s get node ${name}; }
retry register
(cd /etc/kubernetes && rm -f ${erased.join(' ')})
rm -rf /var/lib/kubelet/pki /var/lib/kubelet/config.yaml
kubeadm join --config join.yaml --skip-phases=preflight,control-plane-prepare/control-plane
${unit ? `systemctl start ${unit}` : ''}
retry kubeadm token delete ${token} --kubeconfig "$KUBECONFIG"
touch ${STAGE_JOINED}`;
}

/** Returns the shell functions `own_id`, `members` and `remove <id>`. The first two fail unless etcd gives a valid answer. */
function etcdShellFunctions(topology: Description, name: string): string {
  // The removal is sent to another member, because a member that removes itself exits before it answers.
  const other = hostsWithRole(topology, 'etcd').find((member) => member.name !== name);
  const curlToOtherMember = (path: string): string => {
    const curl = other && remoteEtcdCurlCommand(topology, other.name, `v3/cluster/member/${path}`);
    if (curl !== undefined) return `${curl} -f`;
    throw new EnvironmentError(`${name} could not leave etcd: no other member accepts HTTP from other hosts`);
  };
  return `own_id() { ${etcdCurlCommand(topology, name, 'v3/maintenance/status')} -f -d '{}' | sed -n 's/.*"member_id": *"\\([0-9]*\\)".*/\\1/p' | grep .; }
members() { ${curlToOtherMember('list')} -d '{}' | tr -d ' \\n' | grep '"members":'; }
remove() { ${curlToOtherMember('remove')} -d "{\\"ID\\": \\"$1\\"}"; }`;
}

/** Returns a script for `findObstaclesOnHost` that checks whether the node could leave etcd. */
function checkEtcdLeaveScript(topology: Description, name: string): string {
  return `${etcdShellFunctions(topology, name)}
own_id > /dev/null || echo "could not leave etcd, because its member does not answer"
members > /dev/null || echo "could not leave etcd, because the member that has to remove it does not answer"`;
}

/** Returns a script that removes the node's member from etcd, stops the member and deletes its data. */
function leaveEtcdScript(topology: Description, name: string): string {
  const { etcdDataDir = '/var/lib/etcd' } = topology.hosts.find((plan) => plan.name === name) ?? {};
  return `leave() {
  listed=$(members) || return 1
  case $listed in *\\"ID\\":\\"$id\\"*) remove "$id" ;; esac
}
retry leave
${restartStaticPodsScript(['etcd'])}
rm -rf ${shellQuote([`${etcdDataDir}/member`])}`;
}
