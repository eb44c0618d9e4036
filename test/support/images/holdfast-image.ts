// The container image of holdfast, on Debian with this machine's Node, because the registry of the default base may be out of reach.
import { execFile } from 'node:child_process';
import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { imageSpecs } from '../../../harness/lab/images/catalogue.ts';
import { planImages, plannedImage } from '../../../harness/lab/images/plan.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';

export const IMAGE = 'holdfast-test:image';
const BASE = 'holdfast-test:base';

export async function run(file: string, ...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(file, args, { maxBuffer: 2 ** 26 })).stdout;
}

export async function buildImage(): Promise<void> {
  const debian = plannedImage(await planImages(imageSpecs(DEFAULT_PROFILE)), 'base').tag;
  const context = await mkdtemp(join(tmpdir(), 'holdfast-base-'));
  await copyFile(process.execPath, join(context, 'node'));
  await writeFile(join(context, 'Dockerfile'), `FROM ${debian}\nCOPY node /usr/local/bin/\n`);
  await run('docker', 'build', '--tag', BASE, context);
  await rm(context, { recursive: true });
  await run('image/build.sh', IMAGE, '--build-arg', `BASE=${BASE}`);
}

export async function removeImage(): Promise<void> {
  await run('docker', 'rmi', IMAGE, BASE);
}
