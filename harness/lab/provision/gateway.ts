// Answers the requests that the gateway on the control machine receives (fixtures/images/provision-host). The decisions are made here,
// outside the lab, where the user's commands cannot change them.
import { createHash } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { Host, HostStream } from '../../hosts/host.ts';
import { asError, HoldfastError } from '../../util/errors.ts';
import { fetchThroughProxy } from '../../util/proxy.ts';
import { packageFile, packageIndex, releaseText } from './package-stand-ins.ts';
import { GATEWAY_FOLDER, type GatewaySettings, type Route, routeOf } from './routes.ts';

type Answer = { readonly file: string } | { readonly text: string; readonly status?: number };

export interface GatewayOptions {
  readonly control: Host;
  readonly kubernetesVersion: string;
  /** The address of each name of the lab. */
  readonly addresses: Readonly<Record<string, string>>;
  /** Opens an image of the machine's Docker Engine as an archive, after a pull if necessary. */
  readonly openImage: (name: string) => Promise<Readable>;
  readonly signal: AbortSignal;
}

const TRANSFER_TIMEOUT_MS = 300_000;
const SIGN_SCRIPT = `gpg --homedir ${GATEWAY_FOLDER}/gnupg --batch --quiet --clearsign --digest-algo SHA256`;
/** apt prints what an update would download, without doing so. */
const LIST_SOURCES_SCRIPT = `apt-get --print-uris update | sed -n "s|^'\\(.*\\)/dists/[^/]*/InRelease' .*|\\1|p" | sort -u`;

export class Gateway {
  /** What the lab has answered in place of the real thing. */
  readonly standIns = new Set<string>();
  /** The addresses that the lab could not answer, the latest last. */
  readonly refused = new Set<string>();
  readonly #options: GatewayOptions;
  readonly #settings: GatewaySettings;
  readonly #server: HostStream;
  /** Each host asks for the same files. */
  readonly #answers = new Map<string, Promise<Answer>>();

  private constructor(options: GatewayOptions, sources: readonly string[], server: HostStream) {
    // apt requests many files at once, and each transfer listens to the signal.
    this.#options = { ...options, signal: AbortSignal.any([options.signal]) };
    setMaxListeners(0, this.#options.signal);
    this.#settings = { sources, kubernetesVersion: options.kubernetesVersion };
    this.#server = server;
  }

  /** Call this before the user's commands, which could change apt's sources. */
  static async start(options: GatewayOptions): Promise<Gateway> {
    const { control, addresses, signal } = options;
    const { stdout } = await control.run(['sh', '-c', LIST_SOURCES_SCRIPT], { signal });
    const argv = ['node', `${GATEWAY_FOLDER}/gateway.mjs`, control.address, JSON.stringify(addresses)];
    const server = await control.stream(argv, { signal });
    const lines = server.lines[Symbol.asyncIterator]();
    if ((await lines.next()).done === true)
      throw new HoldfastError(`the gateway of the lab does not start: ${(await server.done).stderr}`);
    const gateway = new Gateway(options, stdout.split('\n').filter(Boolean), server);
    // If the gateway ends, the command that needs it fails with its own message.
    gateway.#serve({ [Symbol.asyncIterator]: () => lines }).catch(() => undefined);
    return gateway;
  }

  close(): Promise<void> {
    return this.#server.close();
  }

  async #serve(lines: AsyncIterable<string>): Promise<void> {
    for await (const line of lines) {
      const { id, url } = JSON.parse(line) as { readonly id: number; readonly url: string };
      const answer = this.#answers.get(url) ?? this.#answer(url, routeOf(url, this.#settings));
      this.#answers.set(url, answer);
      void answer
        .catch((thrown: unknown): Answer => {
          this.#answers.delete(url);
          return { status: 502, text: `holdfast: ${asError(thrown).message}\n` };
        })
        .then((found) => this.#server.write(`${JSON.stringify({ id, ...found })}\n`));
    }
  }

  async #answer(url: string, route: Route): Promise<Answer> {
    const { control, openImage, signal } = this.#options;
    if ('standIn' in route) this.standIns.add(route.standIn);
    switch (route.kind) {
      case 'relay':
        return this.#relay(route.url);
      case 'image':
        return this.#store(url, await openImage(route.name));
      case 'file':
        return { file: route.path };
      case 'text':
        return { text: route.text };
      case 'release': {
        this.standIns.add(`empty packages for ${new URL(url).host}, whose programs the hosts already have`);
        const stdin = releaseText(await packageIndex(route.packages), route.suite);
        return { text: (await control.run(['sh', '-c', SIGN_SCRIPT], { stdin, signal })).stdout };
      }
      case 'index':
        return { text: await packageIndex(route.packages) };
      case 'package':
        return this.#store(url, await packageFile(route.package));
      case 'absent':
        return { status: 404, text: '' };
      case 'refused':
        // A query may contain a token.
        this.refused.add(url.replace(/\?.*/, ''));
        return { status: 403, text: `echo 'holdfast: a lab cannot download this address' >&2; exit 1\n` };
    }
  }

  async #relay(url: string): Promise<Answer> {
    const signal = AbortSignal.any([this.#options.signal, AbortSignal.timeout(TRANSFER_TIMEOUT_MS)]);
    const response = await fetchThroughProxy(url, { headers: { 'accept-encoding': 'identity' }, signal });
    const content = await buffer(response.body ?? Readable.from([]));
    if (response.ok) return this.#store(url, content);
    if (response.status === 404) return { status: 404, text: '' };
    throw new Error(`the package source of this machine answers with ${response.status}`);
  }

  async #store(url: string, stdin: Buffer | Readable): Promise<Answer> {
    const { control, signal } = this.#options;
    const file = `/var/tmp/${createHash('sha256').update(url).digest('hex')}`;
    await control.run(['sh', '-c', 'cat > "$0"', file], { stdin, signal, timeoutMs: TRANSFER_TIMEOUT_MS });
    return { file };
  }
}
