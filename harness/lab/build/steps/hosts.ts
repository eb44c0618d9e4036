// Writes all configuration files of a host with one command, before any component of the cluster starts.
import { posix } from 'node:path';
import { addressedInterface } from '../../../cluster/state/link-addresses.ts';
import { type Host, shellQuote } from '../../../hosts/host.ts';
import { type HostPlan, hostsWithRole } from '../../../domain/description.ts';
import { KUBE_DNS_IMAGE, LOGAPI_IMAGES } from '../../images/index.ts';
import { applyingFiles, centosFiles } from '../centos.ts';
import { type ClusterContext, importImage, onEach, type Place } from '../context.ts';
import { etcdDefaults } from '../etcd.ts';
import { haproxyFiles } from '../haproxy.ts';
import { KEEPALIVED_DEFAULTS, KEEPALIVED_SYSLOG, keepalivedConf } from '../keepalived.ts';
import { cniConfiguration, podRoutesUnit, ROUTES_UNIT } from '../pod-network.ts';

// Without this variable, kubelet waits several seconds for a cloud metadata service that does not exist.
const KUBELET_DEFAULTS = 'AWS_EC2_METADATA_DISABLED=true\n';
/**
 * These commands run only on control-plane nodes. They load the rsyslog configuration for keepalived, and link admin.conf so that users can
 * run kubectl there, as kubeadm recommends.
 */
const ON_MASTERS = [
  'systemctl restart rsyslog',
  'mkdir -p /root/.kube && ln -sfn /etc/kubernetes/admin.conf /root/.kube/config',
];

export async function configureHosts(context: ClusterContext): Promise<void> {
  await onEach(context, context.topology.hosts, (host, plan) => configureHost(context, host, plan));
}

export async function configureHost(context: ClusterContext, host: Host, plan: HostPlan): Promise<void> {
  const { signal } = context;
  const files = filesOf(context, plan, await addressedInterface(host, signal));
  const stdin = [
    ...Object.entries(files).map(([path, content]) => writeFile(path, content)),
    ...Object.entries(centosFiles(context.topology)).map(
      ([path, content]) => `if [ -d ${posix.dirname(path)} ]; then\n${writeFile(path, content)}\nfi`,
    ),
    applyingFiles(context.topology),
    `systemctl enable --now --quiet ${ROUTES_UNIT}`,
    ...(plan.roles.includes('master') ? ON_MASTERS : []),
  ].join('\n');
  await host.run(['sh', '-eu', '-s'], { stdin, signal });
}

/** Checks that containerd runs on every host and has the preloaded images. */
export async function verifyContainerd(context: ClusterContext): Promise<void> {
  const { topology, signal } = context;
  const argv = ['ctr', '--namespace', 'k8s.io', 'images', 'ls', '-q'];
  await onEach(context, topology.hosts, async (host) => {
    const present = (await host.run(argv, { signal })).stdout.split('\n');
    const missing = neededImages(context).filter((image) => !present.includes(image));
    if (missing.length > 0)
      throw new Error(`${host.name}: images missing in containerd: ${missing.join(', ')}`);
  });
}

/**
 * Imports the image of kube-vip or HAProxy, if the topology has either program. Neither the host image nor saved disks include that image.
 */
export async function importOnMasters(place: Place, image: Buffer | undefined): Promise<void> {
  if (!image) return;
  await onEach(place, hostsWithRole(place.topology, 'master'), (host) =>
    importImage(host, image, place.signal),
  );
}

/** Returns the container images that every host needs. */
export function neededImages({
  profile,
  topology,
}: Pick<ClusterContext, 'profile' | 'topology'>): readonly string[] {
  const { apiServer, controllerManager, scheduler, kubeProxy, pause } = profile.images;
  const dns = (topology.dns ?? 'none') === 'none' ? [] : [`docker.io/${KUBE_DNS_IMAGE}`];
  return [apiServer, controllerManager, scheduler, kubeProxy, pause, `docker.io/${LOGAPI_IMAGES.v1}`, ...dns];
}

/** Returns the content of the host's configuration files, keyed by path. */
function filesOf(
  { topology, profile }: ClusterContext,
  plan: HostPlan,
  device: string,
): Readonly<Record<string, string>> {
  return {
    '/etc/cni/net.d/10-holdfast.conflist': cniConfiguration(topology, plan),
    '/etc/default/kubelet': KUBELET_DEFAULTS,
    [`/etc/systemd/system/${ROUTES_UNIT}`]: podRoutesUnit(topology, plan),
    ...(plan.roles.includes('etcd') && { '/etc/default/etcd': etcdDefaults(topology, plan) }),
    ...(plan.roles.includes('master') && haproxyFiles(topology)),
    ...(plan.roles.includes('master') &&
      !topology.kubeVip && {
        '/etc/keepalived/keepalived.conf': keepalivedConf(topology, plan, profile, device),
        '/etc/default/keepalived': KEEPALIVED_DEFAULTS,
        '/etc/rsyslog.d/10-keepalived.conf': KEEPALIVED_SYSLOG,
      }),
  };
}

function writeFile(path: string, content: string): string {
  const quoted = shellQuote([path]);
  return `mkdir -p "$(dirname ${quoted})"\ncat > ${quoted} <<'END_OF_FILE'\n${content}END_OF_FILE`;
}
