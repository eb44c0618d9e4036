// Loads the images of holdfast's own pods into the containerd that the user's commands have installed.
import { kubernetesNodeHosts } from '../../domain/description.ts';
import type { Host } from '../../hosts/host.ts';
import { SHARED_FOLDER } from '../../hosts/provider.ts';
import { IMPORT_IMAGE_COMMAND, type LabStepContext, runOnEachHost } from '../build/context.ts';

/** Returns the archive of an image, by its name in pod specs. */
export type ImageArchives = (name: string) => Promise<Buffer>;

/** The archives stay here for the hosts that a drill replaces. Each has the name of its image, without the repository. */
const IMAGES_FOLDER = `${SHARED_FOLDER}/images`;
const LIST_COMMAND = 'ctr --namespace k8s.io images ls -q';
const IMPORT_MISSING_SCRIPT = `present=$(${LIST_COMMAND} 2> /dev/null) || exit 0
for archive in ${IMAGES_FOLDER}/*; do
  [ ! -e "$archive" ] || echo "$present" | grep -qxF "docker.io/holdfast/\${archive##*/}" || ${IMPORT_IMAGE_COMMAND} - < "$archive"
done`;

export async function loadImages(
  context: LabStepContext,
  names: readonly string[],
  archives: ImageArchives,
): Promise<void> {
  const { lab, topology, signal } = context;
  const nodes = kubernetesNodeHosts(topology);
  const lists = await Promise.all(
    nodes.map(({ name }) => lab.host(name).run(['sh', '-c', LIST_COMMAND], { signal })),
  );
  const missing = names.filter((name) =>
    lists.some(({ stdout }) => !stdout.split('\n').includes(`docker.io/${name}`)),
  );
  if (missing.length === 0) return;
  await Promise.all(
    missing.map(async (name) =>
      lab.hosts[0]?.upload(`${IMAGES_FOLDER}/${name.replace(/.*\//, '')}`, await archives(name)),
    ),
  );
  await runOnEachHost(context, nodes, (host) => importMissingImages(host, signal));
}

/** Does nothing on a host without containerd. */
export async function importMissingImages(host: Host, signal: AbortSignal): Promise<void> {
  await host.run(['sh', '-ec', IMPORT_MISSING_SCRIPT], { signal, timeoutMs: 600_000 });
}
