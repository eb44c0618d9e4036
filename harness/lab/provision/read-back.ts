// Reads what the user's commands have left on the hosts, and derives the plan of the lab from it, as from the key `files`.
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describeUserFile, readUserFileContent } from '../../config/lab-files/folders.ts';
import { withSettingsOfUserFiles } from '../../config/lab-files/plan.ts';
import { hostsWithRole } from '../../domain/description.ts';
import { KUBEADM_ADMIN_KUBECONFIG } from '../../domain/distributions.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { CNI_CONFIG_FOLDER, type UserFile, type UserFiles } from '../../domain/topology/user-files.ts';
import type { Host } from '../../hosts/host.ts';
import { UsageError } from '../../util/errors.ts';
import type { LabStepContext } from '../build/context.ts';
import { makeLabFolder } from '../providers/lab-folder.ts';

/**
 * Prints the path, the mode and the content in base64 of each text file that configures the VIP, the balancer or the pod network. Files that a package has
 * brought and nobody has changed are left out, and so is an nginx that is no balancer.
 */
const PRINT_FILES_SCRIPT = `set +e; exec 2> /dev/null
units=$(ls -d /etc/systemd/system/keepalived.service* /etc/systemd/system/haproxy.service* /etc/systemd/system/nginx.service*)
{
  find -L /etc/keepalived /etc/kubernetes/manifests /etc/haproxy /usr/local/etc/haproxy /usr/local/etc/keepalived $units -type f
  ! grep -rqsE '^[^#]*\\bstream\\b *\\{?' /etc/nginx/nginx.conf /etc/nginx/*.d || find -L /etc/nginx -type f -name '*.conf'
  ls ${CNI_CONFIG_FOLDER}/*.conf ${CNI_CONFIG_FOLDER}/*.conflist | grep -v holdfast
  grep -rhE '^[^#!]*(script|notify)' /etc/keepalived | grep -oE '/[A-Za-z0-9_./-]+'
  grep -hoE 'path: *.?/[A-Za-z0-9_./-]+\\.(cfg|conf|sh)' /etc/kubernetes/manifests/* | grep -o '/.*'
} | grep -vE '/errors/|/modules-enabled/|[~]$|\\.(bak|orig|sample|old|backup)$|/(kube-(apiserver|controller-manager|scheduler)|etcd)\\.yaml$|^/etc/kubernetes/[a-z-]*\\.conf$' |
sort -u | while read -r path; do
  [ -f "$path" ] && grep -qI . "$path" && [ "$(stat -L -c %s "$path")" -lt 1000000 ] || continue
  ! grep -qF " $path $(md5sum < "$path" | cut -c 1-32)" /var/lib/dpkg/status || continue
  ! rpm --query --file --dump "$path" | grep -q "^$path .* $(sha256sum < "$path" | cut -c 1-64) " || continue
  printf '%s %s %s\\n' "$(stat -L -c %a "$path")" "$(base64 -w 0 "$path")" "$path"
done
true`;

/** The request goes to the host's own apiserver, because the endpoint may be what is broken. */
const PRINT_KUBEADM_SCRIPT = `manifest=/etc/kubernetes/manifests/kube-apiserver.yaml
[ -e $manifest ] && [ -e ${KUBEADM_ADMIN_KUBECONFIG} ] || exit 0
port=$(sed -n 's/.*--secure-port=\\([0-9]*\\).*/\\1/p' $manifest)
for second in $(seq 60); do
  text=$(kubectl --kubeconfig ${KUBEADM_ADMIN_KUBECONFIG} --server "https://$1:$port" --tls-server-name kubernetes --request-timeout 5s \\
    --namespace kube-system get configmap kubeadm-config --output 'jsonpath={.data.ClusterConfiguration}' 2>&1) && break
  case $text in *NotFound*) exit 0 ;; esac
  [ $second != 60 ] || { echo "$text" >&2; exit 1; }
  sleep 1
done
printf '%s\\n---\\n%s\\nkind: InitConfiguration\\nlocalAPIEndpoint: { bindPort: %s }\\n' "$text" "$(echo "$text" | grep ^apiVersion:)" "$port"`;

type ReadContext = Omit<LabStepContext, 'topology'> & { readonly topology: Topology };

const KUBEADM_FILE_NAME = 'kubeadm-config.yaml';

interface LeftFile {
  readonly path: string;
  readonly base64: string;
  readonly mode: number;
}

/** What the commands have left, as plain data. */
export interface LeftFiles {
  readonly hosts: readonly (readonly [host: string, readonly LeftFile[]])[];
  readonly kubeadm: string | undefined;
}

/** @throws UsageError if the files do not fit the topology, or if the commands have left a cluster that does not answer */
export async function readBack(context: ReadContext): Promise<Topology> {
  const { lab, topology, signal } = context;
  const [hosts, kubeadm] = await Promise.all([
    Promise.all(lab.hosts.map(async (host) => [host.name, await readFiles(host, signal)] as const)),
    readKubeadmDocuments(context),
  ]);
  const userFiles = await storeLeftFiles(lab.descriptor.runId, { hosts, kubeadm }, topology.userFiles);
  const derived = withSettingsOfUserFiles({ ...topology, userFiles });
  requireInterfacesExist(topology, derived);
  return derived;
}

/** @param named the files that the topology names, which stay in the repository */
export async function storeLeftFiles(
  runId: string,
  left: LeftFiles,
  named: UserFiles | undefined,
): Promise<UserFiles> {
  if (!named) throw new Error('the topology has no key provision');
  const folder = await makeLabFolder(runId);
  const store = async (name: string, content: string | Buffer, mode = 0o644): Promise<UserFile> => {
    const path = join(folder, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, content, { mode });
    return describeUserFile(path, folder);
  };
  const ofHosts = left.hosts.map(async ([host, own]) => {
    const files = own.map(
      async ({ path, base64, mode }) =>
        [path, await store(join(host, path), Buffer.from(base64, 'base64'), mode)] as const,
    );
    return [host, Object.fromEntries(await Promise.all(files))] as const;
  });
  const moved = (files: readonly UserFile[]): UserFile[] =>
    files.map(({ source }) => describeUserFile(join(named.folder, source), folder));
  return {
    folder,
    hosts: Object.fromEntries(await Promise.all(ofHosts)),
    kubeadm:
      left.kubeadm === undefined ? moved(named.kubeadm) : [await store(KUBEADM_FILE_NAME, left.kubeadm)],
    ...(named.podNetwork && { podNetwork: moved(named.podNetwork) }),
  };
}

/** Reads what `storeLeftFiles` has stored. */
export function loadLeftFiles({ userFiles }: Topology): LeftFiles {
  if (!userFiles) throw new Error('the topology has no key provision');
  const hosts = Object.entries(userFiles.hosts).map(([host, own]) => {
    const files = Object.entries(own).map(([path, file]) => {
      const { content, mode } = readUserFileContent(userFiles, file);
      return { path, base64: content.toString('base64'), mode: mode & 0o700 };
    });
    return [host, files] as const;
  });
  const documents = userFiles.kubeadm.find(({ source }) => source === KUBEADM_FILE_NAME);
  return { hosts, kubeadm: documents && readUserFileContent(userFiles, documents).content.toString() };
}

async function readFiles(host: Host, signal: AbortSignal): Promise<readonly LeftFile[]> {
  const { stdout } = await host.run(['sh', '-c', PRINT_FILES_SCRIPT], { signal });
  return [...stdout.matchAll(/^(\d+) (\S+) (\/.*)$/gm)]
    .map(([, mode = '', base64 = '', path = '']) => ({
      path,
      base64,
      mode: 0o600 | (Number.parseInt(mode, 8) & 0o100),
    }))
    .filter(({ path }) => !path.split('/').includes('..'));
}

/** Returns undefined unless the commands have left a cluster of kubeadm. */
async function readKubeadmDocuments({ lab, topology, signal }: ReadContext): Promise<string | undefined> {
  for (const { name, address } of hostsWithRole(topology, 'master')) {
    const options = { signal, timeoutMs: 400_000, acceptExitCodes: [0, 1] };
    const { exitCode, stdout, stderr } = await lab
      .host(name)
      .run(['sh', '-c', PRINT_KUBEADM_SCRIPT, 'sh', address], options);
    if (exitCode !== 0)
      throw new UsageError(
        `your commands left a control plane on ${name} that does not answer: ${stderr.trim()}`,
        {
          hint: 'look for a failed kubeadm in their output; a script without set -e goes on after it',
        },
      );
    if (stdout !== '') return stdout;
  }
  return undefined;
}

function requireInterfacesExist(before: Topology, after: Topology): void {
  for (const [index, { name, interface: wanted = 'eth0' }] of after.hosts.entries()) {
    const present = before.hosts[index]?.interface ?? 'eth0';
    if (wanted === present) continue;
    throw new UsageError(
      `your commands put the VIP of ${name} on the interface ${wanted}, but its address is on ${present}`,
      {
        hint: `add interface: ${wanted} to the topology`,
      },
    );
  }
}
