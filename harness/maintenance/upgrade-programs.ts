// Prepares the control-plane nodes for an upgrade: the script that installs the new programs and runs kubeadm, and in a lab these programs.
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Cluster } from '../cluster/cluster.ts';
import { type Host, shellQuote } from '../hosts/host.ts';
import { podPatches } from '../lab/build/kubeadm.ts';
import { nextRelease, requireNext } from '../lab/images/next-release.ts';
import { releaseProfile } from '../lab/images/profiles/index.ts';
import { releaseFolder } from '../lab/images/release/index.ts';
import type { UpgradePlan } from '../domain/description.ts';
import { compareVersions } from '../domain/versions.ts';
import { JOB_SCRIPT, jobScript, jobUnit } from './host-job.ts';
import { addWitness, removeWitness } from './witness.ts';

/** On the hosts. */
export const UPGRADE_FOLDER = '/opt/holdfast/next';
export const UPGRADE_JOB = 'upgrade';
/** Files that the script creates: the control-plane pods are new; kubelet is new, too. */
export const PODS_UPGRADED = 'pods-upgraded';
export const KUBELET_UPGRADED = 'kubelet-upgraded';
/** The script waits for this file before it upgrades kubelet, for at most this time. The node is drained meanwhile. */
export const PROCEED = 'proceed';
const PROCEEDS_AFTER_S = 240;
/** After a power cut. */
const API_BACK_WITHIN_S = 300;

const UNPACK_TIMEOUT_MS = 240_000;

/** Imports the images under the names that kubeadm writes into the manifests. $1: their repository, $2: the version. */
const UNPACK = `cd ${UPGRADE_FOLDER}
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

/** A lab has its own etcd and DNS. */
const IN_LABS: Omit<UpgradePlan, 'to'> = {
  kubeadm: 'install kubeadm /usr/bin/kubeadm',
  kubelet: 'install kubelet kubectl /usr/bin/',
  flags: '--etcd-upgrade=false --skip-phases=preflight,addon/coredns,addon/kube-proxy --patches patches',
};

/** The first node sets the version of the cluster. The script can be started again after a power cut. */
function upgradeScript({ to, kubeadm, kubelet, flags = '' }: UpgradePlan): string {
  return `export KUBECONFIG=/etc/kubernetes/admin.conf
if [ ! -e ${PODS_UPGRADED} ]; then
  ${shellQuote(['sh', '-ec', kubeadm])}
  found=$(kubeadm version -o short)
  [ "$found" = ${to} ] || { echo "the command for kubeadm installed $found instead of ${to}"; exit 1; }
  for second in $(seq ${API_BACK_WITHIN_S}); do
    config=$(kubectl --request-timeout 5s -n kube-system get configmap kubeadm-config -o yaml) && break || sleep 1
  done
  what="apply ${to} --yes"
  if echo "$config" | grep -qx " *kubernetesVersion: ${to}"; then what=node; fi
  kubeadm upgrade $what ${flags}
  touch ${PODS_UPGRADED}
fi
for second in $(seq ${PROCEEDS_AFTER_S}); do [ ! -e ${PROCEED} ] || break; sleep 1; done
${shellQuote(['sh', '-ec', kubelet])}
systemctl daemon-reload
systemctl restart kubelet
touch ${KUBELET_UPGRADED}`;
}

/** The control-plane nodes that have the oldest release of all, with this release. An interrupted upgrade leaves some of them. */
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
 * For all control-plane nodes that have the oldest release. Idempotent.
 * @throws EnvironmentError if there is no release to upgrade them to
 */
export async function prepareUpgrade(cluster: Cluster): Promise<void> {
  const { testbed, topology } = cluster;
  const { version, names } = await outdatedMasters(cluster);
  if (topology.upgrade) requireNext(version, topology.upgrade.to);
  const hosts = names.map((name) => testbed.host(name));
  // The stages of a failed upgrade must not count for this one.
  const forget = ['sh', '-c', `systemctl reset-failed ${jobUnit(UPGRADE_JOB)} 2> /dev/null || true`];
  await Promise.all(hosts.map((host) => host.run(forget)));
  await clearUpgrade(cluster);
  await addWitness(cluster);
  const { upgrade } = topology;
  const plan =
    upgrade && 'kubeadm' in upgrade
      ? upgrade
      : { ...IN_LABS, to: await copyNextRelease(hosts, version, upgrade?.to) };
  const files = { [JOB_SCRIPT]: jobScript(UPGRADE_FOLDER, upgradeScript(plan)), version: plan.to };
  for (const [name, text] of Object.entries(files))
    await Promise.all(hosts.map((host) => host.upload(`${UPGRADE_FOLDER}/${name}`, text, { mode: 0o600 })));
}

/** @returns its version */
async function copyNextRelease(hosts: readonly Host[], version: string, wanted?: string): Promise<string> {
  const { version: next, files: stored, references } = await nextRelease(version, wanted);
  const folder = releaseFolder();
  const profile = releaseProfile(next);
  const copy = async (host: Host): Promise<void> => {
    for (const [name, file] of Object.entries(stored))
      await host.upload(`${UPGRADE_FOLDER}/${name}`, await readFile(join(folder, file)));
    if (references !== undefined) await host.upload(`${UPGRADE_FOLDER}/references`, references);
    for (const [path, text] of podPatches(profile))
      await host.upload(`${UPGRADE_FOLDER}/patches/${basename(path)}`, text);
    const argv = ['sh', '-euc', UNPACK, 'sh', profile.images.repository, next];
    await host.run(argv, { timeoutMs: UNPACK_TIMEOUT_MS });
  };
  await Promise.all(hosts.map(copy));
  return next;
}

/** Removes what `prepareUpgrade` left on the hosts, except where an upgrade is still under way or has failed. Idempotent. */
export async function clearUpgrade(cluster: Cluster): Promise<void> {
  const unit = jobUnit(UPGRADE_JOB);
  const script = `systemctl is-active --quiet ${unit} || systemctl is-failed --quiet ${unit} || rm -rf ${UPGRADE_FOLDER}`;
  await Promise.all(cluster.masters.map((host) => host.run(['sh', '-c', script])));
  await removeWitness(cluster);
}
