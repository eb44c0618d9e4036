// The image of kube-vip for the hosts of a lab, which reach no registry.
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import type Docker from 'dockerode';
import type { KubeVipPlan } from '../../domain/topology/topology.ts';
import { asError, EnvironmentError } from '../../util/errors.ts';
import { packContext } from './context.ts';
import { imageExists, pullImage } from './engine.ts';

const PULL_TIMEOUT_MS = 120_000;

/**
 * An archive for containerd: made from the program, else from the image, which is pulled if the engine does not have it.
 * @param openEngine called only for an image
 */
export async function kubeVipArchive(
  { image, program }: KubeVipPlan,
  openEngine: () => Promise<Docker>,
  signal: AbortSignal,
): Promise<Buffer> {
  if (program !== undefined) return archiveOf(image, await readFile(program));
  const docker = await openEngine();
  if (!(await imageExists(docker, image))) {
    await pullImage(docker, image, { timeoutMs: PULL_TIMEOUT_MS, signal }).catch((thrown: unknown) => {
      signal.throwIfAborted();
      throw new EnvironmentError(`cannot pull ${image}: ${asError(thrown).message}`, {
        hint: 'load the image into the Docker Engine, or set vip: { by: kube-vip, program: <path> } in the topology',
      });
    });
  }
  return buffer(await docker.getImage(image).get());
}

/** As `docker save` writes it. */
async function archiveOf(name: string, program: Buffer): Promise<Buffer> {
  const layer = await packContext([{ path: 'kube-vip', mode: 0o755, content: program }]);
  const digest = createHash('sha256').update(layer).digest('hex');
  const config = {
    architecture: process.arch === 'arm64' ? 'arm64' : 'amd64',
    os: 'linux',
    config: { Entrypoint: ['/kube-vip'] },
    rootfs: { type: 'layers', diff_ids: [`sha256:${digest}`] },
  };
  const manifest = [{ Config: 'config.json', RepoTags: [name], Layers: ['layer.tar'] }];
  const json = (path: string, value: object): { path: string; mode: number; content: Buffer } => ({
    path,
    mode: 0o644,
    content: Buffer.from(JSON.stringify(value)),
  });
  return packContext([
    json('manifest.json', manifest),
    json('config.json', config),
    { path: 'layer.tar', mode: 0o644, content: layer },
  ]);
}
