// Prepares the hosts and the control machine for the user's commands, and takes back afterwards what only the commands needed.
import { createReadStream, lstatSync, readlinkSync } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack } from 'tar-stream';
import type { RepositoryFile } from '../../config/lab-files/repository.ts';
import type { Host } from '../../hosts/host.ts';
import { SHARED_FOLDER, type Testbed } from '../../hosts/provider.ts';
import { asError } from '../../util/errors.ts';
import { type LabStepContext, runOnEachHost } from '../build/context.ts';
import { addressesByName, type Gateway } from '../gateway/start.ts';

export const REPOSITORY_FOLDER = `${SHARED_FOLDER}/repository`;
const HOME_FOLDER = `${SHARED_FOLDER}/home`;
const APT_LISTS_FOLDER = `${SHARED_FOLDER}/apt-lists`;
/** The entry script of a host looks for this file. */
const PROVISIONING_MARKER = '/etc/holdfast/is-provisioning';
/** This file leads to the system's certificate authorities, for programs that bring their own. */
export const AUTHORITIES_PATH = '/etc/holdfast/authorities.crt';
export const AUTHORITY_VARIABLES = ['REQUESTS_CA_BUNDLE', 'NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE'].map(
  (name) => `${name}=${AUTHORITIES_PATH}`,
);

/** $1 is the address of the gateway, and $2 the certificate of its authority. A host that has both keeps what the commands made of them. */
const USE_GATEWAY_SCRIPT = `if [ -d /etc/pki/ca-trust ]; then
  anchor=/etc/pki/ca-trust/source/anchors/holdfast-gateway.crt bundle=/etc/pki/tls/certs/ca-bundle.crt
else
  anchor=/usr/local/share/ca-certificates/holdfast-gateway.crt bundle=/etc/ssl/certs/ca-certificates.crt
fi
if ! printf %s "$2" | cmp -s - $anchor; then
  printf %s "$2" > $anchor
  if [ -d /etc/pki/ca-trust ]; then update-ca-trust; else
    # update-ca-certificates would take a second on each host.
    cat $anchor >> $bundle
    ln -sf $anchor "/etc/ssl/certs/$(openssl x509 -noout -hash -in $anchor).0"
  fi
  ln -sf $bundle ${AUTHORITIES_PATH}
  printf '%s\\n' ${AUTHORITY_VARIABLES.join(' ')} >> /etc/environment
  mkdir -p /etc/xdg/pip /usr/lib/systemd/resolved.conf.d
  printf '[global]\\ncert = ${AUTHORITIES_PATH}\\n' > /etc/xdg/pip/pip.conf
  printf '[Resolve]\\nDNS=%s\\n' "$1" > /usr/lib/systemd/resolved.conf.d/holdfast.conf
  echo "nameserver $1" > /etc/resolv.conf
  # systemd-resolved has read Docker's name server at boot, and would offer that to kubelet. On a server, programs ask its stub.
  if systemctl is-active --quiet systemd-resolved 2> /dev/null; then
    systemctl restart systemd-resolved
    ln -sf ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
  fi
fi
sed -i 's/^hosts: files$/hosts: files dns/' /etc/nsswitch.conf
! grep -q '^nameserver 127.0.0.11$' /etc/resolv.conf || echo "nameserver $1" > /etc/resolv.conf`;

/** Ansible's module modprobe reads both lists of modules, and a kernel without modules has neither. */
const LIST_MODULES_SCRIPT = `[ -d /lib/modules ] || { mkdir -p "/lib/modules/$(uname -r)" && touch "/lib/modules/$(uname -r)/modules.builtin"; }
[ -e /proc/modules ] || [ ! -e /opt/holdfast/proc-modules.pth ] ||
  for folder in /usr/lib/python3/dist-packages /usr/lib/python3.*/site-packages; do
    [ ! -d "$folder" ] || cp /opt/holdfast/proc-modules.pth "$folder"
  done`;

/**
 * A new server has a current index, and the mirrors drop the packages of an old one. The first new host of each system gets the index for
 * all. Without a mirror, the old index stays.
 */
const REFRESH_INDEX_SCRIPT = `if $is_new && [ -d ${SHARED_FOLDER} ] && [ -n "$(find /var/lib/apt/lists -maxdepth 0 -mmin +1440 2> /dev/null)" ]; then (
  . /etc/os-release
  shared=${APT_LISTS_FOLDER}-$ID-$VERSION_ID
  flock 9
  if mkdir "$shared" 2> /dev/null && apt-get -qq update -o Acquire::Retries=0 --error-on=any; then cp -a /var/lib/apt/lists/. "$shared"; fi
  cp -au "$shared/." /var/lib/apt/lists
) 9> ${APT_LISTS_FOLDER}.lock; fi`;

const OPEN_SCRIPT = `mkdir -p /etc/holdfast && touch ${PROVISIONING_MARKER}
is_new=$([ -e ${AUTHORITIES_PATH} ] && echo false || echo true)
${USE_GATEWAY_SCRIPT}
${LIST_MODULES_SCRIPT}
[ ! -d ${HOME_FOLDER} ] || cp -R --preserve=mode ${HOME_FOLDER}/. /root/
${REFRESH_INDEX_SCRIPT}
# Vagrant gives each machine this address before its own, and scripts skip it.
if [ -e ${REPOSITORY_FOLDER}/Vagrantfile ] && [ -e /sys/class/net/vagrant ] && ! ip -4 address show dev eth0 | grep -q inet; then
  ip address replace 10.0.2.15/32 dev vagrant && ip link set dev vagrant up
fi`;
const CLOSE_SCRIPT = `mv ${PROVISIONING_MARKER} /etc/holdfast/is-provisioned
ip link delete vagrant 2> /dev/null
umount /proc/sys/kernel/random/boot_id 2> /dev/null || true`;
/** Standard input has lines for /etc/hosts. */
const ADD_NAMES_SCRIPT = `while read -r address name; do getent -s files ahostsv4 "$name" > /dev/null || echo "$address $name" >> /etc/hosts; done`;

/** The copy belongs to the user vagrant, as in Vagrant. Ansible would ignore the ansible.cfg of a folder to which everyone may write. */
export async function copyFiles(
  control: Host,
  files: readonly RepositoryFile[],
  signal: AbortSignal,
): Promise<void> {
  const script = `mkdir -p ${REPOSITORY_FOLDER} && tar -x -C ${SHARED_FOLDER} && chown -hR vagrant: ${REPOSITORY_FOLDER}`;
  await control.run(['sh', '-c', script], { stdin: packFiles(files), signal, timeoutMs: 600_000 });
}

/** Returns the path of a file's copy, relative to the shared folder. */
function pathInLab({ name }: RepositoryFile): string {
  return name.startsWith('~/') ? `home/${name.slice(2)}` : `repository/${name}`;
}

/** For a/b/c, these are a and a/b. */
function foldersAbove(path: string): readonly string[] {
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));
}

/**
 * Removes the files and folders that a checkout of the present revision lacks from the lab's copy. What the commands have written into
 * other folders, such as credentials, stays.
 */
export async function removeDeletedFiles(
  host: Pick<Host, 'run'>,
  { before, now }: Readonly<Record<'before' | 'now', readonly RepositoryFile[]>>,
  signal: AbortSignal,
): Promise<void> {
  const files = new Set(now.map(pathInLab));
  const folders = new Set(['repository', ...[...files].flatMap(foldersAbove)]);
  const deleted = before
    .map(pathInLab)
    .filter((path) => !files.has(path))
    .map((path) => foldersAbove(path).find((folder) => !folders.has(folder)) ?? path);
  const stdin = [...new Set(deleted)].map((path) => `${path}\0`).join('');
  await host.run(['sh', '-c', `cd ${SHARED_FOLDER} && xargs -0 rm -rf --`], { stdin, signal });
}

function packFiles(files: readonly RepositoryFile[]): Readable {
  const archive = pack();
  const fill = async (): Promise<void> => {
    for (const file of files) {
      const { path } = file;
      const status = lstatSync(path);
      const header = { name: pathInLab(file), mode: status.mode & 0o755, uid: 0, gid: 0 };
      if (status.isSymbolicLink())
        archive.entry({ ...header, type: 'symlink', linkname: readlinkSync(path) });
      else await pipeline(createReadStream(path), archive.entry({ ...header, size: status.size }));
    }
    archive.finalize();
  };
  fill().catch((thrown: unknown) => archive.destroy(asError(thrown)));
  return Readable.from(archive as AsyncIterable<Buffer>, { objectMode: false });
}

/** Leads the names and downloads of a host, or of the control machine, to the gateway. Idempotent. */
export async function openHost(
  host: Host,
  { address, authority }: Gateway,
  signal: AbortSignal,
): Promise<void> {
  await host.run(['sh', '-euc', OPEN_SCRIPT, 'sh', address, authority], { signal, timeoutMs: 300_000 });
}

export async function closeHostsToCommands(context: LabStepContext): Promise<void> {
  const { lab, topology, signal } = context;
  await Promise.all([
    addNamesToObserver(lab, signal),
    runOnEachHost(context, topology.hosts, (host) => host.run(['sh', '-c', CLOSE_SCRIPT], { signal })),
  ]);
}

/** The observer does not ask the gateway for names, so that no measurement depends on it. */
export async function addNamesToObserver(
  { observer, descriptor }: Testbed,
  signal: AbortSignal,
): Promise<void> {
  const lines = Object.entries(addressesByName(descriptor.topology)).map(
    ([name, address]) => `${address} ${name}\n`,
  );
  await observer.run(['sh', '-c', ADD_NAMES_SCRIPT], { stdin: lines.join(''), signal });
}
