// Pulls prebuilt images from a registry, so that they need not be built locally. Every release of holdfast publishes its own images.
import type Docker from 'dockerode';
import { asError, UsageError } from '../../util/errors.ts';
import { httpStatusOfError } from '../../util/http-status.ts';
import type { ProgressListener } from '../../util/progress.ts';
import { PACKAGE_JSON, type ImageRegistry } from '../../util/version.ts';
import { IMAGE_NAME_LABEL } from '../providers/containers/labels.ts';
import { readEngineResponse, imageExists } from './engine.ts';
import type { PlannedImage } from './plan.ts';

/** This environment variable overrides the registry that the holdfast release names. */
const REGISTRY_VARIABLE = 'HOLDFAST_IMAGE_REGISTRY';
/** With this value of HOLDFAST_IMAGE_REGISTRY, all images are built locally. */
const NO_REGISTRY = 'none';
/** The timeout for the first response to a pull. Without a network, the first build is delayed by this long. */
const FIRST_RESPONSE_TIMEOUT_MS = 5_000;
/**
 * The timeout between progress reports of a pull. The Docker Engine reports several times a second, except while a busy disk catches up.
 */
const PULL_IDLE_TIMEOUT_MS = 60_000;

/**
 * `host` and `observer` make up a lab. `base` has all Debian packages, which speeds up building the images of other Kubernetes releases.
 */
export const PUBLISHED_IMAGES: readonly string[] = ['host', 'observer', 'base'];

/** @throws UsageError if HOLDFAST_IMAGE_REGISTRY has an invalid value */
export function imageRegistry(): ImageRegistry | undefined {
  const chosen = process.env[REGISTRY_VARIABLE];
  if (!chosen) return PACKAGE_JSON.hostImages;
  return chosen === NO_REGISTRY ? undefined : { repository: parseImageRepository(chosen, REGISTRY_VARIABLE) };
}

/** @throws UsageError if the text is not the name of an image repository */
export function parseImageRepository(text: string, origin: string): string {
  if (/^[a-z0-9][a-z0-9.-]*(:\d+)?(\/[a-z0-9]+([._-]+[a-z0-9]+)*)+$/.test(text)) return text;
  throw new UsageError(
    `${origin} "${text}": not an image repository; expected a registry and a path in lower case, without a tag`,
    { hint: 'for example registry.example.com/tools/holdfast' },
  );
}

/** Returns the tag that an image has in the registry, such as "host-amd64-0123456789ab". */
export function publishedTag({ tag }: Pick<PlannedImage, 'tag'>): string {
  return tag.replace('holdfast/', '').replace(':', '-');
}

export class RegistryImagePuller {
  readonly #docker: Docker;
  readonly #registry: ImageRegistry | undefined;
  #isReachable = true;

  constructor(docker: Docker, registry: ImageRegistry | undefined) {
    this.#docker = docker;
    this.#registry = registry;
  }

  /**
   * Pulls the image if the registry has it. After any error other than a missing image, later calls skip the registry.
   * @returns whether the Docker Engine now has the image
   */
  async pull(image: PlannedImage, progress: ProgressListener, signal: AbortSignal): Promise<boolean> {
    const reference = this.#referenceOf(image);
    if (reference === undefined || !this.#isReachable) return false;
    const task = `image ${image.spec.name} from ${this.#registry?.repository}`;
    const startedAtMs = performance.now();
    progress.started(task);
    try {
      await pullWithIdleTimeout(this.#docker, reference, signal, (text) => progress.output(task, text));
      // An image that was pulled by digest needs no check, because the Docker Engine has verified the digest.
      if (!this.#registry?.digests) await requireHoldfastImage(this.#docker, reference, image);
      await retagImage(this.#docker, reference, image.tag);
    } catch (thrown) {
      if (signal.aborted) {
        progress.failed(task, performance.now() - startedAtMs, asError(signal.reason));
        signal.throwIfAborted();
      }
      // Another process may have pulled and retagged the image at the same time.
      if (!(await imageExists(this.#docker, image.tag))) {
        const { message } = asError(thrown);
        // The Docker Engine returns 404 both for a missing image and for denied access.
        const isMissing = httpStatusOfError(thrown) === 404 && !message.includes('denied');
        this.#isReachable &&= isMissing;
        const reason = isMissing ? 'not in the registry' : message.trim();
        progress.finished(task, performance.now() - startedAtMs, `built instead: ${reason}`);
        return false;
      }
    }
    progress.finished(task, performance.now() - startedAtMs);
    return true;
  }

  /**
   * Returns the reference to pull: by digest if the release lists digests, otherwise by tag, because the user has chosen the registry and
   * trusts it. Returns undefined for an unpublished image.
   */
  #referenceOf(image: PlannedImage): string | undefined {
    if (!this.#registry || !PUBLISHED_IMAGES.includes(image.spec.name)) return undefined;
    const { repository, digests } = this.#registry;
    const tag = publishedTag(image);
    if (!digests) return `${repository}:${tag}`;
    const digest = digests[tag];
    return digest === undefined ? undefined : `${repository}@${digest}`;
  }
}

/** Checks that the pulled image has holdfast's label with the expected name, because a tag in a registry can point to any image. */
async function requireHoldfastImage(
  docker: Docker,
  reference: string,
  { spec }: PlannedImage,
): Promise<void> {
  const { Config: config } = await docker.getImage(reference).inspect();
  // Labels is null for an image without labels, contrary to its declared type.
  const labels = config.Labels as Readonly<Record<string, string>> | null;
  if (labels?.[IMAGE_NAME_LABEL] === spec.name) return;
  await docker.getImage(reference).remove();
  throw new Error(`${reference} is not the image ${spec.name} of holdfast`);
}

async function retagImage(docker: Docker, from: string, to: string): Promise<void> {
  const [repo = '', tag = ''] = to.split(':');
  await docker.getImage(from).tag({ repo, tag });
  // This removes only the old reference. If it stayed, `holdfast images remove` would leave the image behind.
  await docker.getImage(from).remove();
}

async function pullWithIdleTimeout(
  docker: Docker,
  reference: string,
  signal: AbortSignal,
  onText: (text: string) => void,
): Promise<void> {
  const silence = new AbortController();
  const expectAnswerIn = (limitMs: number): NodeJS.Timeout =>
    setTimeout(() => silence.abort(new Error(`no answer for ${limitMs / 1000} s`)), limitMs);
  let timer = expectAnswerIn(FIRST_RESPONSE_TIMEOUT_MS);
  async function* resetTimerOnEachChunk(
    answer: AsyncIterable<string | Buffer>,
  ): AsyncGenerator<string | Buffer> {
    for await (const chunk of answer) {
      clearTimeout(timer);
      timer = expectAnswerIn(PULL_IDLE_TIMEOUT_MS);
      yield chunk;
    }
  }
  try {
    const abortSignal = AbortSignal.any([signal, silence.signal]);
    await readEngineResponse(resetTimerOnEachChunk(await docker.pull(reference, { abortSignal })), onText);
  } catch (thrown) {
    silence.signal.throwIfAborted();
    throw thrown;
  } finally {
    clearTimeout(timer);
  }
}
