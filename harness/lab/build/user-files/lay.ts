// Lays the user's files over the root of a host.
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import { DEFAULT_CERTIFICATES_DIR } from '../../../config/lab-files/kubeadm-plan.ts';
import { staticPodPidsScript } from '../../../config/static-pods.ts';
import { type HostPlan, kubernetesNodeHosts } from '../../../domain/description.ts';
import { waitFor } from '../../../util/wait.ts';
import { type ClusterCreationContext, runOnEachHost } from '../context.ts';
import { type FileForHost, filesForHost, KUBEADM_MANIFEST_PATTERN, type LayingTime } from './adapt.ts';
import { runWatchingPrograms } from './rejections.ts';
import { addMissingRequirements } from './requirements.ts';

/** A host applies the first three kinds of files at boot, and it has already booted. Like a boot, the script goes on after a bad line. */
const APPLY_BOOT_FILES_SCRIPT = `for file; do case $file in
  */sysusers.d/*) systemd-sysusers "$file" ;;
esac; done
for file; do case $file in
  */tmpfiles.d/*) systemd-tmpfiles --create "$file" ;;
  */sysctl.d/* | /etc/sysctl.conf) sysctl -q -p "$file" ;;
esac; done
# Debian reads sysctl.conf at boot through this link.
[ ! -e /etc/sysctl.conf ] || ln -sf ../sysctl.conf /etc/sysctl.d/99-sysctl.conf
systemctl daemon-reload`;

/** The build, the probes and the faults look for certificates in kubeadm's default folder. */
const LINK_CERTIFICATES_SCRIPT = 'mkdir -p "$1" /etc/kubernetes; ln -sfT "$1" "$2"';

/** Lays the files that are due at this time. */
export async function layUserFiles(
  context: ClusterCreationContext,
  plan: HostPlan,
  when: LayingTime,
): Promise<void> {
  const { lab, topology, profile, signal } = context;
  const files = filesForHost(topology, plan, profile).filter((file) => file.when === when);
  const host = lab.host(plan.name);
  const { certificatesDir } = topology;
  if (when === 'first' && certificatesDir !== undefined)
    await host.run(
      ['sh', '-euc', LINK_CERTIFICATES_SCRIPT, 'sh', certificatesDir, DEFAULT_CERTIFICATES_DIR],
      { signal },
    );
  if (files.length === 0) return;
  await host.run(['tar', '-x', '-C', '/'], { stdin: await packFiles(files), signal });
  if (when !== 'first') return;
  await host.run(['sh', '-c', APPLY_BOOT_FILES_SCRIPT, 'sh', ...files.map(({ path }) => path)], { signal });
  await addMissingRequirements(context, host);
}

/** The archive has no entries for folders, so that existing folders keep their owners, and /lib stays a link. */
function packFiles(files: readonly FileForHost[]): Promise<Buffer> {
  const archive = pack();
  for (const { path, mode, content, link } of files) {
    const header = { name: path.slice(1), mode, uid: 0, gid: 0 };
    if (link === undefined) archive.entry(header, content);
    else archive.entry({ ...header, type: 'symlink', linkname: link });
  }
  archive.finalize();
  return buffer(archive as AsyncIterable<Buffer>);
}

/**
 * Replaces the files that kubeadm wrote, if the user has their own. The old programs are killed while kubelet is stopped, so that any
 * program that runs afterwards comes from the user's manifest.
 */
export async function replaceKubeadmFiles(
  context: ClusterCreationContext,
  hosts = kubernetesNodeHosts(context.topology),
): Promise<void> {
  const { topology, profile, signal } = context;
  await runOnEachHost(context, hosts, async (host, plan) => {
    const files = filesForHost(topology, plan, profile).filter(({ when }) => when === 'after kubeadm');
    if (files.length === 0) return;
    const finders = files
      .flatMap(({ path }) => KUBEADM_MANIFEST_PATTERN.exec(path)?.[1] ?? [])
      .map(staticPodPidsScript);
    await host.run(['systemctl', 'stop', 'kubelet'], { signal });
    await layUserFiles(context, plan, 'after kubeadm');
    const kills = finders.map((find) => `{ ${find}; } | xargs -r kill -KILL`);
    await host.run(['sh', '-c', [...kills, 'systemctl start kubelet'].join('\n')], { signal });
    const checks = [
      ...finders.map((find) => `{ ${find}; }`),
      'curl -fsS -m 2 http://127.0.0.1:10248/healthz',
      ...(plan.roles.includes('master') ? [apiserverReadyCommand(plan, topology.cluster.apiPort)] : []),
    ];
    await runWatchingPrograms(context, host, (watched) =>
      waitFor(
        `the programs of ${host.name}`,
        { timeoutMs: 180_000, intervalMs: 1_000, signal: watched },
        async () => ({
          done: await host.run(['sh', '-c', checks.join(' && ')], { signal: watched }),
        }),
      ),
    );
  });
}

function apiserverReadyCommand({ address }: HostPlan, port: number): string {
  return `kubectl --server https://${address}:${port} --kubeconfig /etc/kubernetes/admin.conf --request-timeout 3s get --raw /readyz`;
}
