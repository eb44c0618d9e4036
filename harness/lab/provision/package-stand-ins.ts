// Stand-ins for the apt repositories of Kubernetes and Docker. The hosts already have these programs, so the packages are empty, and exist
// in every version that an installer may ask for.
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';

export interface StandInPackage {
  readonly name: string;
  readonly version: string;
  /** Further lines of the control file. */
  readonly fields?: string;
}

const MAX_PATCH = 20;
const COMPONENTS = ['main', 'stable', 'edge', 'test'];

const range = (from: number, to: number): readonly number[] =>
  Array.from({ length: to - from + 1 }, (_, index) => from + index);

function inVersions(names: readonly string[], versions: readonly string[], fields = ''): StandInPackage[] {
  return names.flatMap((name) => versions.map((version) => ({ name, version, fields })));
}

function kubernetesPackages(repository: string): readonly StandInPackage[] {
  // Today's repositories have one minor release each. The former one had all releases, with another suffix.
  const minor = /v1\.(\d+)/.exec(repository)?.[1];
  const [minors, suffixes] =
    minor === undefined ? [range(20, 38), ['00']] : [[Number(minor)], ['1.1', '2.1']];
  const versions = minors.flatMap((one) =>
    range(0, MAX_PATCH).flatMap((patch) => suffixes.map((suffix) => `1.${one}.${patch}-${suffix}`)),
  );
  return [
    ...inVersions(['kubeadm', 'kubelet', 'kubectl'], versions),
    ...inVersions(['cri-tools', 'kubernetes-cni'], ['1.0.0']),
  ];
}

function dockerPackages(): readonly StandInPackage[] {
  const containerd = ['1.6', '1.7'].flatMap((minor) => range(0, 36).map((patch) => `${minor}.${patch}-1`));
  return [
    ...inVersions(['containerd.io'], containerd, 'Provides: containerd, runc\n'),
    // Installers start Docker and edit its settings, so this package brings Debian's.
    ...inVersions(['docker-ce'], ['5:99'], 'Depends: docker.io\n'),
    ...inVersions(
      ['docker-ce-cli', 'docker-buildx-plugin', 'docker-compose-plugin', 'docker-ce-rootless-extras'],
      ['5:99'],
    ),
  ];
}

/** Returns the packages of the repository at this address, which may also be a mirror of it, or undefined if it is another repository. */
export function standInPackagesOf(address: string): readonly StandInPackage[] | undefined {
  if (/pkgs\.k8s\.io|kubernetes(?![^/]*\.)|apt\.kubernetes\.io|packages\.cloud\.google\.com/.test(address))
    return kubernetesPackages(address);
  return /download\.docker\.com|docker-ce/.test(address) ? dockerPackages() : undefined;
}

export function packageFileName({ name, version }: StandInPackage): string {
  return `${name}_${version.replace(/^\d+:/, '')}_all.deb`;
}

function controlText({ name, version, fields = '' }: StandInPackage): string {
  return `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: holdfast\n${fields}Description: stand-in\n`;
}

/** The bytes are always the same, because the index has their digest. See deb(5) for the format. */
export async function packageFile(one: StandInPackage): Promise<Buffer> {
  const [control, data] = [pack(), pack()];
  control.entry({ name: './control', mtime: new Date(0) }, controlText(one));
  data.entry({ name: './', type: 'directory', mtime: new Date(0) });
  const members = { 'debian-binary': Buffer.from('2.0\n') } as Record<string, Buffer>;
  for (const [name, archive] of Object.entries({ 'control.tar': control, 'data.tar': data })) {
    archive.finalize();
    members[name] = await buffer(archive as AsyncIterable<Buffer>);
  }
  const parts = Object.entries(members).flatMap(([name, content]) => [
    Buffer.from(
      `${name.padEnd(16)}${'0'.padEnd(12)}0     0     100644  ${String(content.length).padEnd(10)}\`\n`,
    ),
    content,
  ]);
  return Buffer.concat([Buffer.from('!<arch>\n'), ...parts]);
}

const sha256 = (content: string | Buffer): string => createHash('sha256').update(content).digest('hex');

/** Returns the text of the index Packages. */
export async function packageIndex(packages: readonly StandInPackage[]): Promise<string> {
  const entries = packages.map(async (one) => {
    const file = await packageFile(one);
    return `${controlText(one)}Filename: ${packageFileName(one)}\nSize: ${file.length}\nSHA256: ${sha256(file)}\n`;
  });
  return (await Promise.all(entries)).join('\n');
}

/** Returns the unsigned file Release, which has the same index for a flat repository and for each usual component. */
export function releaseText(index: string, suite: string | undefined): string {
  const paths = COMPONENTS.flatMap((one) => ['amd64', 'arm64'].map((cpu) => `${one}/binary-${cpu}/Packages`));
  return [
    ...(suite === undefined ? [] : [`Suite: ${suite}`, `Components: ${COMPONENTS.join(' ')}`]),
    'Date: Sat, 01 Jan 2000 00:00:00 UTC',
    'Architectures: amd64 arm64',
    'SHA256:',
    ...['Packages', ...paths].map((path) => ` ${sha256(index)} ${Buffer.byteLength(index)} ${path}`),
    '',
  ].join('\n');
}
