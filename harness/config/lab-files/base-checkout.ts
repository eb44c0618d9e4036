// Prepares the files from which the lab of a base is built, and refuses revisions that lack a part of their files.
import { cpSync, existsSync, lstatSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';
import type { ProvisionPlan } from '../../domain/topology/provision.ts';
import { UsageError } from '../../util/errors.ts';
import { isVariableName } from './commands.ts';
import { isRepositoryRoot, listTracked } from './git.ts';
import { filesOfProvision, isInside, listNamedPath } from './repository.ts';
import { type Base, checkOutRevision } from './revision.ts';

const LFS_POINTER_PATTERN =
  /^version https:\/\/git-lfs\.github\.com\/spec\/v1\n(ext-.*\n)*oid sha256:\w{64}\n/;
const MAX_LFS_POINTER_BYTES = 1_024;

/** The keys of a topology that name files which the base may lack. */
const namingKeysSchema = z.object({
  image: z.string().optional(),
  provision: z.array(z.object({ with: z.array(z.string()).default([]) }).catch({ with: [] })).default([]),
});

/**
 * The base gets the working tree's topology and Dockerfile if it has none, and the files of its `with` that Git does not track.
 * @returns the path of the base's topology
 * @throws UsageError if Git cannot check out the base, or if the commit changes a submodule that is not checked out
 */
export function checkOutBase(base: Base, checkout: string): string {
  const { plan, file, root } = base;
  checkOutRevision(base, checkout);
  const present = realpathSync(plan.folder);
  const folder = join(checkout, relative(root, present));
  const borrow = (name: string): void => {
    const [from, path] = [resolve(present, name), resolve(folder, name)];
    if (!isInside(checkout, path) || existsSync(path) || !existsSync(from)) return;
    removeDanglingLink(path);
    cpSync(from, path, { dereference: true });
  };
  const hasTopology = existsSync(join(folder, file));
  borrow(file);
  const { image, provision } = readNamingKeys(join(folder, file));
  if (image !== undefined) borrow(image);
  const named = provision.flatMap((command) => command.with).filter((name) => !isVariableName(name));
  const tracked = trackedPaths(root);
  for (const name of named.filter((one) => isInside(checkout, resolve(folder, one)))) {
    if (!existsSync(join(present, name))) continue;
    // The commit must not reach the base, unless the borrowed topology cannot be read without it.
    const isNeeded = !hasTopology && !existsSync(join(folder, name));
    const target = realpathSync(join(present, name));
    removeDanglingLink(resolve(folder, name));
    for (const { path } of listNamedPath(present, name))
      if (isNeeded || !tracked.has(path)) borrow(join(name, relative(target, path)));
  }
  requireChangedSubmodules(present, folder);
  return join(folder, file);
}

/** Reading the topology reports its mistakes later, with their lines. */
function readNamingKeys(path: string): z.infer<typeof namingKeysSchema> {
  try {
    return namingKeysSchema.parse(parse(readFileSync(path, 'utf8'), { merge: true, logLevel: 'error' }));
  } catch {
    return { provision: [] };
  }
}

/** A link out of the repository leads nowhere in the copy. */
function removeDanglingLink(path: string): void {
  if (!existsSync(path)) rmSync(path, { force: true });
}

function trackedPaths(root: string): ReadonlySet<string> {
  return new Set(
    [...listTracked(root)].flatMap(([name, { kind }]) => {
      const path = join(root, name);
      return kind === 'submodule' && isRepositoryRoot(path) ? [...trackedPaths(path)] : path;
    }),
  );
}

/** Such a submodule would be empty in both revisions, so the run would pass without applying the change. */
function requireChangedSubmodules(present: string, former: string, shown = ''): void {
  const before = listTracked(former);
  for (const [name, { kind, id }] of listTracked(present)) {
    const path = join(present, name);
    if (kind !== 'submodule' || !existsSync(path)) continue;
    if (isRepositoryRoot(path)) requireChangedSubmodules(path, join(former, name), join(shown, name));
    else if (existsSync(former) && before.get(name)?.id !== id)
      throw new UsageError(
        `the commit changes the submodule ${join(shown, name)}, which is not checked out`,
        {
          hint: 'run git submodule update --init --recursive; in actions/checkout, set submodules: recursive',
        },
      );
  }
}

/**
 * @param revision how the error names the files' revision
 * @throws UsageError if the lab would get a pointer of Git LFS in place of a file
 */
export function requireLfsContent(plan: ProvisionPlan, revision: string): void {
  const pointer = filesOfProvision(plan).find(({ path }) => {
    const status = lstatSync(path);
    const mayBePointer = status.isFile() && status.size <= MAX_LFS_POINTER_BYTES;
    return mayBePointer && LFS_POINTER_PATTERN.test(readFileSync(path, 'utf8'));
  });
  if (pointer)
    throw new UsageError(`${pointer.name} in ${revision} is a pointer of Git LFS, not the file`, {
      hint: 'run git lfs install and git lfs pull; in actions/checkout, set lfs: true',
    });
}
