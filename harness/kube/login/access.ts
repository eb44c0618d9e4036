// Access to a cluster as its kubeconfig says: through a proxy if necessary, and with credentials that are renewed.
import { isDeepStrictEqual } from 'node:util';
import { type BackOff, backOffMs } from '../../util/back-off.ts';
import { asError, explainError } from '../../util/errors.ts';
import { hostOf } from '../../util/host-of-url.ts';
import { type ApiConnection, type ClientIdentity, KubeClient } from '../client.ts';
import { type Credentials, currentCredentials } from './credentials.ts';
import type { KubeconfigChoice } from './kubeconfig-choice.ts';
import { type ApiServer, apiServerOf, readKubeconfig } from './kubeconfig.ts';
import { openTunnel } from './proxy.ts';

export interface ApiAccess {
  readonly server: ApiServer;
  readonly client: KubeClient;
  /** For the prober, which has connections of its own. */
  readonly config: Pick<ApiConnection, 'caPem' | 'client' | 'connect'>;
  readonly credentials: Credentials;
  /** Name or address to which this machine connects: of the API, or of a proxy. */
  readonly target: string;
  close(): void;
}

/** May ask the user to log in. @throws UsageError or EnvironmentError */
export async function openAccess(choice: KubeconfigChoice): Promise<ApiAccess> {
  const server = apiServerOf(readKubeconfig(choice));
  const { caPem, isInsecure, proxy, url } = server;
  const credentials = await currentCredentials(choice, true);
  const tunnel = proxy === undefined ? undefined : await openTunnel(proxy, new URL(url));
  const connect = {
    ...(tunnel && { path: tunnel.path }),
    ...(isInsecure && { rejectUnauthorized: false as const }),
  };
  const config = { caPem, client: credentials, ...(Object.keys(connect).length > 0 && { connect }) };
  const client = new KubeClient({ url, serverName: server.serverName, ...config });
  const close = (): void => [client, tunnel].forEach((one) => one?.close());
  return { server, client, credentials, config, target: hostOf(new URL(proxy ?? url)), close };
}

/** Credentials are renewed this long before they expire. */
const AHEAD_MS = 60_000;
/** Between two attempts: until a token has expired, many plugins return the same one. */
const PAUSE_MS = 5_000;
/** Between attempts while the login has expired. Some plugins open a browser each time. */
const IN_VAIN: BackOff = { baseMs: 10_000, maxMs: 60_000 };
/** The longest timer of Node.js is 24 days. */
const LONGEST_MS = 24 * 3_600_000;

export interface RenewalOptions {
  readonly choice: KubeconfigChoice;
  readonly first: Credentials;
  readonly onRenewed: (client: ClientIdentity) => void;
  /** Called once for each login that has expired. */
  readonly onProblem: (text: string) => void;
}

/** Renews credentials before they expire, and when the API has rejected them: not all of them say when that is. */
export class Renewal {
  readonly #options: RenewalOptions;
  #timer: NodeJS.Timeout | undefined;
  #credentials: Credentials;
  #lastMs = -Infinity;
  /** Attempts without new credentials, although the old ones are useless. */
  #inVain = 0;
  #isRejected = false;
  #isRenewing = false;
  readonly #stopping = new AbortController();

  constructor(options: RenewalOptions) {
    this.#options = options;
    this.#credentials = options.first;
    this.#schedule(this.#leftMs - AHEAD_MS);
  }

  /** The API has answered with HTTP status 401. */
  rejected(): void {
    // Requests with the former credentials may still be under way.
    if (this.#isRejected || performance.now() - this.#lastMs < PAUSE_MS) return;
    this.#isRejected = true;
    this.#schedule(0);
  }

  stop(): void {
    this.#stopping.abort();
    clearTimeout(this.#timer);
  }

  get #leftMs(): number {
    return this.#credentials.expiresMs - Date.now();
  }

  #schedule(waitMs: number): void {
    clearTimeout(this.#timer);
    if (this.#stopping.signal.aborted || this.#isRenewing) return;
    const pauseMs = this.#inVain === 0 ? PAUSE_MS : backOffMs(IN_VAIN, this.#inVain);
    const earliestMs = this.#lastMs + pauseMs - performance.now();
    const limitedMs = Math.min(LONGEST_MS, Math.max(0, waitMs, earliestMs));
    this.#timer = setTimeout(() => void this.#renew(), limitedMs);
  }

  /** Never rejects. */
  async #renew(): Promise<void> {
    const { choice, onRenewed, onProblem } = this.#options;
    this.#isRenewing = true;
    const next = await currentCredentials(choice, false, this.#stopping.signal).catch(asError);
    this.#isRenewing = false;
    this.#lastMs = performance.now();
    if (this.#stopping.signal.aborted) return;
    if (!(next instanceof Error) && !isDeepStrictEqual(next, this.#credentials)) {
      this.#credentials = next;
      this.#inVain = 0;
      onRenewed(next);
    } else if (this.#isRejected || this.#leftMs <= 0) {
      const why = next instanceof Error ? explainError(next) : 'log in again if they have expired';
      if (this.#inVain === 0) onProblem(`the API rejects the credentials: ${why}`);
      this.#inVain += 1;
    }
    this.#isRejected = false;
    this.#schedule(this.#leftMs - AHEAD_MS);
  }
}
