// Fills the stand-in for the internet with a release of Kubernetes: its programs, packages and images, and Docker's package of containerd.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runLocal } from '../../../harness/hosts/local.ts';
import { ensureImagesByName } from '../../../harness/lab/images/ensure-images.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { condaForgeSource } from '../../../harness/lab/images/profiles/packaged.ts';
import { ensurePackages, releaseStoreFolder } from '../../../harness/lab/images/release/index.ts';
import { ensureEngine } from '../../../harness/lab/providers/engine/engine.ts';
import { imageLogFolder } from '../../../harness/run/labs/prepare-images.ts';
import { silentProgress as progress } from '../../../harness/util/progress.ts';
import { proxyEnvVariables } from '../../../harness/util/proxy.ts';
import { Internet } from './internet.ts';

const SCRIPT = join(import.meta.dirname, 'publish-release.sh');
/** The content takes a minute to make, so it is kept between tests. */
const KEPT_FOLDER = join(import.meta.dirname, '../../../node_modules/.cache/holdfast-internet');

export async function startInternetWithKubernetes(folder = KEPT_FOLDER): Promise<Internet> {
  const internet = await Internet.start(folder);
  await publishRelease(internet, DEFAULT_PROFILE.kubernetesVersion);
  return internet;
}

/** @param version one that conda-forge has */
export async function publishRelease(internet: Internet, version: string): Promise<void> {
  const registry = await internet.registry();
  const mark = join(
    internet.folder,
    `${version}-${createHash('sha256').update(readFileSync(SCRIPT)).digest('hex')}`,
  );
  if (existsSync(mark)) return;
  const docker = await ensureEngine({ progress });
  const [image = ''] = await ensureImagesByName(
    { docker, progress, profile: DEFAULT_PROFILE, logDir: imageLogFolder() },
    ['host'],
  );
  const { packages = {} } = condaForgeSource(version) ?? {};
  const stored = await ensurePackages({
    packages,
    folder: releaseStoreFolder(),
    progress,
    signal: new AbortController().signal,
  });
  const mounts = [
    `${internet.folder}:/internet`,
    `${releaseStoreFolder()}:/store:ro`,
    `${SCRIPT}:/publish:ro`,
  ].flatMap((one) => ['-v', one]);
  const files = Object.values(stored).map((name) => `/store/${name}`);
  const argv = [
    'docker',
    'run',
    '--rm',
    '--network',
    // The script installs gpg from this machine's package sources.
    'host',
    ...Object.entries(proxyEnvVariables()).flatMap((variable) => ['--env', variable.join('=')]),
    ...mounts,
    '--entrypoint',
    '/publish',
    image,
    version,
    ...files,
  ];
  const { stdout } = await runLocal(argv, { timeoutMs: 900_000 });
  for (const line of stdout.trim().split('\n')) {
    const [name = '', layer = '', ...entrypoint] = line.trim().split(' ');
    await registry.push(name, {
      layer: join(internet.folder, layer),
      entrypoint: entrypoint.length > 0 ? entrypoint : undefined,
    });
  }
  writeFileSync(mark, '');
}
