// A load balancer in front of the apiservers, as its configuration describes it.

export interface BalancerFile {
  /** Its path, or "host:path". */
  readonly file: string;
  readonly program: 'HAProxy' | 'nginx';
  /** Those with servers, also of other services than the API. */
  readonly backends: readonly Backend[];
  /** All ports on which the program listens. */
  readonly ports: readonly number[];
  /** Whether the certificates of servers are verified by default: none or required. */
  readonly verify: string;
  /** Lines whose meaning the file alone does not show. */
  readonly gaps: readonly { readonly line: number; readonly what: string }[];
  /** Lines that holdfast does not know, and other parts that it does not judge. */
  readonly unjudged: readonly { readonly line: number; readonly what: string }[];
  /** The first line with a condition or loop of a template. */
  readonly templateLine?: number;
  readonly refusals: readonly Refusal[];
}

/** A line with which the program does not start. */
export interface Refusal {
  readonly line: number;
  readonly what: string;
  readonly remedy: string;
  /** Set if only newer versions refuse it. */
  readonly kind?: 'outdated' | 'unfinished';
}

/** What an apiserver answers to a health check: it is ready, it redirects or refuses the request, or it is not ready. */
export const API_STATUSES = [200, 301, 400, 401, 403, 404, 500] as const;

export interface Backend {
  /** The name of HAProxy's backend or listen section, or of nginx's upstream. */
  readonly name: string;
  readonly line: number;
  readonly mode: string;
  readonly servers: readonly Server[];
  readonly check: HealthCheck;
  /** The listen section itself, or the frontends that use this backend. */
  readonly frontends: readonly Frontend[];
  /** After this time without data a connection is closed; Infinity without timeouts. */
  readonly idleMs: number;
}

export interface Frontend {
  readonly name: string;
  /** Where clients connect. */
  readonly ports: readonly number[];
  /** The same with their addresses; an empty address stands for all. */
  readonly binds: readonly { readonly address: string; readonly port: number }[];
  /** Further clients have to wait. Absent: no limit is set. */
  readonly maxConnections?: number;
}

export interface Server {
  readonly name: string;
  readonly line: number;
  /** An address or a name, without the port. */
  readonly address: string;
  /** undefined: the port that the client connected to, or one that the file does not contain. */
  readonly port?: number;
  readonly isChecked: boolean;
  /** The server whose state it shares: "backend/server", or "server" in the same backend. */
  readonly tracks?: string;
  readonly isDisabled: boolean;
  /** Clients' data is encrypted by HAProxy. */
  readonly usesTls: boolean;
  /** Health checks use TLS, unless a connect rule decides. */
  readonly checksTls: boolean;
  /** Health checks go to another address or port than clients. */
  readonly isCheckedElsewhere: boolean;
  /** HAProxy has a client certificate. */
  readonly hasCertificate: boolean;
  /** Its option verify, unless it has a CA file. Empty: the global default. */
  readonly verifyWithoutCa?: string;
  /** A template, a placeholder, or the apiserver of each host that has this file. */
  readonly mayBeSeveral: boolean;
  /** Further clients have to wait. Absent: no limit. */
  readonly maxConnections?: number;
  readonly sendsProxyHeader: boolean;
  /** Connections are closed when the server is marked down. */
  readonly endsSessions: boolean;
  /** Longest time until a server that does not answer at all is marked down. */
  readonly silentMs: number;
  /** The same for a server that accepts connections and does not answer. */
  readonly hungMs: number;
}

export interface CheckRequest {
  readonly method: string;
  readonly path: string;
  readonly version: string;
  /** Names in lower case. */
  readonly headers: readonly string[];
}

export interface HealthCheck {
  /** passive: there is none, but clients that fail are sent to the next server. connection: only opens one. hello: sends a TLS hello itself. http: sends a request. other: another protocol or a program. */
  readonly kind: 'passive' | 'connection' | 'hello' | 'http' | 'other';
  /** Of kind http; undefined if no request is sent, so that every check fails. */
  readonly request?: CheckRequest;
  /** Those of an apiserver's statuses (API_STATUSES) with which the check succeeds. */
  readonly accepts: readonly number[];
  /** An explicit connect rule, which replaces the settings of the server. */
  readonly connect?: { readonly tls: boolean; readonly port?: string };
}
