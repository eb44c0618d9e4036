// Prepares the control-plane nodes for an upgrade. Each node gets a script that installs the new programs and runs kubeadm. In a lab, the
// nodes also get the new programs.
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Cluster } from '../cluster/cluster.ts';
import { type Host, shellQuote } from '../hosts/host.ts';
import { podPatches } from '../lab/build/pod-patches.ts';
import { syncDisks } from '../lab/build/sync-disks.ts';
import { downloadNextRelease, requireValidUpgradePath } from '../lab/images/next-release.ts';
import { releaseProfile } from '../lab/images/profiles/index.ts';
import { releaseStoreFolder } from '../lab/images/release/index.ts';
import { architectureNamed } from '../lab/providers/engine/architecture.ts';
import type { UpgradePlan } from '../domain/description.ts';
import { compareVersions } from '../domain/versions.ts';
import { JOB_SCRIPT_FILE, jobScript, jobUnitName } from './host-job.ts';
import { deployBystanderWorkload, removeBystanderWorkload } from './bystander-workload.ts';

/** The folder on each host that holds the upgrade script and the new programs. */
export const UPGRADE_FOLDER = '/opt/holdfast/next';
export const UPGRADE_JOB_NAME = 'upgrade';
/** The script creates these stage files after it has upgraded the control-plane pods, and after it has upgraded kubelet. */
export const STAGE_PODS_UPGRADED = 'pods-upgraded';
export const STAGE_KUBELET_UPGRADED = 'kubelet-upgraded';
/**
 * Before it upgrades kubelet, the script waits for this file, for at most `PROCEED_TIMEOUT_S`. holdfast drains the node in the meantime.
 */
export const PROCEED_FILE = 'proceed';
const PROCEED_TIMEOUT_S = 240;
/** How long the script waits for the API, which may still be down when the script resumes after a power cut. */
const API_RECOVERY_TIMEOUT_S = 300;

const UNPACK_TIMEOUT_MS = 240_000;

/**
 * This script imports the new images under the names that kubeadm writes into the manifests. $1 is the image repository, and $2 is the
 * version.
 */
const IMPORT_IMAGES_SCRIPT = `cd ${UPGRADE_FOLDER}
if [ -e references ]; then
  while read -r name reference; do
    ctr --namespace k8s.io images import "$name.tar" < /dev/null > /dev/null
    [ "$reference" = "$1/$name:$2" ] || ctr --namespace k8s.io images tag --force "$reference" "$1/$name:$2" < /dev/null > /dev/null
    rm "$name.tar"
  done < references
  exit
fi
for package in *.conda; do bsdtar -xOf "$package" 'pkg-*' | bsdtar -xf - --strip-components 1 bin; done
rm -- *.conda
for name in kube-apiserver kube-controller-manager kube-scheduler; do
  mkdir -p image/root/usr/local/bin image/root/lib64
  mv "$name" image/root/usr/local/bin/
  cp -L /lib64/ld-linux-x86-64.so.2 image/root/lib64/
  tar -C image/root -cf image/layer.tar .
  digest=sha256:$(sha256sum image/layer.tar | cut -d ' ' -f 1)
  cat > image/config.json <<CONFIG
{ "os": "linux", "architecture": "amd64", "config": { "Env": ["PATH=/usr/local/bin"] }, "rootfs": { "type": "layers", "diff_ids": ["$digest"] } }
CONFIG
  echo "[{ \\"Config\\": \\"config.json\\", \\"RepoTags\\": [\\"$1/$name:$2\\"], \\"Layers\\": [\\"layer.tar\\"] }]" > image/manifest.json
  tar -C image -c manifest.json config.json layer.tar | ctr --namespace k8s.io images import - > /dev/null
  rm -r image
done`;

/** The upgrade commands for a lab. kubeadm must skip etcd and CoreDNS, because a lab installs its own etcd and DNS. */
const LAB_UPGRADE_COMMANDS: Omit<UpgradePlan, 'to'> = {
  kubeadm: 'install kubeadm /usr/bin/kubeadm',
  kubelet: 'install kubelet kubectl /usr/bin/',
  flags: '--etcd-upgrade=false --skip-phases=preflight,addon/coredns,addon/kube-proxy --patches patches',
};

/**
 * Returns the upgrade script, which can be started again after a power cut. The first node runs `kubeadm upgrade apply`, which sets the
 * cluster's version; the other nodes run `kubeadm upgrade node`.
 */
function upgradeScript({ to, kubeadm, kubelet, flags = '' }: UpgradePlan): string {
  return `export KUBECONFIG=/etc/kubernetes/admin.conf
if [ ! -e ${STAGE_PODS_UPGRADED} ]; then
  ${shellQuote(['sh', '-ec', kubeadm])}
  found=$(kubeadm version -o short)
  [ "$found" = ${to} ] || { echo "the command for kubeadm installed $found instead of ${to}"; exit 1; }
  for second in $(seq ${API_RECOVERY_TIMEOUT_S}); do
    config=$(kubectl --request-timeout 5s -n kube-system get configmap kubeadm-config -o yaml) && break || sleep 1
  done
  what="apply ${to} --yes"
  if echo "$config" | grep -qx " *kubernetesVersion: ${to}"; then what=node; fi
  kubeadm upgrade $what ${flags}
  touch ${STAGE_PODS_UPGRADED}
fi
for second in $(seq ${PROCEED_TIMEOUT_S}); do [ ! -e ${PROCEED_FILE} ] || break; sleep 1; done
${shellQuote(['sh', '-ec', kubelet])}
systemctl daemon-reload
systemctl restart kubelet
touch ${STAGE_KUBELET_UPGRADED}`;
}

/**
 * Returns the oldest kubelet version among the control-plane nodes, and the nodes that run it. After an interrupted upgrade, these are only
 * some of the nodes.
 */
export async function outdatedMasters(
  cluster: Cluster,
): Promise<{ readonly version: string; readonly names: readonly string[] }> {
  const found = await Promise.all(
    cluster.masters.map(async (host) => {
      const { stdout } = await host.run(['kubelet', '--version']);
      return { name: host.name, version: stdout.trim().split(' ').at(-1) ?? '' };
    }),
  );
  const [version = ''] = found.map((one) => one.version).toSorted(compareVersions);
  return { version, names: found.filter((one) => one.version === version).map(({ name }) => name) };
}

/**
 * Prepares the upgrade on all control-plane nodes that run the oldest release. The operation is idempotent.
 * @throws EnvironmentError if there is no release to upgrade them to
 */
export async function prepareUpgrade(cluster: Cluster): Promise<void> {
  const { testbed, topology } = cluster;
  const { version, names } = await outdatedMasters(cluster);
  if (topology.upgrade) requireValidUpgradePath(version, topology.upgrade.to);
  const hosts = names.map((name) => testbed.host(name));
  // A failed job is reset, so that `clearUpgrade` removes its stage files. They must not count for the new upgrade.
  const resetFailedJob = [
    'sh',
    '-c',
    `systemctl reset-failed ${jobUnitName(UPGRADE_JOB_NAME)} 2> /dev/null || true`,
  ];
  await Promise.all(hosts.map((host) => host.run(resetFailedJob)));
  await clearUpgrade(cluster);
  await deployBystanderWorkload(cluster);
  const { upgrade } = topology;
  const plan =
    upgrade && 'kubeadm' in upgrade
      ? upgrade
      : { ...LAB_UPGRADE_COMMANDS, to: await copyNextRelease(hosts, version, upgrade?.to) };
  const files = { [JOB_SCRIPT_FILE]: jobScript(UPGRADE_FOLDER, upgradeScript(plan)), version: plan.to };
  for (const [name, text] of Object.entries(files))
    await Promise.all(hosts.map((host) => host.upload(`${UPGRADE_FOLDER}/${name}`, text, { mode: 0o600 })));
}

/**
 * Downloads the next release and copies it to the hosts.
 * @returns the version of that release
 */
async function copyNextRelease(hosts: readonly Host[], version: string, wanted?: string): Promise<string> {
  const architecture = architectureNamed((await hosts[0]?.run(['uname', '-m']))?.stdout.trim() ?? '');
  const {
    version: next,
    files: stored,
    references,
  } = await downloadNextRelease(version, wanted, architecture);
  const folder = releaseStoreFolder();
  const profile = releaseProfile(next);
  const copy = async (host: Host): Promise<void> => {
    for (const [name, file] of Object.entries(stored))
      await host.upload(`${UPGRADE_FOLDER}/${name}`, await readFile(join(folder, file)));
    if (references !== undefined) await host.upload(`${UPGRADE_FOLDER}/references`, references);
    for (const [path, text] of podPatches(profile))
      await host.upload(`${UPGRADE_FOLDER}/patches/${basename(path)}`, text);
    const argv = ['sh', '-euc', IMPORT_IMAGES_SCRIPT, 'sh', profile.images.repository, next];
    await host.run(argv, { timeoutMs: UNPACK_TIMEOUT_MS });
  };
  await Promise.all(hosts.map(copy));
  await syncDisks({ hosts });
  return next;
}

/** Removes what `prepareUpgrade` left on the hosts, except where an upgrade is still under way or has failed. Idempotent. */
export async function clearUpgrade(cluster: Cluster): Promise<void> {
  const unit = jobUnitName(UPGRADE_JOB_NAME);
  const script = `systemctl is-active --quiet ${unit} || systemctl is-failed --quiet ${unit} || rm -rf ${UPGRADE_FOLDER}`;
  await Promise.all(cluster.masters.map((host) => host.run(['sh', '-c', script])));
  await removeBystanderWorkload(cluster);
}
