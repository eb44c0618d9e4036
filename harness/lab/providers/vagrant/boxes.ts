// Chooses the Vagrant box from which a lab's machines boot, finds its download, and checks that the cluster can run on it.
import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { HostRequirements } from '../../../hosts/provider.ts';
import { EnvironmentError, UsageError } from '../../../util/errors.ts';
import { fetchThroughProxy } from '../../../util/proxy.ts';
import { USER_AGENT } from '../../../util/user-agent.ts';
import { BOX_VARIABLE, type HypervisorName } from './settings.ts';

export interface VagrantBox {
  /** The name of the box in Vagrant. */
  readonly box: string;
  /** The URL from which Vagrant downloads the box. If it is undefined, Vagrant uses its registry. */
  readonly boxUrl?: string;
  /** The checksum of the box. Vagrant rejects a download with a different checksum. */
  readonly boxSha256?: string;
}

export interface BoxPublisher {
  /** The URL of the publisher's list of checksums. The boxes are in the same folder as that list. */
  readonly checksums: string;
  /** A pattern for the file name of each hypervisor's box, because the names change with each release. */
  readonly files: Readonly<Record<HypervisorName, RegExp>>;
}

const [CENTOS_7_BOX, ROCKY_9_BOX] = ['centos/7', 'rockylinux/9'];
/** The publishers' own download sites, keyed by the name that each box had in Vagrant's registry. */
export const BOX_PUBLISHERS: Readonly<Record<string, BoxPublisher>> = {
  [CENTOS_7_BOX]: {
    checksums: 'https://cloud.centos.org/centos/7/vagrant/x86_64/images/sha256sum.txt.asc',
    files: { libvirt: /-Vagrant-\d+_\d+\.LibVirt\.box$/, virtualbox: /-Vagrant-\d+_\d+\.VirtualBox\.box$/ },
  },
  [ROCKY_9_BOX]: {
    checksums: 'https://dl.rockylinux.org/pub/rocky/9/images/x86_64/CHECKSUM',
    files: { libvirt: /-Vagrant-Libvirt.*\.box$/, virtualbox: /-Vagrant-Vbox.*\.box$/ },
  },
};

const CHECKSUM_LIST_TIMEOUT_MS = 60_000;
const BOX_URL_EXAMPLE = `${BOX_VARIABLE}=https://…/name.box#sha256=<checksum>`;

export interface BoxRequest {
  /** The name, URL or path of the box. The default is CentOS 7 for v1.4.5, and Rocky Linux 9 otherwise. */
  readonly asked: string | undefined;
  readonly hypervisor: HypervisorName;
  /** The cluster's requirements. They are undefined for v1.4.5. */
  readonly needs: Pick<HostRequirements, 'kubernetesVersion' | 'needsCgroupV1'> | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** @throws UsageError if the cluster cannot run on the box; EnvironmentError if the box's publisher is unreachable */
export async function chooseBox(wanted: BoxRequest, publishers = BOX_PUBLISHERS): Promise<VagrantBox> {
  const { needs, asked = needs ? ROCKY_9_BOX : CENTOS_7_BOX } = wanted;
  const isUrl = /^https?:\/\//.test(asked);
  const isFile = !isUrl && /\.box$/i.test(asked);
  const refusal = incompatibleBoxError(
    isUrl || isFile ? basename(asked.replace(/#.*/, '')) : asked,
    needs,
    isFile,
  );
  if (refusal) throw refusal;
  if (isUrl) return boxFromUrl(asked);
  if (isFile) return boxFromFile(resolve(asked));
  const publisher = publishers[asked];
  return publisher ? boxFromPublisher(asked, publisher, wanted) : { box: asked };
}

/**
 * Returns an error if the name of the box shows that the cluster cannot run on it. Boxes with other names are checked after they have
 * booted.
 */
function incompatibleBoxError(
  name: string,
  needs: BoxRequest['needs'],
  isLocalFile: boolean,
): UsageError | undefined {
  const [, version = '0'] =
    /(?:centos|rocky|alma|rhel)(?:linux|stream|vagrant|[-_/.])*(\d+)/i.exec(name) ?? [];
  const major = Number(version);
  const refuse = (why: string, hint: string): UsageError =>
    new UsageError(
      `Kubernetes ${needs?.kubernetesVersion ?? 'v1.4.5'} cannot run on the box ${name}: ${why}`,
      {
        hint,
      },
    );
  const successor = `use ${BOX_VARIABLE}=${ROCKY_9_BOX}`;
  if (major === 7 && needs) return refuse('its kernel 3.10 is too old', `${successor}, or --profile v1.4.5`);
  if (major >= 9 && !needs) return refuse('it has cgroup v2', `use ${BOX_VARIABLE}=${CENTOS_7_BOX}`);
  if (major >= 9 && needs?.needsCgroupV1) return refuse('it has cgroup v2', 'choose v1.19 or newer');
  if (major < 10 || isLocalFile) return undefined;
  return refuse('it lacks the module br_netfilter', `${successor}, or a box with kernel-modules-extra`);
}

function boxFromFile(path: string): VagrantBox {
  if (!existsSync(path))
    throw new UsageError(`box not found: ${path}`, { hint: 'build one with vagrant/box/build.sh' });
  return { box: boxNameForPath(path), boxUrl: pathToFileURL(path).href };
}

function boxFromUrl(text: string): VagrantBox {
  const [, url, sha256] = /^([^#]+)#sha256=([\da-f]{64})$/i.exec(text) ?? [];
  if (url !== undefined && sha256 !== undefined) return boxWithChecksum(url, sha256);
  // A URL that does not end in .box is Vagrant's metadata for a box, which already contains the checksums.
  if (!/\.box([?#]|$)/.test(text)) return { box: text };
  throw new UsageError(`${BOX_VARIABLE}="${text}" is invalid: expected the box's checksum after its URL`, {
    hint: `write ${BOX_URL_EXAMPLE}`,
  });
}

async function boxFromPublisher(
  name: string,
  publisher: BoxPublisher,
  { hypervisor, signal }: BoxRequest,
): Promise<VagrantBox> {
  const { checksums, files } = publisher;
  try {
    const limit = AbortSignal.any([
      AbortSignal.timeout(CHECKSUM_LIST_TIMEOUT_MS),
      ...(signal ? [signal] : []),
    ]);
    const answer = await fetchThroughProxy(checksums, {
      headers: { 'user-agent': USER_AGENT },
      signal: limit,
    });
    if (!answer.ok) throw new Error(`HTTP ${answer.status}`);
    const newest = parseChecksumList(await answer.text())
      .filter(({ file }) => files[hypervisor].test(file))
      .toSorted((one, other) => other.file.localeCompare(one.file, 'en', { numeric: true }))[0];
    if (!newest) throw new Error(`it lists no box for ${hypervisor}`);
    return boxWithChecksum(new URL(newest.file, checksums).href, newest.sha256);
  } catch (thrown) {
    signal?.throwIfAborted();
    throw new EnvironmentError(`cannot get the box ${name} by ${checksums}`, {
      cause: thrown,
      hint: `set ${BOX_VARIABLE} to a file, to a name in "vagrant box list", or write ${BOX_URL_EXAMPLE}`,
    });
  }
}

/** Parses the output of sha256sum, with or without --tag. */
function parseChecksumList(text: string): readonly { readonly file: string; readonly sha256: string }[] {
  return text.split('\n').flatMap((line) => {
    const [, sha256] = /\b([\da-f]{64})\b/i.exec(line) ?? [];
    const [file] = /[\w.-]+\.box(?=\)|\s*$)/.exec(line) ?? [];
    return sha256 !== undefined && file !== undefined ? { file, sha256 } : [];
  });
}

/** The name of the box includes its checksum, because Vagrant downloads each name only once. */
function boxWithChecksum(url: string, checksum: string): VagrantBox {
  const boxSha256 = checksum.toLowerCase();
  return {
    box: `${boxNameForPath(url.replace(/\?.*/, ''))}-${boxSha256.slice(0, 12)}`,
    boxUrl: url,
    boxSha256,
  };
}

function boxNameForPath(path: string): string {
  return `holdfast/${basename(path, '.box').replaceAll(/[^\w.-]/g, '-')}`;
}
