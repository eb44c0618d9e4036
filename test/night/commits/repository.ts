// A copy of examples/ansible, as a CI job has it after the checkout.
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { parse, stringify } from 'yaml';
import { ROOT } from '../../support/manual.ts';

export const EXAMPLE = join(ROOT, 'examples/ansible');
export const PATCHES = join(import.meta.dirname, 'patches');

/** @param commit the name of a patch; without it, the example stays unchanged */
export function checkOut(folder: string, commit?: string): void {
  const filter = (path: string): boolean => relative(EXAMPLE, path) !== 'reports';
  cpSync(EXAMPLE, folder, { recursive: true, filter });
  if (commit === undefined) return;
  // Inside another repository, git would skip the files of the patch without an error.
  const env = { ...process.env, GIT_DIR: '/nowhere' };
  execFileSync('git', ['apply', join(PATCHES, `${commit}.patch`)], { cwd: folder, env });
}

export function removeRole(folder: string, role: string): void {
  const path = join(folder, 'site.yml');
  const plays = parse(readFileSync(path, 'utf8')) as readonly { readonly roles: readonly string[] }[];
  writeFileSync(
    path,
    stringify(plays.map((play) => ({ ...play, roles: play.roles.filter((one) => one !== role) }))),
  );
}

/** What `holdfast run` chooses for the example's design. */
export const SHORT_JOB_OF_EXAMPLE = ['hang-apiserver', 'stop-balancer-on-vip-holder', 'power-off-vip-holder'];
