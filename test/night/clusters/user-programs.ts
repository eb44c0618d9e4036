// The programs that the commands of a user need on this machine.
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { testImages } from '../../lab/hosts/test-images.ts';
import { programPath } from '../programs.ts';

export const docker = (...words: readonly string[]): string =>
  execFileSync('docker', words, { encoding: 'utf8' }).trim();

/** Returns the ID of one of holdfast's images, from which a test can build without a registry. */
export function ownImage(name: string): string {
  return docker('image', 'ls', '--quiet', `holdfast/${name}`).split('\n')[0] ?? '';
}

/** Adds the lab's kubectl to the PATH, and Helm if the environment names it. */
export async function provideUserPrograms(folder: string): Promise<void> {
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  const container = docker('create', (await testImages()).host);
  docker('cp', `${container}:/usr/bin/kubectl`, bin);
  docker('rm', '--volumes', container);
  const helm = programPath('helm');
  if (helm) symlinkSync(helm, join(bin, 'helm'));
  process.env['PATH'] = [bin, process.env['PATH']].join(delimiter);
}
