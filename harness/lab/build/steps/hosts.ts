// Writes all configuration files of a host with one command, before any component of the cluster starts.
import { posix } from 'node:path';
import { findMainInterface } from '../../../cluster/state/link-addresses.ts';
import { userKeepalivedConfs } from '../../../config/lab-files/programs.ts';
import { hasUserPodNetwork } from '../../../domain/topology/user-files.ts';
import { type Host, shellQuote } from '../../../hosts/host.ts';
import { type HostPlan, hostsWithRole, vipCandidateHosts } from '../../../domain/description.ts';
import { endpointBalancerHosts } from '../../../domain/endpoint.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import { hasVrrp } from '../../../domain/facts.ts';
import { etcdImageOf, KUBE_DNS_IMAGE, LOGAPI_IMAGES } from '../../images/index.ts';
import { centosActivationScript, centosFiles } from '../centos.ts';
import { type ClusterCreationContext, importImage, runOnEachHost, type LabStepContext } from '../context.ts';
import { etcdEnvironmentFile } from '../etcd.ts';
import { haproxyFiles } from '../haproxy.ts';
import { KEEPALIVED_ENVIRONMENT_FILE, KEEPALIVED_RSYSLOG_RULE, keepalivedConf } from '../keepalived.ts';
import { cniConfiguration, podRoutesUnit, POD_ROUTES_UNIT_NAME } from '../pod-network.ts';
import { layUserFiles } from '../user-files/lay.ts';
import { removeShortcutsCommands } from '../user-files/shortcuts.ts';

// Without this variable, kubelet waits several seconds for a cloud metadata service that does not exist.
const KUBELET_ENVIRONMENT_FILE = 'AWS_EC2_METADATA_DISABLED=true\n';
const LOAD_KEEPALIVED_LOG_RULE_COMMAND = 'systemctl restart rsyslog';
/** With this link, users can run kubectl on a control-plane node, as kubeadm recommends. */
const LINK_KUBECONFIG_COMMAND =
  'mkdir -p /root/.kube && { [ -e /root/.kube/config ] || ln -sfn /etc/kubernetes/admin.conf /root/.kube/config; }';

export async function configureHosts(context: ClusterCreationContext): Promise<void> {
  await runOnEachHost(context, context.topology.hosts, (host, plan) => configureHost(context, host, plan));
}

async function configureHost(context: ClusterCreationContext, host: Host, plan: HostPlan): Promise<void> {
  const { signal } = context;
  const files = hostConfigFiles(context, plan, await findMainInterface(host, signal));
  const stdin = [
    ...Object.entries(files).map(([path, content]) => writeFileScript(path, content)),
    ...Object.entries(centosFiles(context.topology)).map(
      ([path, content]) => `if [ -d ${posix.dirname(path)} ]; then\n${writeFileScript(path, content)}\nfi`,
    ),
    centosActivationScript(context.topology),
    ...removeShortcutsCommands(context.topology, plan.name),
    ...(hasUserPodNetwork(context.topology) ? [] : podNetworkCommands(context.topology, plan)),
    ...(vipCandidateHosts(context.topology).includes(plan) ? [LOAD_KEEPALIVED_LOG_RULE_COMMAND] : []),
    ...(plan.roles.includes('master') ? [LINK_KUBECONFIG_COMMAND] : []),
    ...(plan.roles.join() === 'balancer' ? ['systemctl disable --now --quiet kubelet'] : []),
  ].join('\n');
  await host.run(['sh', '-eu', '-s'], { stdin, signal });
  await layUserFiles(context, plan, 'first');
}

/** A blank host has the plugins among holdfast's tools. Those that the user's commands bring replace them. */
export const INSTALL_CNI_PLUGINS_SCRIPT =
  '[ -e /opt/cni/bin/bridge ] || [ ! -d /opt/holdfast/cni ] || { mkdir -p /opt/cni/bin && cp /opt/holdfast/cni/* /opt/cni/bin; }';

function podNetworkCommands(topology: DescribedTopology, plan: HostPlan): readonly string[] {
  return [
    writeFileScript('/etc/cni/net.d/10-holdfast.conflist', cniConfiguration(topology, plan)),
    writeFileScript(`/etc/systemd/system/${POD_ROUTES_UNIT_NAME}`, podRoutesUnit(topology, plan)),
    `systemctl enable --now --quiet ${POD_ROUTES_UNIT_NAME}`,
  ];
}

/** Gives a host holdfast's pod network and nothing else. */
export async function installPodNetwork(
  { topology, signal }: LabStepContext,
  host: Host,
  plan: HostPlan,
): Promise<void> {
  const stdin = [INSTALL_CNI_PLUGINS_SCRIPT, ...podNetworkCommands(topology, plan)].join('\n');
  await host.run(['sh', '-eu', '-s'], { stdin, signal });
}

export async function linkKubeconfigs(context: LabStepContext): Promise<void> {
  const script = `[ ! -e /etc/kubernetes/admin.conf ] || { ${LINK_KUBECONFIG_COMMAND}; }`;
  await runOnEachHost(context, hostsWithRole(context.topology, 'master'), (host) =>
    host.run(['sh', '-c', script], context),
  );
}

/** Checks that containerd runs on every host and has the preloaded images. */
export async function verifyContainerd(context: ClusterCreationContext): Promise<void> {
  const { topology, signal } = context;
  const argv = ['ctr', '--namespace', 'k8s.io', 'images', 'ls', '-q'];
  await runOnEachHost(context, topology.hosts, async (host) => {
    const present = (await host.run(argv, { signal })).stdout.split('\n');
    const missing = neededImages(context).filter((image) => !present.includes(image));
    if (missing.length > 0)
      throw new Error(`${host.name}: images missing in containerd: ${missing.join(', ')}`);
  });
}

/**
 * Imports the image of kube-vip or HAProxy, if the topology has either program. Neither the host image nor saved disks include that image.
 */
export async function importImageOnMasters(place: LabStepContext, image: Buffer | undefined): Promise<void> {
  if (!image) return;
  await runOnEachHost(place, hostsWithRole(place.topology, 'master'), (host) =>
    importImage(host, image, place.signal),
  );
}

/** Returns the container images that every host needs. */
export function neededImages({
  profile,
  topology,
}: Pick<ClusterCreationContext, 'profile' | 'topology'>): readonly string[] {
  const { apiServer, controllerManager, scheduler, kubeProxy, pause } = profile.images;
  const dns = (topology.dns ?? 'none') === 'none' ? [] : [`docker.io/${KUBE_DNS_IMAGE}`];
  const etcd = topology.hasEtcdPods ? [etcdImageOf(profile)] : [];
  return [
    apiServer,
    controllerManager,
    scheduler,
    kubeProxy,
    pause,
    `docker.io/${LOGAPI_IMAGES.v1}`,
    ...dns,
    ...etcd,
  ];
}

/** Returns the content of the host's configuration files, keyed by path. */
function hostConfigFiles(
  { topology, profile }: ClusterCreationContext,
  plan: HostPlan,
  device: string,
): Readonly<Record<string, string>> {
  const canHoldVip = vipCandidateHosts(topology).includes(plan);
  const { provision } = topology;
  const hasUsersKeepalived = userKeepalivedConfs(topology).length > 0;
  return {
    ...(!provision && { '/etc/default/kubelet': KUBELET_ENVIRONMENT_FILE }),
    ...(plan.roles.includes('etcd') &&
      !topology.hasEtcdPods && { '/etc/default/etcd': etcdEnvironmentFile(topology, plan) }),
    ...(endpointBalancerHosts(topology).includes(plan) && haproxyFiles(topology)),
    ...(canHoldVip &&
      hasVrrp(topology) &&
      !(provision && hasUsersKeepalived) && {
        ...(!hasUsersKeepalived && {
          '/etc/keepalived/keepalived.conf': keepalivedConf(topology, plan, profile, device),
        }),
        '/etc/default/keepalived': KEEPALIVED_ENVIRONMENT_FILE,
        '/etc/rsyslog.d/10-keepalived.conf': KEEPALIVED_RSYSLOG_RULE,
      }),
  };
}

/** A file that already has the content keeps its date, because lint reports files that are newer than their program. */
function writeFileScript(path: string, content: string): string {
  const [folder, quoted, text] = [posix.dirname(path), path, content].map((one) => shellQuote([one]));
  return `mkdir -p ${folder}\nprintf %s ${text} | cmp -s - ${quoted} || printf %s ${text} > ${quoted}`;
}
