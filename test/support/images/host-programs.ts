// Takes programs and container images out of the host image.
import { runLocal } from '../../../harness/hosts/local.ts';

const LAYERS = '/opt/holdfast/containerd/snapshots/*';

/** @param program a program of the hosts, or of one of Kubernetes' container images */
export async function copyProgram(hostImage: string, program: string, target: string): Promise<void> {
  await saveOutput(hostImage, `cat /usr/bin/${program} || cat ${LAYERS}/usr/local/bin/${program}`, target);
  await runLocal(['chmod', '755', target]);
}

/** Writes an archive with the container image of a program. */
export function saveImageOf(
  hostImage: string,
  program: string,
  reference: string,
  target: string,
): Promise<void> {
  const script = `path=$(ls ${LAYERS}/usr/local/bin/${program})
bake-container-images archive "\${path%/usr/local/bin/*}" ${reference}`;
  return saveOutput(hostImage, script, target);
}

async function saveOutput(image: string, script: string, target: string): Promise<void> {
  const command = 'docker run --rm --network none --log-driver none --entrypoint sh "$1" -ec "$2" > "$3"';
  await runLocal(['sh', '-c', command, 'sh', image, script, target], { timeoutMs: 120_000 });
}
