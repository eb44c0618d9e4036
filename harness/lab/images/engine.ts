// Docker Engine helpers for building images.
import { PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import { readLines } from '../../hosts/lines.ts';
import { asError } from '../../util/errors.ts';
import { httpStatusOfError } from '../../util/http-status.ts';
import { withTimeoutSignal } from '../../util/wait.ts';
import { imageLabels, HOLDFAST_LABEL_KEY } from '../providers/containers/labels.ts';
import type { BuildLog } from './build-log.ts';
import type { PlannedImage } from './plan.ts';

/** The label value that the Dockerfiles give to their intermediate build stages. */
export const STAGE_LABEL_VALUE = 'image-stage';
/** The label value of the temporary containers in which images are baked. */
export const BAKE_LABEL_VALUE = 'image-bake';

/** The options that all methods of creating an image share. */
export interface ImageTaskOptions {
  readonly docker: Docker;
  readonly image: PlannedImage;
  readonly log: BuildLog;
  readonly signal: AbortSignal;
}

/** Returns an image's labels as HOLDFAST_LABEL_KEY instructions, for images that are imported or committed instead of built. */
export function labelInstructions(name: string): string[] {
  return Object.entries(imageLabels(name)).map(([label, value]) => `LABEL ${label}=${value}`);
}

export function labelFilter(value: string): { label: string[] } {
  return { label: [`${HOLDFAST_LABEL_KEY}=${value}`] };
}

export async function imageExists(docker: Docker, reference: string): Promise<boolean> {
  try {
    await docker.getImage(reference).inspect();
    return true;
  } catch (thrown) {
    if (httpStatusOfError(thrown) === 404) return false;
    throw thrown;
  }
}

export async function pullImage(
  docker: Docker,
  image: string,
  { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal | undefined },
  onText: (text: string) => void = () => undefined,
): Promise<void> {
  await withTimeoutSignal(timeoutMs, signal, async (abortSignal) => {
    await readEngineResponse(await docker.pull(image, { abortSignal }), onText);
  });
}

const PULL_TIMEOUT_MS = 300_000;

export async function pullIfMissing(docker: Docker, image: string, signal: AbortSignal): Promise<void> {
  // Without a tag, Docker would pull all tags of the repository.
  const name = /[:@][^/]+$/.test(image) ? image : `${image}:latest`;
  if (!(await imageExists(docker, name)))
    await pullImage(docker, name, { timeoutMs: PULL_TIMEOUT_MS, signal });
}

interface EngineEvent {
  readonly stream?: string;
  readonly status?: string;
  /** This object is empty if the event has no progress bar. */
  readonly progressDetail?: { readonly current?: number };
  readonly id?: string;
  readonly errorDetail?: { readonly message?: string };
  /** This field is deprecated since Docker 28, in favour of `errorDetail`. */
  readonly error?: string;
}

/** Reads the Docker Engine's response to a build, pull or import, and rejects if the response reports an error. */
export async function readEngineResponse(
  answer: AsyncIterable<string | Buffer>,
  onText: (text: string) => void,
): Promise<void> {
  for await (const line of readLines(answer as AsyncIterable<Buffer>)) {
    if (line.trim() !== '') handleEngineEvent(JSON.parse(line) as EngineEvent, onText);
  }
}

function handleEngineEvent(event: EngineEvent, onText: (text: string) => void): void {
  const error = event.errorDetail?.message ?? event.error;
  if (error !== undefined) throw new Error(error);
  if (event.stream !== undefined) onText(event.stream);
  // Events that only update a progress bar are not logged.
  if (event.status !== undefined && event.progressDetail?.current === undefined) {
    onText(`${event.id === undefined ? '' : `${event.id}: `}${event.status}\n`);
  }
}

/**
 * Creates an image from a tar archive.
 * @param writing resolves when the archive is complete. It is needed because the Docker Engine would also accept a truncated archive.
 */
export async function importArchive(
  { docker, image, log, signal }: ImageTaskOptions,
  archive: NodeJS.ReadableStream,
  writing: Promise<unknown>,
): Promise<void> {
  const [repo, tag] = image.tag.split(':');
  const importing = docker
    .importImage(archive, { repo, tag, changes: labelInstructions(image.spec.name), abortSignal: signal })
    .then((answer) => readEngineResponse(answer, (text) => log.write(text)));
  const outcomes = await Promise.allSettled([writing, importing]);
  const failure = outcomes.find((one) => one.status === 'rejected');
  if (!failure) return;
  const remove = docker.getImage(image.tag).remove();
  await remove.catch(() => undefined);
  throw asError(failure.reason);
}

/** Runs a command with a stream as its input. Rejects unless the exit code is 0. */
export async function execWithInput(
  docker: Docker,
  container: Docker.Container,
  command: readonly string[],
  input: NodeJS.ReadableStream,
  onText: (text: string) => void,
): Promise<void> {
  const exec = await container.exec({
    Cmd: [...command],
    AttachStdin: true,
    AttachStdout: true,
    AttachStderr: true,
  });
  const connection = await exec.start({ hijack: true, stdin: true });
  const output = new PassThrough();
  output.on('data', (chunk: Buffer) => onText(chunk.toString()));
  docker.modem.demuxStream(connection, output, output);
  await new Promise<void>((resolve, reject) => {
    connection.once('end', resolve);
    connection.once('error', reject);
    input.once('error', (error: Error) => connection.destroy(error));
    input.pipe(connection);
  });
  const { ExitCode: exitCode } = await exec.inspect();
  if (exitCode !== 0) throw new Error(`${command.join(' ')} ended with exit code ${exitCode ?? 'unknown'}`);
}
