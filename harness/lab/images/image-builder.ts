// Pulls the images of a plan, or builds them in parallel, each after its parents. The first failure stops all builds.
import { setMaxListeners } from 'node:events';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { asError } from '../../util/errors.ts';
import type { ProgressListener } from '../../util/progress.ts';
import type { ImageRegistry } from '../../util/version.ts';
import type { Architecture } from '../providers/engine/architecture.ts';
import { bakeImage } from './bake-image.ts';
import { buildImage } from './build-image.ts';
import { BuildLog, ImageBuildError } from './build-log.ts';
import { parentImageNames, type ProgramSource } from './recipes.ts';
import { ensureDebianImage } from './debian.ts';
import { imageExists } from './engine.ts';
import { createImageFromFiles } from './import-image.ts';
import { type ImagePlan, plannedImage, type PlannedImage } from './plan.ts';
import { RegistryImagePuller } from './registry.ts';
import { ensurePackages } from './release/index.ts';
import { ensureProgramArchive } from './release/program-archives.ts';

export interface ImageBuilderOptions {
  readonly docker: Docker;
  readonly plan: ImagePlan;
  readonly logDir: string;
  readonly progress: ProgressListener;
  /** The folder of the release store, which holds the downloaded files. */
  readonly storeFolder: string;
  readonly architecture: Architecture;
  /** The value of --mirror. */
  readonly mirror?: string | undefined;
  /** The registry from which images are pulled. Without a registry, all images are built. */
  readonly registry?: ImageRegistry | undefined;
  readonly signal?: AbortSignal;
}

export class ImageBuilder {
  readonly #options: ImageBuilderOptions;
  readonly #puller: RegistryImagePuller;
  readonly #references = new Map<string, Promise<string>>();
  readonly #downloads = new Map<ProgramSource, Promise<Readonly<Record<string, string>>>>();
  readonly #failure = new AbortController();
  readonly #signal: AbortSignal;

  constructor(options: ImageBuilderOptions) {
    this.#options = options;
    this.#puller = new RegistryImagePuller(options.docker, options.registry);
    this.#signal = options.signal
      ? AbortSignal.any([options.signal, this.#failure.signal])
      : this.#failure.signal;
    // All downloads and builds listen to the signal at once.
    setMaxListeners(0, this.#signal);
  }

  /** Pulls or builds the image if it is missing. @returns its reference */
  reference(name: string): Promise<string> {
    const known = this.#references.get(name);
    if (known) return known;
    const reference = this.#ensure(plannedImage(this.#options.plan, name));
    this.#references.set(name, reference);
    return reference;
  }

  /** Waits for all builds. Rejects with the first failure. */
  async close(): Promise<void> {
    await Promise.allSettled([...this.#references.values(), ...this.#downloads.values()]);
    this.#signal.throwIfAborted();
  }

  async #ensure(image: PlannedImage): Promise<string> {
    this.#signal.throwIfAborted();
    const { recipe } = image.spec;
    // The Debian image may exist under its name from the registry, so `ensureDebianImage` checks for it instead.
    if (recipe.kind !== 'debian' && (await imageExists(this.#options.docker, image.tag))) return image.tag;
    if (await this.#puller.pull(image, this.#options.progress, this.#signal)) return image.tag;
    // The download runs while the parents are built. The baking reports its failure.
    if (recipe.kind === 'bake') this.#storedFiles(recipe.programs).catch(() => undefined);
    await Promise.all(parentImageNames(recipe).map((parent) => this.reference(parent)));
    this.#signal.throwIfAborted();
    return this.#buildWithProgress(image);
  }

  async #buildWithProgress(image: PlannedImage): Promise<string> {
    const { name } = image.spec;
    const { progress, logDir } = this.#options;
    const task = `image ${name}`;
    const startedAtMs = performance.now();
    progress.started(task);
    const log = new BuildLog(join(logDir, `image-${name}.log`), (line) => progress.output(task, line));
    try {
      const reference = await this.#build(image, log);
      progress.finished(task, performance.now() - startedAtMs);
      return reference;
    } catch (thrown) {
      const stopped = this.#signal.aborted;
      const error = stopped ? asError(this.#signal.reason) : new ImageBuildError(name, log, asError(thrown));
      progress.failed(task, performance.now() - startedAtMs, error);
      if (!stopped) this.#failure.abort(error);
      throw error;
    } finally {
      await log.close();
    }
  }

  /** All parent images must have been built already. */
  async #build(image: PlannedImage, log: BuildLog): Promise<string> {
    const { docker, storeFolder } = this.#options;
    const { recipe } = image.spec;
    const taskOptions = { docker, image, log, signal: this.#signal };
    switch (recipe.kind) {
      case 'debian':
        return ensureDebianImage({ ...taskOptions, recipe });
      case 'build':
        await buildImage({ ...taskOptions, recipe, parents: await this.#buildArguments(recipe.parents) });
        break;
      case 'packages':
        await createImageFromFiles({ ...taskOptions, files: await this.#storedFiles(recipe), storeFolder });
        break;
      case 'bake': {
        const containerImages = recipe.containerImages.map(async (one) =>
          'from' in one ? { ...one, from: await this.reference(one.from) } : one,
        );
        await bakeImage({
          ...taskOptions,
          parent: await this.reference(recipe.parent),
          files: await this.#storedFiles(recipe.programs),
          storeFolder,
          keepsArchives: recipe.keepsArchives,
          containerImages: await Promise.all(containerImages),
        });
      }
    }
    return image.tag;
  }

  /** @returns the name of each file in the release store */
  async #storedFiles(source: ProgramSource): Promise<Readonly<Record<string, string>>> {
    if ('files' in source) return source.files;
    const download = this.#downloads.get(source) ?? this.#download(source);
    this.#downloads.set(source, download);
    return download;
  }

  async #download(
    source: Exclude<ProgramSource, { files: unknown }>,
  ): Promise<Readonly<Record<string, string>>> {
    const { storeFolder: folder, progress, architecture, mirror } = this.#options;
    const signal = this.#signal;
    if ('packages' in source) return ensurePackages({ ...source, folder, progress, signal });
    const files: Record<string, string> = {};
    for (const archive of source.archives) {
      const name = await ensureProgramArchive({ ...archive, architecture }, { mirror, progress, signal });
      files[`${archive.program}.tar.gz`] = name;
    }
    return files;
  }

  async #buildArguments(parents: Readonly<Record<string, string>>): Promise<Record<string, string>> {
    const entries = Object.entries(parents).map(
      async ([argument, name]) => [argument, await this.reference(name)] as const,
    );
    return Object.fromEntries(await Promise.all(entries));
  }
}
