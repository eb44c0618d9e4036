// Loads the images of holdfast's own pods into the containerd that the user's commands have installed.
import type { HostPlan } from '../../domain/description.ts';
import type { Host } from '../../hosts/host.ts';
import { SHARED_FOLDER } from '../../hosts/provider.ts';
import { filterAsync } from '../../util/filter-async.ts';
import { IMPORT_IMAGE_COMMAND, type LabStepContext, runOnEachHost } from '../build/context.ts';

/** Returns one archive of images, by their names in pod specs. */
export type ImageArchives = (names: readonly string[]) => Promise<Buffer>;

/** The archives stay here for the hosts that a drill replaces. Each has the name of its last image, without the repository. */
const IMAGES_FOLDER = `${SHARED_FOLDER}/images`;
const LIST_COMMAND = 'ctr --namespace k8s.io images ls -q';
const IMPORT_MISSING_SCRIPT = `present=$(${LIST_COMMAND} 2> /dev/null) || exit 0
[ $# != 0 ] || set -- ${IMAGES_FOLDER}/*
for archive; do
  [ ! -e "$archive" ] || echo "$present" | grep -qxF "docker.io/holdfast/\${archive##*/}" || ${IMPORT_IMAGE_COMMAND} - < "$archive"
done`;

const pathOf = (names: readonly string[]): string => `${IMAGES_FOLDER}/${names.join().replace(/.*\//, '')}`;

/** Puts the archive of these images into the shared folder, unless it is there. */
export async function stageImages(
  host: Host,
  names: readonly string[],
  archives: ImageArchives,
): Promise<void> {
  const { exitCode } = await host.run(['test', '-e', pathOf(names)], { acceptExitCodes: [0, 1] });
  if (exitCode !== 0) await host.upload(pathOf(names), await archives(names));
}

/** @param nodes those on which the pods may run */
export async function loadImages(
  context: LabStepContext,
  nodes: readonly HostPlan[],
  names: readonly string[],
  archives: ImageArchives,
): Promise<void> {
  const { lab, signal } = context;
  const [first] = await filterAsync(nodes, async ({ name: host }) => {
    const { stdout } = await lab.host(host).run(['sh', '-c', LIST_COMMAND], { signal });
    return names.some((name) => !stdout.split('\n').includes(`docker.io/${name}`));
  });
  if (!first) return;
  await stageImages(lab.host(first.name), names, archives);
  await runOnEachHost(context, nodes, (host) => importMissingImages(host, signal, names));
}

/**
 * Does nothing on a host without containerd.
 * @param names by default, all staged images
 */
export async function importMissingImages(
  host: Host,
  signal: AbortSignal,
  names?: readonly string[],
): Promise<void> {
  await host.run(['sh', '-ec', IMPORT_MISSING_SCRIPT, 'sh', ...(names ? [pathOf(names)] : [])], {
    signal,
    timeoutMs: 600_000,
  });
}
