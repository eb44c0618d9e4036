// Describes the interruptions that clients saw. Outages of several probes with the same cause count as one interruption.
import { clientCapabilityOf } from '../../../judge/timeline/clients.ts';
import type { OutageResult, ProbeResult, ScenarioResult } from '../../../judge/result/result.ts';
import { longestOutageOf } from '../../../judge/timeline/streaks.ts';
import { mayHaveBrokenLimit } from '../../../judge/verdict/violations/violations.ts';
import { API_CLIENT_SERIES_FILTERS } from '../../../record/live-state.ts';

/**
 * The description of an outage for each kind of probe. Probes that are not listed serve to explain outages, and do not represent clients.
 */
const OUTAGE_TEXT_BY_PROBE: readonly (readonly [
  isIncluded: (probe: ProbeResult) => boolean,
  what: string,
])[] = [
  [API_CLIENT_SERIES_FILTERS.api, 'the API was down'],
  [({ capability, connection }) => capability === 'api' && connection === 'new', 'HTTP/2 connections failed'],
  [({ capability }) => capability === 'api', 'kept connections failed'],
  // This entry also covers reads on persistent connections.
  [API_CLIENT_SERIES_FILTERS['api-read'], 'reads from etcd failed'],
  [({ capability }) => capability === 'api-read', "reads from the apiserver's cache failed"],
  [API_CLIENT_SERIES_FILTERS['api-write'], 'writes failed'],
  [({ capability }) => capability === 'api-watch', 'watches were interrupted'],
  [({ capability }) => capability === 'scheduling', 'new pods did not start'],
];

/** Outages of different clients belong to the same interruption if they are at most this far apart, which is one request timeout. */
const SAME_INTERRUPTION_GAP_MS = 1_000;
/**
 * Outages of pods that are at most this far apart count as one. Each new connection can reach a different endpoint, so pods fail
 * intermittently until all endpoints are healthy.
 */
const SAME_POD_INTERRUPTION_GAP_MS = 10_000;
/** The description of an outage for each capability that is measured from pods. */
const POD_PROBE_OUTAGE_TEXTS = [
  ['pod-api', 'could not reach the API'],
  ['dns', 'got no answer from the cluster DNS'],
  ['service', 'could not reach a Service'],
] as const;

/** Wrong credentials, missing rights, and throttling. */
const REJECTIONS: readonly (number | undefined)[] = [401, 403, 429];

export interface ClientInterruption extends OutageResult {
  /** A description such as "the API was down" or "pods on cp-1 could not reach the API". */
  readonly what: string;
  /** The description without node names, by which interruptions are grouped. */
  readonly kind: string;
  /** Set if the interrupted service does not depend on an apiserver. */
  readonly isService?: true;
}

/**
 * Returns the interruptions in order of time. If new connections to the API failed, simultaneous outages of other API clients are not
 * listed separately.
 */
export function findClientInterruptions(result: ScenarioResult): ClientInterruption[] {
  const { probes } = result;
  const outages = result.outages;
  const found: ClientInterruption[] = [];
  for (const [isIncluded, what] of OUTAGE_TEXT_BY_PROBE) {
    const names = probes.filter(isIncluded).map(({ name }) => name);
    const own = outages.filter(({ probe }) => names.includes(probe));
    for (const outage of own)
      if (
        !found.some(
          (one) =>
            isSameInterruption(one, outage) &&
            (mayHaveBrokenLimit(one, result) || !mayHaveBrokenLimit(outage, result)),
        )
      )
        found.push({
          ...outage,
          what: isIncluded === API_CLIENT_SERIES_FILTERS.api ? refineOutageText(what, outage) : what,
          kind: what,
        });
  }
  const services = probes.filter(({ capability }) => capability === 'own').map(({ name }) => name);
  const others = outages.filter(({ probe }) => services.includes(probe));
  const isService = true;
  const down = others.map((outage) => {
    const what = `${outage.probe} was down`;
    return { ...outage, what, kind: what, isService } as const;
  });
  const inside = POD_PROBE_OUTAGE_TEXTS.flatMap(([capability, what]) =>
    interruptionsSeenByPods(
      outages,
      probes.filter((one) => clientCapabilityOf(one) === capability && (one.from ?? one.host)),
      what,
    ),
  );
  return [...found, ...down, ...inside].toSorted((one, other) => one.startMs - other.startMs);
}

/** Groups the outages that pods on different nodes saw at about the same time. The longest outage represents each group. */
function interruptionsSeenByPods(
  outages: readonly OutageResult[],
  probes: readonly ProbeResult[],
  what: string,
): ClientInterruption[] {
  const nodeOf = new Map(probes.map(({ name, host, from = host }) => [name, from]));
  const groups: OutageResult[][] = [];
  let untilMs = -Infinity;
  for (const outage of outages.toSorted((one, other) => one.startMs - other.startMs)) {
    if (!nodeOf.has(outage.probe)) continue;
    if (outage.startMs > untilMs + SAME_POD_INTERRUPTION_GAP_MS) groups.push([]);
    groups.at(-1)?.push(outage);
    untilMs = Math.max(untilMs, outage.endMs ?? Infinity);
  }
  return groups.flatMap((group) => {
    const longest = longestOutageOf(group);
    if (!longest) return [];
    const node = nodeOf.get(longest.probe) ?? '';
    const nodes = new Set(group.map(({ probe }) => nodeOf.get(probe))).size;
    const text = nodes === 1 ? `pods on ${node} ${what}` : `pods on ${nodes} nodes ${what}, on ${node}`;
    const kind = `pods ${what}`;
    return [
      {
        ...longest,
        what: text,
        kind,
        ...(probes.some((one) => clientCapabilityOf(one) !== 'pod-api') && { isService: true as const }),
      },
    ];
  });
}

/**
 * Replaces "was down" with a more precise phrase if the API only timed out or rejected requests, because it is then not known to be down.
 */
function refineOutageText(otherwise: string, outage: OutageResult): string {
  const { failureKind, failureKinds = [], status } = outage;
  if (failureKind === 'timeout' && status === undefined && !failureKinds.includes('refused'))
    return 'the API did not answer';
  return REJECTIONS.includes(status) ? 'the API refused requests' : otherwise;
}

/** Whether two outages overlap closely enough to be one interruption. A much longer outage counts as a separate interruption. */
function isSameInterruption(
  one: OutageResult,
  { startMs, endMs = Infinity, lowerMs }: OutageResult,
): boolean {
  const isLonger = lowerMs > (one.upperMs ?? Infinity) + 2 * SAME_INTERRUPTION_GAP_MS;
  return (
    !isLonger &&
    one.startMs <= endMs + SAME_INTERRUPTION_GAP_MS &&
    startMs <= (one.endMs ?? Infinity) + SAME_INTERRUPTION_GAP_MS
  );
}
