// Publishes what the installers in this folder download, and leads holdfast to the stand-in for the internet.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import type { Internet } from '../../support/internet/internet.ts';
import { startInternetWithKubernetes } from '../../support/internet/release.ts';
import { programPath } from '../programs.ts';

const { kubernetesVersion: RELEASE } = DEFAULT_PROFILE;
/** These are the versions that calico/host.sh asks for. */
const CALICO = 'v3.31.7';
const KUBE_VIP = 'v1.2.3';

export const labOf = (installer: 'kubeadm' | 'k0s' | 'calico' | 'cilium'): string =>
  join(import.meta.dirname, installer, 'lab.yaml');

function publishRole(internet: Internet): void {
  const folder = internet.pathOf('github.com/geerlingguy/ansible-role-ntp.git');
  if (existsSync(folder)) return;
  mkdirSync(join(folder, 'meta'), { recursive: true });
  writeFileSync(join(folder, 'meta/main.yml'), 'dependencies: []\n');
  const script =
    'git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -qm Start';
  execFileSync('sh', ['-c', script], { cwd: folder });
}

async function publishK0s(internet: Internet, program: string): Promise<void> {
  const version = `${RELEASE}+k0s.0`;
  internet.publish(
    `github.com/k0sproject/k0s/releases/download/${version}/k0s-${version}-amd64`,
    readFileSync(program),
  );
  const registry = await internet.registry();
  const layer = (name: string): string => join(internet.folder, 'layers', RELEASE, `${name}.tar`);
  await registry.push('k0sproject/pause:3.10.1', { layer: layer('pause'), entrypoint: ['/pause', '-P'] });
  await registry.push('k0sproject/coredns:1.13.2', {
    layer: layer('coredns'),
    entrypoint: ['/start'],
    user: '65532',
  });
  await registry.push(`k0sproject/kube-proxy:${RELEASE}`, { layer: layer('kube-proxy') });
}

/** @param release the unpacked archive of Calico's release */
async function publishCalico(internet: Internet, release: string): Promise<void> {
  const manifest = readFileSync(join(release, 'manifests/calico-vxlan.yaml'));
  internet.publish(
    `raw.githubusercontent.com/projectcalico/calico/${CALICO}/manifests/calico-vxlan.yaml`,
    manifest,
  );
  const registry = await internet.registry();
  for (const name of ['node', 'cni', 'kube-controllers'])
    await registry.pushArchive(`calico/${name}:${CALICO}`, join(release, `images/calico-${name}.tar`));
}

/** @param folder has cilium.yaml from `helm template`, and the images that it names as cilium.tar and operator-generic.tar */
async function publishCilium(internet: Internet, folder: string): Promise<void> {
  const manifest = readFileSync(join(folder, 'cilium.yaml'), 'utf8');
  internet.publish('helm.cilium.io/cilium.yaml', manifest);
  const registry = await internet.registry();
  for (const image of new Set(manifest.match(/(?<=quay\.io\/)cilium\/[\w-]+:[\w.]+/g)))
    await registry.pushArchive(image, join(folder, `${basename(image).replace(/:.*/, '')}.tar`));
}

async function publishKubeVip(internet: Internet, program: string): Promise<void> {
  const layer = join(internet.folder, 'layers/kube-vip.tar');
  execFileSync('tar', [
    '-cf',
    layer,
    '--mode=755',
    '--transform=s/.*/kube-vip/',
    '-C',
    dirname(program),
    basename(program),
  ]);
  await (
    await internet.registry()
  ).push(`kube-vip/kube-vip:${KUBE_VIP}`, { layer, entrypoint: ['/kube-vip'] });
}

/** The machine's own cache must not get the stand-in's files. */
export const cacheOf = ({ folder }: Internet): string => join(folder, 'downloads');

/** Commands that start afterwards inherit the proxy, and a cache of their own. */
export async function startSites(): Promise<Internet> {
  const internet = await startInternetWithKubernetes();
  publishRole(internet);
  internet.publish('helm.cilium.io/index.yaml', 'apiVersion: v1\nentries: {}\n');
  internet.publish('github.com/flannel-io/flannel/releases/download/v0.27.3/kube-flannel.yml', '---\n');
  for (const [name, publish] of [
    ['k0s', publishK0s],
    ['calico', publishCalico],
    ['cilium', publishCilium],
    ['kube-vip', publishKubeVip],
  ] as const) {
    const path = programPath(name);
    if (path !== undefined) await publish(internet, path);
  }
  Object.assign(process.env, internet.env, { HOLDFAST_DOWNLOAD_CACHE: cacheOf(internet) });
  return internet;
}
