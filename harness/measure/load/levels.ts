// How much the clients of --load do, and what holdfast tells them.
import type { ApiConnect, ClientIdentity } from '../../kube/client.ts';
import type { LoadMeasured } from '../../record/observations.ts';
import { UsageError } from '../../util/errors.ts';
import { unknownName } from '../../util/suggest.ts';

export interface LoadLevel {
  /** Requests per second, without watches. */
  readonly perS: number;
  /** ConfigMaps of 2 KiB that exist all the time, besides the leases. */
  readonly objects: number;
  /** Open watches. */
  readonly watches: number;
}

export const LOAD_LEVELS = {
  light: { perS: 10, objects: 100, watches: 5 },
  busy: { perS: 50, objects: 1_000, watches: 20 },
  heavy: { perS: 200, objects: 5_000, watches: 50 },
} as const satisfies Record<string, LoadLevel>;

export interface Load extends LoadLevel {
  /** As given: "busy" or "200/s". */
  readonly name: string;
  /** Secrets of 2 KiB that no request touches, but etcd and the caches of apiservers keep. */
  readonly stored: number;
}

const MOST_PER_S = 2_000;
/** Half a gigabyte in etcd, whose default quota is two. */
export const MOST_OBJECTS = 200_000;

/**
 * @param text a level, or a rate such as "200/s"
 * @param objects in all; default: those that the clients work with
 * @throws UsageError with the levels
 */
export function loadFrom(text: string, objects?: number): Load {
  const level = levelOf(text);
  const working = Math.min(level.objects, objects ?? Infinity);
  return { name: text, ...level, objects: working, stored: (objects ?? working) - working };
}

function levelOf(text: string): LoadLevel {
  if (Object.hasOwn(LOAD_LEVELS, text)) return LOAD_LEVELS[text as keyof typeof LOAD_LEVELS];
  const [, rate] = /^(\d+)\/s$/.exec(text) ?? [];
  if (rate === undefined) throw unknownName('load', text, [...Object.keys(LOAD_LEVELS), '200/s']);
  const perS = Number(rate);
  if (perS < 1 || perS > MOST_PER_S)
    throw new UsageError(`load: found ${text}, expected 1/s to ${MOST_PER_S}/s`);
  // As in the levels.
  return { perS, objects: 20 * perS, watches: Math.ceil(perS / 4) };
}

/** "busy: 50 requests/s, 1000 objects, 20 watches" */
export function describeLoad({ name, perS, objects, stored, watches }: Load): string {
  return `${name}: ${perS} requests/s, ${objects + stored} objects, ${watches} watches`;
}

/** The first line on the standard input of the clients. They end with it. */
export interface LoadConfig extends Omit<Load, 'name'> {
  /** Server that clients of the cluster use. */
  readonly url: string;
  readonly serverName?: string | undefined;
  readonly caPem?: string | undefined;
  readonly client: ClientIdentity;
  readonly connect?: ApiConnect | undefined;
  /** Of a namespace that exists. */
  readonly namespace: string;
  /** The clients end by themselves after this time, even if holdfast is gone. */
  readonly maxDurationMs: number;
}

/** One line of output for every second. */
export type LoadReport = Omit<LoadMeasured, 'type' | 'atMs' | 'level' | 'perS'>;
