// The types that define a probe, its view of the cluster, and a scenario's selection of probes.
import type { Description } from '../../domain/description.ts';
import type { ProbeDefinition } from '../../record/observations.ts';
import type { SeriesRequest } from './from-nodes.ts';

export type ProbeCadence = Pick<ProbeDefinition, 'intervalMs' | 'timeoutMs'>;

/** The cluster to be probed. */
export interface ProbeContext {
  readonly topology: Description;
  /** The address of the workload's Service. Without it, the Service is not probed from pods. */
  readonly serviceAddress?: string | undefined;
  /** Address of the Service "kubernetes". */
  readonly apiServiceAddress?: string | undefined;
  /** Address of the cluster DNS, if there is one. */
  readonly dnsAddress?: string | undefined;
  /** Whether the cluster runs the pods of the probe `new-pod`. */
  readonly runsNewPods?: boolean | undefined;
  /** The API path of the collection to which probes write. The default is the ConfigMaps in holdfast's namespace for runs. */
  readonly records?: string;
  /** Set if holdfast may not write to the cluster. The probes then read this object instead of an object of their own. */
  readonly readOnly?: ReadableObject;
}

export interface ReadableObject {
  /** The API path of the object's collection. */
  readonly collection: string;
  readonly name: string;
  /** Set if the object is read through a list with a field selector, so that it need not exist. */
  readonly isListed?: true;
  /** Set if the user may not read any object. The probes then request /readyz instead. */
  readonly isForbidden?: true;
}

export function readableObjectPath({ collection, name, isListed }: ReadableObject): string {
  return isListed ? `${collection}?fieldSelector=metadata.name%3D${name}` : `${collection}/${name}`;
}

export interface Probe {
  /** The probe's name. If it contains `<host>` or `<node>`, the probe has one series per host, with the host's name in that place. */
  readonly name: string;
  /** A one-sentence description, which `holdfast list` prints. */
  readonly summary: string;
  /** The probe's interval and timeout. The default is FULL_PROBE_PACE. */
  readonly cadence?: ProbeCadence;
  series(context: ProbeContext): readonly SeriesRequest[];
}

/**
 * The probe settings of a scenario. Names are those of probes, as printed by `holdfast list` ("apiserver-<host>"), or of single
 * series ("apiserver-10-10-102-91.master"). The interval and timeout apply to all probes but new-pod and api-read-patient.
 */
export interface ProbeSelection extends Partial<ProbeCadence> {
  /** The probes or series to run. By default, all of them run. */
  readonly only?: readonly string[];
  readonly without?: readonly string[];
  /** Intervals and timeouts for single probes or series, by name. The entry of a series takes precedence over the entry of its probe. */
  readonly each?: Readonly<Record<string, Partial<ProbeCadence>>>;
}

const REDUCED_RATE_CADENCE = { intervalMs: 250 };

/**
 * The probe selection for scenarios that test the workload. It probes the API less often, because starting pods needs all the cores of a
 * small machine.
 */
export const WORKLOAD_SCENARIO_PROBES: ProbeSelection = {
  without: ['api-vip-new-h2', 'api-vip-reused-h2', 'apiserver-<host>-livez'],
  each: {
    'api-vip-new': REDUCED_RATE_CADENCE,
    'api-vip-reused': REDUCED_RATE_CADENCE,
    'api-read-quorum': REDUCED_RATE_CADENCE,
    'api-read-cached': REDUCED_RATE_CADENCE,
    'api-write': REDUCED_RATE_CADENCE,
    'apiserver-<host>': REDUCED_RATE_CADENCE,
  },
};
