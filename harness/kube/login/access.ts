// Connects to a cluster as its kubeconfig specifies, through a proxy if necessary, and renews the credentials.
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
  /** The connection settings for the prober, which opens its own connections. */
  readonly config: Pick<ApiConnection, 'caPem' | 'client' | 'connect'>;
  readonly credentials: Credentials;
  /** The name or address that this machine connects to, which is either the API or a proxy. */
  readonly target: string;
  close(): void;
}

/**
 * Opens a connection to the API. A credential plugin may prompt the user to log in.
 * @throws UsageError or EnvironmentError
 */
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
/** The minimum time between two renewal attempts. Many plugins return the same token until it has expired. */
const PAUSE_MS = 5_000;
/** The back-off between attempts while the login has expired. It is long because some plugins open a browser each time. */
const IN_VAIN: BackOff = { baseMs: 10_000, maxMs: 60_000 };
/** Delays are capped at one day, because Node.js timers overflow after about 24 days. */
const LONGEST_MS = 24 * 3_600_000;

export interface RenewalOptions {
  readonly choice: KubeconfigChoice;
  readonly first: Credentials;
  readonly onRenewed: (client: ClientIdentity) => void;
  /** Called once each time the login expires and cannot be renewed. */
  readonly onProblem: (text: string) => void;
}

/**
 * Renews credentials before they expire. It also renews them when the API rejects them, because not all credentials state their expiry
 * time.
 */
export class Renewal {
  readonly #options: RenewalOptions;
  #timer: NodeJS.Timeout | undefined;
  #credentials: Credentials;
  #lastMs = -Infinity;
  /** The number of consecutive attempts that produced no new credentials after the old ones stopped working. */
  #inVain = 0;
  #isRejected = false;
  #isRenewing = false;
  readonly #stopping = new AbortController();

  constructor(options: RenewalOptions) {
    this.#options = options;
    this.#credentials = options.first;
    this.#schedule(this.#leftMs - AHEAD_MS);
  }

  /** Call this when the API responds with HTTP 401. */
  rejected(): void {
    // A rejection right after a renewal is ignored, because requests with the old credentials may still be in flight.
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

  /** Never rejects: a failure is reported through `onProblem` once the old credentials stop working. */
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
