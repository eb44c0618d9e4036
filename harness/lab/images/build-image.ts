// Builds an image from a Dockerfile.
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pathToFileURL } from 'node:url';
import { bundleProgram } from '../../util/processes/bundle.ts';
import { proxyEnvVariables } from '../../util/proxy.ts';
import { imageLabels } from '../providers/containers/labels.ts';
import type { BuildRecipe } from './recipes.ts';
import { type BuildContextFile, buildContextFolder, packBuildContext } from './context.ts';
import { readEngineResponse, type ImageTaskOptions } from './engine.ts';

export interface BuildImageOptions extends ImageTaskOptions {
  readonly recipe: BuildRecipe;
  /** Maps each build argument to the reference of a parent image. */
  readonly parents: Readonly<Record<string, string>>;
}

export async function buildImage(options: BuildImageOptions): Promise<void> {
  const { docker, image, recipe, log, signal } = options;
  const context = await packBuildContext(await withBundledProgram(recipe, image.files));
  const answer = await docker.buildImage(Readable.from([context]), {
    t: image.tag,
    labels: imageLabels(image.spec.name),
    // The Docker Engine does not store proxy variables in the image or its history.
    buildargs: { ...proxyEnvVariables(), ...options.parents, ...recipe.args },
    // apt needs the host's network, because the default bridge has no internet access on some machines.
    networkmode: 'host',
    ...(recipe.cpuShares !== undefined && { cpushares: recipe.cpuShares }),
    rm: true,
    forcerm: true,
    abortSignal: signal,
  });
  await readEngineResponse(answer, (text) => log.write(text));
}

async function withBundledProgram(
  { bundle, context }: BuildRecipe,
  files: readonly BuildContextFile[],
): Promise<readonly BuildContextFile[]> {
  if (!bundle) return files;
  const program = await bundleProgram(pathToFileURL(join(buildContextFolder(context), bundle.entry)));
  return [...files, { path: bundle.output, mode: 0o644, content: Buffer.from(program) }];
}
