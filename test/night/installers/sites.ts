// Publishes what the installers in this folder download, and leads holdfast to the stand-in for the internet.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import type { Internet } from '../../support/internet/internet.ts';
import { startInternetWithKubernetes } from '../../support/internet/release.ts';
import { programPath } from '../programs.ts';

const { kubernetesVersion: RELEASE } = DEFAULT_PROFILE;

export const labOf = (installer: 'kubeadm' | 'k0s'): string =>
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

/** The machine's own cache must not get the stand-in's files. */
export const cacheOf = ({ folder }: Internet): string => join(folder, 'downloads');

/** Commands that start afterwards inherit the proxy, and a cache of their own. */
export async function startSites(): Promise<Internet> {
  const internet = await startInternetWithKubernetes();
  publishRole(internet);
  internet.publish('helm.cilium.io/index.yaml', 'apiVersion: v1\nentries: {}\n');
  internet.publish('github.com/flannel-io/flannel/releases/download/v0.27.3/kube-flannel.yml', '---\n');
  const k0s = programPath('k0s');
  if (k0s !== undefined) await publishK0s(internet, k0s);
  Object.assign(process.env, internet.env, { HOLDFAST_DOWNLOAD_CACHE: cacheOf(internet) });
  return internet;
}
