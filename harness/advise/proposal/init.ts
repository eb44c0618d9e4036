// `holdfast init`: proposes the topology for the repository in the current folder.
import { prepareReaderImage, withDockerEngine } from '../../run/labs/prepare-images.ts';
import type { CallerHooks } from '../../run/caller.ts';
import { ImageBuildError } from '../../lab/images/index.ts';
import { EnvironmentError, UsageError } from '../../util/errors.ts';
import { needsReader, proposeLab, proposeSkeleton } from './propose.ts';
import { withReader } from './reader.ts';
import type { Proposal } from './render.ts';
import { readSourceTree } from './source-tree.ts';

/** @param named the inventory or Vagrantfile that the user chose */
export async function proposeForRepository(
  named: string | undefined,
  { phase, signal }: Required<CallerHooks>,
): Promise<Proposal> {
  const tree = readSourceTree('.');
  if (named !== undefined && tree.below(named).length === 0)
    throw new UsageError(`--inventory: found no ${named} in this folder`, {
      hint: 'name an inventory or a Vagrantfile below it',
    });
  if (named === undefined && !needsReader(tree))
    return proposeSkeleton(tree, 'found neither an inventory nor a Vagrantfile');
  return withDockerEngine(async () => {
    const prepared = await prepareReaderImage(phase, signal).catch((thrown: unknown) => {
      if (thrown instanceof EnvironmentError || thrown instanceof ImageBuildError) return thrown;
      throw thrown;
    });
    if (prepared instanceof Error)
      return proposeSkeleton(
        tree,
        `holdfast runs Ansible and Vagrant only in a container of Docker: ${prepared.message.split('\n')[0]}`,
      );
    return withReader({ ...prepared, signal }, tree, (reader) => proposeLab(tree, reader, named));
  });
}
