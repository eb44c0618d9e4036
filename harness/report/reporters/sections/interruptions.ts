// What clients missed, in words: the outages of several series with the same cause count once.
import type { DisruptionResult } from '../../../judge/outage-schema.ts';
import type { OutageResult, ProbeResult, ScenarioResult } from '../../../judge/result.ts';
import { disruptionsIn } from '../../../judge/results/outage-results.ts';
import { longestOf } from '../../../judge/timelines/series.ts';
import { API_CLIENTS } from '../../../record/live-state.ts';
import { isUnanswered } from '../digest.ts';

/** What each probe stands for. One that is not listed explains outages instead of measuring what clients see. */
const CLIENTS: readonly (readonly [isIncluded: (probe: ProbeResult) => boolean, what: string])[] = [
  [API_CLIENTS.api, 'the API was down'],
  [({ capability, connection }) => capability === 'api' && connection === 'new', 'HTTP/2 connections failed'],
  [({ capability }) => capability === 'api', 'kept connections failed'],
  // On kept connections, too.
  [API_CLIENTS['api-read'], 'reads from etcd failed'],
  [({ capability }) => capability === 'api-read', "reads from the apiserver's cache failed"],
  [API_CLIENTS['api-write'], 'writes failed'],
  [({ capability }) => capability === 'api-watch', 'watches were interrupted'],
  [({ capability }) => capability === 'scheduling', 'new pods did not start'],
];

/** Of the same interruption, outages of different clients begin and end at most this long apart: a timeout. */
const APART_MS = 1_000;
/** Each new connection can reach another endpoint, so pods often fail again and again until all lead to a healthy one. */
const PODS_APART_MS = 10_000;
const KUBERNETES = 'kubernetes-from-';
/** Series in pods, without the node, and what their outages mean. */
const INSIDE = [
  [KUBERNETES, 'could not reach the API'],
  ['dns-from-', 'got no answer from the cluster DNS'],
  ['service-from-', 'could not reach a Service'],
] as const;

/** Wrong credentials, missing rights, and throttling. */
const REJECTIONS: readonly (number | undefined)[] = [401, 403, 429];

export interface Interruption extends DisruptionResult {
  /** "the API was down", "pods on cp-1 could not reach the API" */
  readonly what: string;
  /** The same without nodes. */
  readonly kind: string;
  /** It needs no apiserver. */
  readonly isService?: true;
}

/** In order of time. If new connections to the API failed, other clients of it failed for the same reason. */
export function interruptions(result: ScenarioResult): Interruption[] {
  const { probes } = result;
  const outages = disruptionsIn(result);
  const found: Interruption[] = [];
  for (const [isIncluded, what] of CLIENTS) {
    const names = probes.filter(isIncluded).map(({ name }) => name);
    const own = outages.filter(({ probe }) => names.includes(probe));
    for (const outage of own)
      if (
        !found.some((one) => isSame(one, outage) && (isDeciding(one, result) || !isDeciding(outage, result)))
      )
        found.push({
          ...outage,
          what: isIncluded === API_CLIENTS.api ? wording(what, outage) : what,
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
  const inside = INSIDE.flatMap(([series, what]) => inPods(outages, series, what));
  return [...found, ...down, ...inside].toSorted((one, other) => one.startMs - other.startMs);
}

/** What pods on all nodes missed at about the same time, with the longest outage. */
function inPods(outages: readonly DisruptionResult[], series: string, what: string): Interruption[] {
  const groups: DisruptionResult[][] = [];
  let untilMs = -Infinity;
  for (const outage of outages.toSorted((one, other) => one.startMs - other.startMs)) {
    if (!outage.probe.startsWith(series)) continue;
    if (outage.startMs > untilMs + PODS_APART_MS) groups.push([]);
    groups.at(-1)?.push(outage);
    untilMs = Math.max(untilMs, outage.endMs ?? Infinity);
  }
  return groups.flatMap((group) => {
    const longest = longestOf(group);
    if (!longest) return [];
    const node = longest.probe.slice(series.length);
    const nodes = new Set(group.map(({ probe }) => probe)).size;
    const text = nodes === 1 ? `pods on ${node} ${what}` : `pods on ${nodes} nodes ${what}, on ${node}`;
    const kind = `pods ${what}`;
    return [{ ...longest, what: text, kind, ...(series !== KUBERNETES && { isService: true as const }) }];
  });
}

/** It broke a limit, or may have. */
export function isDeciding(disruption: DisruptionResult, { violations, undecided }: ScenarioResult): boolean {
  return (violations ?? undecided ?? []).some(
    ({ check, probe, moment, measured }) =>
      check === 'limits-kept' &&
      measured &&
      probe === disruption.probe &&
      moment?.fromMs === disruption.startMs,
  );
}

/** An API that is only silent, or that rejects requests, is not known to be down. */
function wording(otherwise: string, outage: DisruptionResult): string {
  if (isUnanswered(outage) && !outage.failureKinds?.includes('refused')) return 'the API did not answer';
  return REJECTIONS.includes(outage.status) ? 'the API refused requests' : otherwise;
}

/** One that lasted much longer is another interruption. */
function isSame(one: OutageResult, { startMs, endMs = Infinity, lowerMs }: OutageResult): boolean {
  const isLonger = lowerMs > (one.upperMs ?? Infinity) + 2 * APART_MS;
  return !isLonger && one.startMs <= endMs + APART_MS && startMs <= (one.endMs ?? Infinity) + APART_MS;
}
