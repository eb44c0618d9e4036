// What a probe is, what it is given, and how scenarios select it.
import type { Description } from '../../domain/description.ts';
import type { ProbeDefinition } from '../../record/observations.ts';
import type { SeriesRequest } from './from-nodes.ts';

export type Cadence = Pick<ProbeDefinition, 'intervalMs' | 'timeoutMs'>;

/** The cluster to be probed. */
export interface ProbeContext {
  readonly topology: Description;
  /** Service address of the workload; without it the service is not probed from pods. */
  readonly serviceAddress?: string | undefined;
  /** Address of the Service "kubernetes". */
  readonly apiServiceAddress?: string | undefined;
  /** Address of the cluster DNS, if there is one. */
  readonly dnsAddress?: string | undefined;
  /** Whether the cluster runs the pods of the probe `new-pod`. */
  readonly runsNewPods?: boolean | undefined;
  /** Path of the collection to which probes write. Default: that in the namespace of runs. */
  readonly records?: string;
  /** Set if holdfast may not write to the cluster: an object that exists, which the probes read instead of their own. */
  readonly readOnly?: ReadableObject;
}

export interface ReadableObject {
  /** Path of its collection. */
  readonly collection: string;
  readonly name: string;
  /** It need not exist, because it is read as a list. */
  readonly isListed?: true;
  /** The user may read nothing, so /readyz has to stand for the requests of clients. */
  readonly isForbidden?: true;
}

export function pathOf({ collection, name, isListed }: ReadableObject): string {
  return isListed ? `${collection}?fieldSelector=metadata.name%3D${name}` : `${collection}/${name}`;
}

export interface Probe {
  /** `<host>` or `<node>` stands for one series per host, with its name. */
  readonly name: string;
  /** One sentence; printed by `holdfast list`. */
  readonly summary: string;
  /** Default: FULL_PACE. */
  readonly cadence?: Cadence;
  series(context: ProbeContext): readonly SeriesRequest[];
}

/**
 * The probe settings of a scenario. Names are those of probes, as printed by `holdfast list` ("apiserver-<host>"), or of single
 * series ("apiserver-10-10-102-91.master"). The interval and timeout apply to all probes but new-pod and api-read-patient.
 */
export interface ProbeSelection extends Partial<Cadence> {
  /** Default: all. */
  readonly only?: readonly string[];
  readonly without?: readonly string[];
  /** Applies to single probes or series; a series takes precedence over its probe. */
  readonly each?: Readonly<Record<string, Partial<Cadence>>>;
}

const SELDOM = { intervalMs: 250 };

/** For scenarios that test the workload: probes the API less often, because starting pods need all the cores of a small machine. */
export const WORKLOAD_FIRST: ProbeSelection = {
  without: ['api-vip-new-h2', 'api-vip-reused-h2', 'apiserver-<host>-livez'],
  each: {
    'api-vip-new': SELDOM,
    'api-vip-reused': SELDOM,
    'api-read-quorum': SELDOM,
    'api-read-cached': SELDOM,
    'api-write': SELDOM,
    'apiserver-<host>': SELDOM,
  },
};
