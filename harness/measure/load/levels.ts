// The load levels of --load, and the configuration that holdfast sends to the load clients.
import type { TlsConnectOptions, ClientIdentity } from '../../kube/client.ts';
import type { LoadMeasured } from '../../record/observations.ts';
import { UsageError } from '../../util/errors.ts';
import { unknownNameError } from '../../util/suggest.ts';

export interface LoadLevel {
  /** Requests per second, without watches. */
  readonly perS: number;
  /** The number of 2 KiB ConfigMaps that exist at any time. Leases are not counted. */
  readonly objects: number;
  /** The number of watches that stay open. */
  readonly watches: number;
}

export const LOAD_LEVELS = {
  light: { perS: 10, objects: 100, watches: 5 },
  busy: { perS: 50, objects: 1_000, watches: 20 },
  heavy: { perS: 200, objects: 5_000, watches: 50 },
} as const satisfies Record<string, LoadLevel>;

export interface ApiLoad extends LoadLevel {
  /** The load as the user wrote it, such as "busy" or "200/s". */
  readonly name: string;
  /** The number of 2 KiB Secrets that no request touches. They only take up space in etcd and in the apiservers' caches. */
  readonly stored: number;
}

const MAX_REQUESTS_PER_S = 2_000;
/** This many objects take half a gigabyte in etcd, whose default quota is two gigabytes. */
export const MAX_LOAD_OBJECTS = 200_000;

/**
 * @param text the name of a level, or a rate such as "200/s"
 * @param objects the total number of objects; by default, only the objects that the clients work with
 * @throws UsageError that lists the levels
 */
export function parseLoad(text: string, objects?: number): ApiLoad {
  const level = parseLoadLevel(text);
  const working = Math.min(level.objects, objects ?? Infinity);
  return { name: text, ...level, objects: working, stored: (objects ?? working) - working };
}

function parseLoadLevel(text: string): LoadLevel {
  if (Object.hasOwn(LOAD_LEVELS, text)) return LOAD_LEVELS[text as keyof typeof LOAD_LEVELS];
  const [, rate] = /^(\d+)\/s$/.exec(text) ?? [];
  if (rate === undefined) throw unknownNameError('load', text, [...Object.keys(LOAD_LEVELS), '200/s']);
  const perS = Number(rate);
  if (perS < 1 || perS > MAX_REQUESTS_PER_S)
    throw new UsageError(`load: found ${text}, expected 1/s to ${MAX_REQUESTS_PER_S}/s`);
  // Objects and watches scale with the rate, roughly as in the named levels.
  return { perS, objects: 20 * perS, watches: Math.ceil(perS / 4) };
}

/** Returns a text such as "busy: 50 requests/s, 1000 objects, 20 watches". */
export function describeLoad({ name, perS, objects, stored, watches }: ApiLoad): string {
  return `${name}: ${perS} requests/s, ${objects + stored} objects, ${watches} watches`;
}

/** The configuration of the load clients, sent as the first line of their stdin. The clients exit when stdin closes. */
export interface LoadClientConfig extends Omit<ApiLoad, 'name'> {
  /** The API URL that clients of the cluster use. */
  readonly url: string;
  readonly serverName?: string | undefined;
  readonly caPem?: string | undefined;
  readonly client: ClientIdentity;
  readonly connect?: TlsConnectOptions | undefined;
  /** The namespace for the clients' objects, which must already exist. */
  readonly namespace: string;
  /** The clients end by themselves after this time, even if holdfast is gone. */
  readonly maxDurationMs: number;
}

/** The statistics that the load clients print once per second. */
export type LoadReport = Omit<LoadMeasured, 'type' | 'atMs' | 'level' | 'perS'>;
