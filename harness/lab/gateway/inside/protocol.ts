// What the two parts of the gateway tell each other, over HTTP/2 on the standard streams of the part inside the lab.

/** The address that a host asked for. */
export const URL_HEADER = 'holdfast-url';
/** Set in place of a request that never came about, with the reason. */
export const PROBLEM_HEADER = 'holdfast-problem';

export const GATEWAY_FOLDER = '/etc/holdfast/gateway';
export const AUTHORITY_PATH = `${GATEWAY_FOLDER}/authority.crt`;
export const [AUTHORITY_KEY, SITE_KEY] = [`${GATEWAY_FOLDER}/authority.key`, `${GATEWAY_FOLDER}/site.key`];
/** The firewall of the gateway's machine leads connections to any port here. */
export const GATEWAY_PORT = 3128;

export interface InsideSettings {
  /** The address that every unknown name gets. */
  readonly address: string;
  /** The address of each name of the lab. */
  readonly names: Readonly<Record<string, string>>;
  /** The key `downloads`. */
  readonly listed: readonly string[];
}
