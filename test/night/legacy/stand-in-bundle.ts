// Builds the stand-in bundle (test/fixtures/legacy) in a container, because this machine may not have rpmbuild.
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runLocal } from '../../../harness/hosts/local.ts';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { digestOfFolders } from '../../../harness/lab/build/make-cluster.ts';
import { releaseStoreFolder } from '../../../harness/lab/images/index.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { ensurePackages } from '../../../harness/lab/images/release/index.ts';
import { prepareImages } from '../../../harness/run/labs/prepare-images.ts';
import type { PhaseRunner } from '../../../harness/util/progress.ts';

const FIXTURES = fileURLToPath(new URL('../../fixtures', import.meta.url));
const KUBERNETES = 'kubernetes-1.9.8-0.tar.bz2';
const DIGEST = 'ed3f786049ef5a20fdbb4d544a76a591f3246c92c7a8b474f7823029b739f0ee';

/** Builds it only after changes, because that takes a quarter of a minute, and saved disks belong to one bundle. @returns its folder */
export async function standInBundle(phase: PhaseRunner): Promise<string> {
  const { signal } = new AbortController();
  const { host: image } = await prepareImages(DEFAULT_PROFILE, phase, signal, { host: 'rpm-host' });
  const version = createHash('sha256').update(
    `${image} ${await digestOfFolders('test/fixtures/legacy', 'test/fixtures/seed')}`,
  );
  const parent = join(stateDirectory(), 'stand-in-bundle');
  const folder = join(parent, version.digest('hex').slice(0, 16));
  if (existsSync(folder)) return folder;
  await rm(parent, { recursive: true, force: true });
  const unfinished = `${folder}.${process.pid}`;
  await buildStandInBundle(unfinished, phase);
  await rename(unfinished, folder);
  return folder;
}

export async function buildStandInBundle(folder: string, phase: PhaseRunner): Promise<void> {
  const { signal } = new AbortController();
  const { host: image } = await prepareImages(DEFAULT_PROFILE, phase, signal, { host: 'rpm-host' });
  const store = releaseStoreFolder();
  const packages = { [KUBERNETES]: DIGEST };
  const names = await phase('packages', (progress) =>
    ensurePackages({ packages, folder: store, progress, signal }),
  );
  await mkdir(folder, { recursive: true });
  const volumes = [
    `${FIXTURES}:/fixtures:ro`,
    `${join(store, names[KUBERNETES] ?? '')}:/${KUBERNETES}:ro`,
    `${resolve(folder)}:/bundle`,
  ];
  await phase('bundle', () =>
    runLocal(
      [
        ...['docker', 'run', '--rm', '--network=none', ...volumes.map((volume) => `--volume=${volume}`)],
        ...['--entrypoint=/fixtures/legacy/build-bundle.sh', image, `/${KUBERNETES}`, '/bundle'],
      ],
      { timeoutMs: 300_000 },
    ),
  );
}
