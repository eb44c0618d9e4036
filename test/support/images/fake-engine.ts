// A stand-in for the Docker Engine, on a socket in a temporary folder.
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import Docker from 'dockerode';
import { onTestFinished } from 'vitest';
import { IMAGE_NAME_LABEL } from '../../../harness/lab/providers/containers/labels.ts';

export interface FakeEngine {
  readonly docker: Docker;
  /** With its socket; for the files of the test too. */
  readonly folder: string;
  /** Names of all images. */
  readonly images: Set<string>;
  /** What it was asked to pull, build or run, in order. */
  readonly work: string[];
}

/** Answers for a registry. @returns whether the image is there */
export type FakeRegistry = (reference: string, response: ServerResponse) => boolean;

export const hasEverything: FakeRegistry = (_, response) => {
  response.end('{"status":"Pulling from holdfast"}\n');
  return true;
};

export function failingWith(status: number): FakeRegistry {
  return (_, response) => {
    response.writeHead(status).end('{"message":"refused"}');
    return false;
  };
}

/** The digest that the engine has for each image with a name in this repository. */
export function digestOf(reference: string): string {
  return `sha256:${reference.length}`;
}

interface Behaviour {
  readonly registry: FakeRegistry;
  /** Of every container. */
  readonly exitCode?: number;
  /** Whether the registry has foreign images under our names. */
  readonly isForeign?: boolean | undefined;
}

/** Every container has the same archive, "files". */
export async function fakeEngine({ registry, exitCode = 0, isForeign }: Behaviour): Promise<FakeEngine> {
  const folder = await mkdtemp(join(tmpdir(), 'holdfast-engine-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const socketPath = join(folder, 'docker.sock');
  const engine: FakeEngine = { docker: new Docker({ socketPath }), folder, images: new Set(), work: [] };
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://engine');
    const path = decodeURIComponent(pathname);
    if (path === '/containers/create') {
      void json(request).then((options) => run(engine, options as ContainerOptions, response));
      return;
    }
    request.resume();
    if (path.startsWith('/containers/')) answerForContainer(path, exitCode, response);
    else if (path === '/images/create') {
      const reference = nameIn(searchParams, 'fromImage');
      engine.work.push(`pull ${reference}`);
      if (registry(reference, response)) engine.images.add(reference);
    } else if (path === '/build') {
      const tag = searchParams.get('t') ?? '';
      engine.work.push(`build ${tag} from ${searchParams.get('buildargs')}`);
      engine.images.add(tag);
      response.end('{"stream":"done"}\n');
    } else if (path === '/images/json') response.end('[]');
    else if (path === '/version') response.end('{"Arch":"amd64"}');
    else answerForImage(engine, { method: request.method, path, searchParams, isForeign }, response);
  });
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(socketPath, resolve));
  return engine;
}

interface ContainerOptions {
  readonly Image: string;
  readonly Entrypoint: readonly string[];
}

function run({ work }: FakeEngine, { Image, Entrypoint }: ContainerOptions, response: ServerResponse): void {
  work.push(`run ${Entrypoint.join(' ')} in ${Image}`);
  response.writeHead(201).end('{"Id":"container"}');
}

function answerForContainer(path: string, exitCode: number, response: ServerResponse): void {
  if (path.endsWith('/wait')) response.end(JSON.stringify({ StatusCode: exitCode }));
  else if (path.endsWith('/archive')) response.end('files');
  else if (path.endsWith('/logs')) response.end('no space left');
  else response.writeHead(204).end();
}

interface ImageRequest extends Pick<Behaviour, 'isForeign'> {
  readonly method: string | undefined;
  readonly path: string;
  readonly searchParams: URLSearchParams;
}

function answerForImage(
  { images }: FakeEngine,
  { method, path, searchParams, isForeign }: ImageRequest,
  response: ServerResponse,
): void {
  const [, name = '', action = ''] = /^\/images\/(.+?)(?:\/(json|tag))?$/.exec(path) ?? [];
  if (!images.has(name)) {
    response.writeHead(404).end('{"message":"no such image"}');
    return;
  }
  if (action === 'tag') {
    images.add(nameIn(searchParams, 'repo'));
    response.writeHead(201).end();
    return;
  }
  if (method === 'DELETE') images.delete(name);
  const [, label = ''] = /:(\w+)-amd64-[0-9a-f]{12}$/.exec(name) ?? [];
  const Config = { Labels: isForeign ? null : { [IMAGE_NAME_LABEL]: label } };
  response.end(
    JSON.stringify({ Config, RepoDigests: [`${name.replace(/:[^:/]*$/, '')}@${digestOf(name)}`] }),
  );
}

/** The engine's parameter `tag` may also be a digest. */
function nameIn(parameters: URLSearchParams, repository: string): string {
  const tag = parameters.get('tag') ?? '';
  return `${parameters.get(repository)}${tag.includes(':') ? '@' : ':'}${tag}`;
}
