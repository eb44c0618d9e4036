// A load balancer in front of the apiservers, as its configuration describes it.

export interface BalancerFile {
  /** The path of the configuration file, or "host:path" if it was read from a host. */
  readonly file: string;
  readonly program: 'HAProxy' | 'nginx';
  /** The hosts of the keepalived instances that run beside it. Absent if the file may be on any host. */
  readonly keepalivedHosts?: readonly string[];
  /** All backends that have servers, including backends for services other than the Kubernetes API. */
  readonly backends: readonly BalancerBackend[];
  /** The places where nginx passes HTTP requests to apiservers. They are no backends, because holdfast predicts nothing about them. */
  readonly httpProxies?: readonly { readonly name: string; readonly line: number }[];
  /** All ports on which the program listens. */
  readonly ports: readonly number[];
  /** HAProxy's default for verifying server certificates: "none" or "required". */
  readonly verify: string;
  /** Lines that cannot be interpreted from the file alone, for example because they contain variables. */
  readonly gaps: readonly { readonly line: number; readonly what: string }[];
  /** Lines that holdfast does not recognise, and other parts of the file that lint does not check. */
  readonly unjudged: readonly { readonly line: number; readonly what: string }[];
  /** The number of the first line that contains a template condition or loop. Absent if there is no such line. */
  readonly templateLine?: number;
  readonly refusals: readonly RejectedConfigLine[];
}

/** Whether no variable or template can hide a server or a port of the file. */
export function isReadCompletely({ gaps, templateLine }: BalancerFile): boolean {
  return gaps.length === 0 && templateLine === undefined;
}

/** A configuration line that prevents the load balancer from starting. */
export interface RejectedConfigLine {
  readonly line: number;
  readonly what: string;
  readonly remedy: string;
  /** Set if the line is rejected only by newer versions, or on some hosts. */
  readonly kind?: 'outdated' | 'unfinished' | 'needs-folder';
}

/** The HTTP statuses that an apiserver can return to a health check: ready (200), redirect (301), refused (4xx) or not ready (500). */
export const APISERVER_HEALTH_STATUSES = [200, 301, 400, 401, 403, 404, 500] as const;

export interface BalancerBackend {
  /** The name of HAProxy's backend or listen section, or of nginx's upstream. */
  readonly name: string;
  readonly line: number;
  readonly mode: string;
  readonly servers: readonly BackendServer[];
  readonly check: BalancerHealthCheck;
  /** The frontends that use this backend. A listen section is its own frontend. */
  readonly frontends: readonly BalancerFrontend[];
  /** The balancer closes a connection after this long without data. Infinity if no timeout is set. */
  readonly idleMs: number;
}

export interface BalancerFrontend {
  readonly name: string;
  /** The ports to which clients connect. */
  readonly ports: readonly number[];
  /** The addresses and ports on which the frontend listens. An empty address means all addresses. */
  readonly binds: readonly { readonly address: string; readonly port: number }[];
  /** Set if the address is the loopback, but `binds` lacks it because the port is a placeholder. */
  readonly isOnLoopback?: true;
  /** The connection limit, above which new clients have to wait. Absent if no limit is set. */
  readonly maxConnections?: number;
}

/** False for a frontend that listens only on the loopback, which no VIP leads to. */
export function servesOtherHosts({ binds, isOnLoopback }: BalancerFrontend): boolean {
  return binds.length === 0
    ? !isOnLoopback
    : binds.some(({ address }) => !/^(127\.|localhost$|\[?::1\]?$)/.test(address));
}

export interface BackendServer {
  readonly name: string;
  readonly line: number;
  /** The server's IP address or host name, without the port. */
  readonly address: string;
  /** Absent if the balancer reuses the port that the client connected to, or if the file does not give the port as a number. */
  readonly port?: number;
  readonly isChecked: boolean;
  /** The server whose health state this server copies, written as "backend/server", or as "server" within the same backend. */
  readonly tracks?: string;
  readonly isDisabled: boolean;
  /** Whether HAProxy opens its own TLS connection to the server for client traffic. */
  readonly usesTls: boolean;
  /** Whether health checks use TLS. A connect rule of the health check overrides this setting. */
  readonly checksTls: boolean;
  /** Whether health checks go to a different address or port than client traffic. */
  readonly isCheckedElsewhere: boolean;
  /** Whether HAProxy presents a client certificate to the server. */
  readonly hasCertificate: boolean;
  /** The server's `verify` option, or an empty string if the global default applies. Absent if the server has a CA file. */
  readonly verifyWithoutCa?: string;
  /**
   * Whether this entry may stand for several servers: it is a template, a placeholder, or the local apiserver of each host with this file.
   */
  readonly mayBeSeveral: boolean;
  /** The connection limit, above which new clients have to wait. Absent if no limit is set. */
  readonly maxConnections?: number;
  readonly sendsProxyHeader: boolean;
  /** Whether the balancer closes open connections when it marks the server down. */
  readonly endsSessions: boolean;
  /** The longest time until the balancer marks the server down if its host does not respond at all. */
  readonly silentMs: number;
  /** The longest time until the balancer marks the server down if it accepts connections but does not answer requests. */
  readonly hungMs: number;
}

export interface HealthCheckRequest {
  readonly method: string;
  readonly path: string;
  readonly version: string;
  /** The names of the request's headers, in lower case. */
  readonly headers: readonly string[];
}

export interface BalancerHealthCheck {
  /**
   * How the balancer checks a server:
   * - passive: it runs no check, but retries a failed client connection on the next server
   * - connection: it only opens a connection
   * - hello: it sends a TLS hello
   * - http: it sends an HTTP request
   * - other: it uses another protocol or an external program
   */
  readonly kind: 'passive' | 'connection' | 'hello' | 'http' | 'other';
  /** The request that an http check sends. Absent if the check sends no request, in which case it always fails. */
  readonly request?: HealthCheckRequest;
  /** The statuses from APISERVER_HEALTH_STATUSES that the check treats as success. */
  readonly accepts: readonly number[];
  /** An explicit connect rule of the health check, which overrides the server's own TLS and port settings. */
  readonly connect?: { readonly tls: boolean; readonly port?: string };
}
