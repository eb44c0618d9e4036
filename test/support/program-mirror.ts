// Adds a release of containerd or etcd to a mirror, with the names and checksum files that their makers publish.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { runLocal } from '../../harness/hosts/local.ts';

/** @param programs a folder with the files of the archive */
export async function addProgramRelease(
  mirror: string,
  program: 'containerd' | 'etcd',
  version: string,
  programs: string,
): Promise<void> {
  const folder = join(mirror, program, `v${version}`);
  mkdirSync(folder, { recursive: true });
  const name =
    program === 'etcd' ? `etcd-v${version}-linux-amd64` : `containerd-static-${version}-linux-amd64`;
  const [inner, sums] = program === 'etcd' ? [name, 'SHA256SUMS'] : ['bin', `${name}.tar.gz.sha256sum`];
  // etcd's file also lists the archives of other systems.
  const others = program === 'etcd' ? `${'0'.repeat(64)}  etcd-v${version}-darwin-amd64.zip\\n` : '';
  const script = `cd "$1" && tar -C "$2" --transform 's|^\\.|${inner}|' -c . | gzip -1 > ${name}.tar.gz
{ printf '${others}'; sha256sum ${name}.tar.gz; } > ${sums}`;
  await runLocal(['sh', '-ec', script, 'sh', folder, programs], { timeoutMs: 120_000 });
}
