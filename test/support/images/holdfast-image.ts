// The container image of holdfast, on Debian with this machine's Node, because the registry of the default base may be out of reach.
import { execFile } from 'node:child_process';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { imageSpecs } from '../../../harness/lab/images/catalogue.ts';
import { planImages, plannedImage } from '../../../harness/lab/images/plan.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { NODE_FILES } from '../node-files.ts';

export const IMAGE = 'holdfast-test:image';
const BASE = 'holdfast-test:base';

export async function run(file: string, ...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(file, args, { maxBuffer: 2 ** 26 })).stdout;
}

export async function buildImage(): Promise<void> {
  const debian = plannedImage(await planImages(imageSpecs(DEFAULT_PROFILE)), 'base').tag;
  const context = await mkdtemp(join(tmpdir(), 'holdfast-base-'));
  for (const [from, to] of NODE_FILES) await cp(from, join(context, 'root', to));
  await writeFile(join(context, 'Dockerfile'), `FROM ${debian}\nCOPY root /\n`);
  await run('docker', 'build', '--tag', BASE, context);
  await rm(context, { recursive: true });
  await run('image/build.sh', IMAGE, '--build-arg', `BASE=${BASE}`);
}

export async function removeImage(): Promise<void> {
  await run('docker', 'rmi', IMAGE, BASE);
}
