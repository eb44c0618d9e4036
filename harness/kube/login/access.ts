// Connects to a cluster as its kubeconfig specifies, through a proxy if necessary, and renews the credentials.
import { isDeepStrictEqual } from 'node:util';
import { type BackOffPolicy, backOffDelayMs } from '../../util/back-off.ts';
import { asError, explainError } from '../../util/errors.ts';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { type ApiConnection, type ClientIdentity, KubeClient } from '../client.ts';
import { type KubeconfigCredentials, loadCurrentCredentials } from './credentials.ts';
import type { KubeconfigChoice } from './kubeconfig-choice.ts';
import { type KubeconfigServer, serverOfCurrentContext, readKubeconfig } from './kubeconfig.ts';
import { openApiProxyTunnel } from './proxy.ts';

export interface KubeconfigConnection {
  readonly server: KubeconfigServer;
  readonly client: KubeClient;
  /** The connection settings for the prober, which opens its own connections. */
  readonly config: Pick<ApiConnection, 'caPem' | 'client' | 'connect'>;
  readonly credentials: KubeconfigCredentials;
  /** The name or address that this machine connects to, which is either the API or a proxy. */
  readonly target: string;
  close(): void;
}

/**
 * Opens a connection to the API. A credential plugin may prompt the user to log in.
 * @throws UsageError or EnvironmentError
 */
export async function connectWithKubeconfig(choice: KubeconfigChoice): Promise<KubeconfigConnection> {
  const server = serverOfCurrentContext(readKubeconfig(choice));
  const { caPem, isInsecure, proxy, url } = server;
  const credentials = await loadCurrentCredentials(choice, true);
  const tunnel = proxy === undefined ? undefined : await openApiProxyTunnel(proxy, new URL(url));
  const connect = {
    ...(tunnel && { path: tunnel.path }),
    ...(isInsecure && { rejectUnauthorized: false as const }),
  };
  const config = { caPem, client: credentials, ...(Object.keys(connect).length > 0 && { connect }) };
  const client = new KubeClient({ url, serverName: server.serverName, ...config });
  const close = (): void => [client, tunnel].forEach((one) => one?.close());
  return { server, client, credentials, config, target: hostnameOfUrl(new URL(proxy ?? url)), close };
}

/** Credentials are renewed this long before they expire. */
const RENEW_BEFORE_EXPIRY_MS = 60_000;
/** The minimum time between two renewal attempts. Many plugins return the same token until it has expired. */
const MIN_RENEWAL_INTERVAL_MS = 5_000;
/** The back-off between attempts while the login has expired. It is long because some plugins open a browser each time. */
const FAILED_RENEWAL_BACKOFF: BackOffPolicy = { baseMs: 10_000, maxMs: 60_000 };
/** Delays are capped at one day, because Node.js timers overflow after about 24 days. */
const MAX_TIMER_DELAY_MS = 24 * 3_600_000;

export interface CredentialRenewerOptions {
  readonly choice: KubeconfigChoice;
  readonly first: KubeconfigCredentials;
  readonly onRenewed: (client: ClientIdentity) => void;
  /** Called once each time the login expires and cannot be renewed. */
  readonly onProblem: (text: string) => void;
}

/**
 * Renews credentials before they expire. It also renews them when the API rejects them, because not all credentials state their expiry
 * time.
 */
export class CredentialRenewer {
  readonly #options: CredentialRenewerOptions;
  #timer: NodeJS.Timeout | undefined;
  #credentials: KubeconfigCredentials;
  #lastAttemptMs = -Infinity;
  /** The number of consecutive attempts that produced no new credentials after the old ones stopped working. */
  #failedAttempts = 0;
  #isRejected = false;
  #isRenewing = false;
  readonly #stopping = new AbortController();

  constructor(options: CredentialRenewerOptions) {
    this.#options = options;
    this.#credentials = options.first;
    this.#schedule(this.#msUntilExpiry - RENEW_BEFORE_EXPIRY_MS);
  }

  /** Call this when the API responds with HTTP 401. */
  rejected(): void {
    // A rejection right after a renewal is ignored, because requests with the old credentials may still be in flight.
    if (this.#isRejected || performance.now() - this.#lastAttemptMs < MIN_RENEWAL_INTERVAL_MS) return;
    this.#isRejected = true;
    this.#schedule(0);
  }

  stop(): void {
    this.#stopping.abort();
    clearTimeout(this.#timer);
  }

  get #msUntilExpiry(): number {
    return this.#credentials.expiresMs - Date.now();
  }

  #schedule(waitMs: number): void {
    clearTimeout(this.#timer);
    if (this.#stopping.signal.aborted || this.#isRenewing) return;
    const pauseMs =
      this.#failedAttempts === 0
        ? MIN_RENEWAL_INTERVAL_MS
        : backOffDelayMs(FAILED_RENEWAL_BACKOFF, this.#failedAttempts);
    const earliestMs = this.#lastAttemptMs + pauseMs - performance.now();
    const limitedMs = Math.min(MAX_TIMER_DELAY_MS, Math.max(0, waitMs, earliestMs));
    this.#timer = setTimeout(() => void this.#renew(), limitedMs);
  }

  /** Never rejects: a failure is reported through `onProblem` once the old credentials stop working. */
  async #renew(): Promise<void> {
    const { choice, onRenewed, onProblem } = this.#options;
    this.#isRenewing = true;
    const next = await loadCurrentCredentials(choice, false, this.#stopping.signal).catch(asError);
    this.#isRenewing = false;
    this.#lastAttemptMs = performance.now();
    if (this.#stopping.signal.aborted) return;
    if (!(next instanceof Error) && !isDeepStrictEqual(next, this.#credentials)) {
      this.#credentials = next;
      this.#failedAttempts = 0;
      onRenewed(next);
    } else if (this.#isRejected || this.#msUntilExpiry <= 0) {
      const why = next instanceof Error ? explainError(next) : 'log in again if they have expired';
      if (this.#failedAttempts === 0) onProblem(`the API rejects the credentials: ${why}`);
      this.#failedAttempts += 1;
    }
    this.#isRejected = false;
    this.#schedule(this.#msUntilExpiry - RENEW_BEFORE_EXPIRY_MS);
  }
}
