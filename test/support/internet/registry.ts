// Debian's docker-registry behind the names of the public registries. As they do, it wants a token, and redirects to another site for layers.
import { type ChildProcess, spawn } from 'node:child_process';
import { createHash, randomUUID, sign, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, mkdtempDisposableSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { type IncomingMessage, request as send, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { stringify } from 'yaml';
import { runLocal } from '../../../harness/hosts/local.ts';
import { waitFor } from '../../../harness/util/wait.ts';
import { ensureProgram } from '../debian-packages.ts';

const [TOKEN_SITE, LAYER_SITE] = ['auth.docker.io', 'production.cloudflare.docker.com'];
export const REGISTRY_SITES = [
  'registry.k8s.io',
  'registry-1.docker.io',
  'quay.io',
  'ghcr.io',
  TOKEN_SITE,
  LAYER_SITE,
];
const MEDIA_TYPE = 'application/vnd.oci.image';

async function digestOf(content: Readable): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(content, hash);
  return `sha256:${hash.digest('hex')}`;
}

export interface ImageToPush {
  /** The path of a tar archive with the image's files. If it ends in .gz, the image has a compressed layer. */
  readonly layer: string;
  readonly entrypoint?: readonly string[] | undefined;
  readonly user?: string | undefined;
}

interface Blob {
  readonly digest: string;
  readonly size: number;
}

/** The sites share their repositories. */
export class Registry {
  readonly #folder: string;
  readonly #process: ChildProcess;

  private constructor(folder: string, process: ChildProcess) {
    this.#folder = folder;
    this.#process = process;
  }

  /** @param folder has ca.key and ca.crt, which sign the tokens */
  static async start(folder: string): Promise<Registry> {
    await ensureProgram('docker-registry');
    const token = {
      realm: `https://${TOKEN_SITE}/token`,
      service: 'registry',
      issuer: 'internet',
      rootcertbundle: 'ca.crt',
    };
    const settings = {
      version: '0.1',
      log: { level: 'error', accesslog: { disabled: true } },
      storage: { filesystem: { rootdirectory: join(folder, 'registry') } },
      http: { net: 'unix', addr: 'registry.sock', relativeurls: true },
      auth: { token },
      middleware: { storage: [{ name: 'redirect', options: { baseurl: `https://${LAYER_SITE}/` } }] },
    };
    writeFileSync(join(folder, 'registry.yaml'), stringify(settings));
    const registry = new Registry(
      folder,
      spawn('docker-registry', ['serve', 'registry.yaml'], { cwd: folder, stdio: 'ignore' }),
    );
    await waitFor('docker-registry', { timeoutMs: 30_000 }, async () => ({
      done: await registry.#call('GET', '', '/v2/'),
    }));
    return registry;
  }

  serve(request: IncomingMessage, response: ServerResponse, url: URL): void {
    if (url.hostname === TOKEN_SITE) {
      const [, repository = ''] = url.searchParams.get('scope')?.split(':') ?? [];
      response.end(JSON.stringify({ token: this.#token(repository, ['pull']) }));
    } else if (url.hostname === LAYER_SITE) {
      const path = join(this.#folder, 'registry', url.pathname);
      createReadStream(path).pipe(response.writeHead(200, { 'content-length': statSync(path).size }));
    } else {
      const { method, headers } = request;
      const forwarded = send({ socketPath: this.#socket, method, headers, path: url.pathname }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
      );
      request.pipe(forwarded.on('error', () => response.destroy()));
    }
  }

  /** @param name such as "coredns/coredns:v1.12.1", without its site */
  async push(name: string, { layer, entrypoint, user }: ImageToPush): Promise<void> {
    const [repository = ''] = name.split(':');
    const files = await this.#uploadFile(repository, layer);
    const isCompressed = layer.endsWith('.gz');
    const unpacked = isCompressed
      ? await digestOf(createReadStream(layer).pipe(createGunzip()))
      : files.digest;
    const config = {
      os: 'linux',
      architecture: process.arch === 'x64' ? 'amd64' : process.arch,
      config: { Env: ['PATH=/usr/local/bin:/usr/sbin:/usr/bin:/bin'], Entrypoint: entrypoint, User: user },
      rootfs: { type: 'layers', diff_ids: [unpacked] },
    };
    const packed = isCompressed ? { ...files, mediaType: `${MEDIA_TYPE}.layer.v1.tar+gzip` } : files;
    await this.#putManifest(name, Buffer.from(JSON.stringify(config)), [packed]);
  }

  /** @param archive the path of what `docker save` wrote for one image */
  async pushArchive(name: string, archive: string): Promise<void> {
    const [repository = ''] = name.split(':');
    using folder = mkdtempDisposableSync(join(this.#folder, 'archive-'));
    await runLocal(['tar', '-xf', archive, '-C', folder.path], { timeoutMs: 600_000 });
    const read = (file: string): Buffer => readFileSync(join(folder.path, file));
    const [image] = JSON.parse(read('manifest.json').toString()) as [{ Config: string; Layers: string[] }];
    const layers: Blob[] = [];
    for (const layer of image.Layers)
      layers.push(await this.#uploadFile(repository, join(folder.path, layer)));
    await this.#putManifest(name, read(image.Config), layers);
  }

  async close(): Promise<void> {
    if (this.#process.kill()) await once(this.#process, 'exit');
  }

  #uploadFile(repository: string, path: string): Promise<Blob> {
    return this.#upload(repository, () => createReadStream(path), statSync(path).size);
  }

  async #upload(repository: string, open: () => Readable, size: number): Promise<Blob> {
    const digest = await digestOf(open());
    const { location } = (await this.#call('POST', repository, `/v2/${repository}/blobs/uploads/`)).headers;
    await this.#call('PUT', repository, `${location}&digest=${digest}`, open());
    return { digest, size };
  }

  async #putManifest(name: string, config: Buffer, layers: readonly Blob[]): Promise<void> {
    const [repository = '', tag = ''] = name.split(':');
    const manifest = {
      schemaVersion: 2,
      mediaType: `${MEDIA_TYPE}.manifest.v1+json`,
      config: {
        mediaType: `${MEDIA_TYPE}.config.v1+json`,
        ...(await this.#upload(repository, () => Readable.from([config]), config.length)),
      },
      layers: layers.map((layer) => ({ mediaType: `${MEDIA_TYPE}.layer.v1.tar`, ...layer })),
    };
    const body = Readable.from([JSON.stringify(manifest)]);
    await this.#call('PUT', repository, `/v2/${repository}/manifests/${tag}`, body, manifest.mediaType);
  }

  get #socket(): string {
    return join(this.#folder, 'registry.sock');
  }

  #token(name: string, actions: readonly string[]): string {
    const certificate = new X509Certificate(readFileSync(join(this.#folder, 'ca.crt'))).raw.toString(
      'base64',
    );
    const nowS = Math.floor(Date.now() / 1000);
    const access = [{ type: 'repository', name, actions }];
    const claims = {
      iss: 'internet',
      aud: 'registry',
      nbf: nowS - 60,
      exp: nowS + 300,
      jti: randomUUID(),
      access,
    };
    const signed = [{ typ: 'JWT', alg: 'ES256', x5c: [certificate] }, claims]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    const key = { key: readFileSync(join(this.#folder, 'ca.key')), dsaEncoding: 'ieee-p1363' } as const;
    return `${signed}.${sign('sha256', Buffer.from(signed), key).toString('base64url')}`;
  }

  async #call(
    method: string,
    repository: string,
    path: string,
    body: Readable = Readable.from([]),
    type = 'application/octet-stream',
  ): Promise<IncomingMessage> {
    const headers = {
      authorization: `Bearer ${this.#token(repository, ['pull', 'push'])}`,
      'content-type': type,
    };
    const request = body.pipe(send({ socketPath: this.#socket, method, path, headers }));
    const [answer] = (await once(request, 'response')) as [IncomingMessage];
    const text = (await answer.toArray()).join('');
    if ((answer.statusCode ?? 500) >= 300)
      throw new Error(`docker-registry: ${method} ${path}: ${answer.statusCode} ${text}`);
    return answer;
  }
}
