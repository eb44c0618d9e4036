// Provides the kube-vip image as an archive, because the hosts of a lab cannot reach a registry.
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import type Docker from 'dockerode';
import type { KubeVipPlan } from '../../domain/topology/topology.ts';
import { asError, EnvironmentError } from '../../util/errors.ts';
import { packBuildContext } from './context.ts';
import { imageExists, pullImage } from './engine.ts';
import { programArchitecture } from '../providers/engine/architecture.ts';

const PULL_TIMEOUT_MS = 120_000;

/**
 * Returns an image archive for containerd. If the topology names a kube-vip program, the image is built from that program. Otherwise the
 * image comes from the Docker Engine, which pulls it if necessary.
 * @param openEngine is not called if the topology names a program
 */
export async function kubeVipArchive(
  { image, program }: KubeVipPlan,
  openEngine: () => Promise<Docker>,
  signal: AbortSignal,
): Promise<Buffer> {
  if (program !== undefined) return imageArchiveFromProgram(image, await readFile(program));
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

/** Wraps the program in a single-layer image, in the archive format of `docker save`. */
async function imageArchiveFromProgram(name: string, program: Buffer): Promise<Buffer> {
  const layer = await packBuildContext([{ path: 'kube-vip', mode: 0o755, content: program }]);
  const digest = createHash('sha256').update(layer).digest('hex');
  const config = {
    architecture: programArchitecture(program) ?? 'amd64',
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
  return packBuildContext([
    json('manifest.json', manifest),
    json('config.json', config),
    { path: 'layer.tar', mode: 0o644, content: layer },
  ]);
}
