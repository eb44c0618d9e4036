// Describes weaknesses of the design: those that the fault exposed, and those that the configuration alone shows.
import { releaseFactsOf } from '../../domain/facts.ts';
import { mergeAndSortFindings } from '../../domain/finding.ts';
import { capabilityMeasuredBy, type CapabilityPrediction } from '../../model/prediction.ts';
import { lintTopology } from '../../lint/cluster/topology.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { groupBy } from '../../util/grouped.ts';
import { formatVerdictTimeRange, formatDuration, formatVerdictTime } from '../../util/text.ts';
import { type FaultSpan, faultSpans } from '../expectations/fault-spans.ts';
import { clusterFactsOfDescription } from '../../lint/cluster-facts.ts';
import { applyAllVrrpRules } from '../../lint/keepalived/instances.ts';
import { recordedCluster } from '../expectations/recorded-cluster.ts';
import { latestVrrpInstances, probeSeriesOf } from '../scenario-view.ts';
import { longestOutageOf, type Outage } from '../timelines/series.ts';
import { clipSpans, totalSpanMs } from '../timelines/span.ts';
import { arpTimelineOf, certainVipTimelineOf } from '../timelines/vip-view.ts';
import { describeRepairs, explainStaleArpEntry } from './repairs.ts';

/** Returns one sentence for each weakness: first what this scenario measured, then the weaknesses of the configuration. */
export function describeDesignWeaknesses(record: ScenarioRecord): readonly string[] {
  if (record.started.changedByOthers) return [];
  const spans = faultSpans(record);
  const proven =
    'unknown' in spans
      ? []
      : [
          ...spans.flatMap((span) => describeConfirmedLosses(record, span)),
          ...describeVipSplits(record, spans),
        ];
  return [...new Set([...proven, ...describeMisdirectedClients(record), ...describeLintFindings(record)])];
}

/** A stale ARP entry is reported from this duration, which is longer than clients need to process a gratuitous ARP. */
const MIN_STALE_ARP_MS = 2_000;

/**
 * Describes stale ARP entries and holdfast's repairs. After a split, the remaining holder sends no gratuitous ARP, so clients keep sending
 * to the former holder.
 */
function describeMisdirectedClients(record: ScenarioRecord): string[] {
  const lostMs = arpTimelineOf(record)?.misledMs ?? 0;
  const stale = `For ${formatVerdictTime(lostMs)} a client kept sending to a host that no longer held the VIP, while another host did: ${explainStaleArpEntry(record).join(' ')}`;
  return [
    ...(lostMs >= MIN_STALE_ARP_MS ? [stale] : []),
    ...describeRepairs(record).map(({ explanation }) => explanation),
  ];
}

function describeLintFindings({ run, events }: ScenarioRecord): string[] {
  const { hasInsecurePort } = releaseFactsOf(run.topology);
  const instances = latestVrrpInstances(events);
  return mergeAndSortFindings([
    ...lintTopology(run.topology, recordedCluster({ run, events }).etcd),
    ...applyAllVrrpRules(instances, undefined, clusterFactsOfDescription(run.topology)),
  ])
    .filter(({ severity, id }) => severity !== 'note' && !(hasInsecurePort && id === 'check-insecure-port'))
    .map(
      ({ severity, what, consequence, remedy }) =>
        `Design ${severity}: ${what}: ${consequence}. Remedy: ${remedy}.`,
    );
}

const LOST_CAPABILITY_LABELS: ReadonlyMap<string, string> = new Map([
  ['api-write', 'Writes'],
  ['api-read', 'Reads with quorum'],
  ['api', 'Requests to the API'],
]);

/** Describes the predicted losses that really occurred, with their duration. */
function describeConfirmedLosses(record: ScenarioRecord, span: FaultSpan): string[] {
  const broken = span.predictions.filter(({ works }) => works === false);
  const findings = broken.flatMap((prediction) => {
    const what = LOST_CAPABILITY_LABELS.get(prediction.capability);
    const outage = what === undefined ? undefined : longestOutageInSpan(record, prediction, span);
    if (!outage) return [];
    return [
      `${what} failed for ${formatVerdictTimeRange(outage.lowerMs, outage.upperMs)}, because ${prediction.because}.`,
    ];
  });
  return [...findings, ...describeMisleadingHealth(record, broken, span)];
}

/** Returns the longest outage of the capability during the fault, including the time for healing and recovery. */
function longestOutageInSpan(
  record: ScenarioRecord,
  { capability }: CapabilityPrediction,
  span: FaultSpan,
): Outage | undefined {
  const outages = probeSeriesOf(record)
    .filter(({ definition }) => capabilityMeasuredBy(definition) === capability)
    .flatMap((series) => series.outages)
    .filter(({ startMs, lastFailedMs }) => startMs <= span.untilMs && lastFailedMs >= span.fromMs);
  return longestOutageOf(outages);
}

/**
 * Describes how long health endpoints reported success while all writes failed. During that time, load balancers keep sending clients to
 * these apiservers.
 */
function describeMisleadingHealth(
  record: ScenarioRecord,
  broken: readonly CapabilityPrediction[],
  span: FaultSpan,
): string[] {
  const prediction = broken.find(({ capability }) => capability === 'api-write');
  const writes = prediction && longestOutageInSpan(record, prediction, span);
  if (!writes) return [];
  const useless = broken.map(({ capability }) => capability);
  const apiservers = probeSeriesOf(record).filter(
    ({ definition }) =>
      definition.capability === 'apiserver' && useless.includes(capabilityMeasuredBy(definition)),
  );
  const byEndpoint = groupBy(apiservers, ({ definition }) => new URL(definition.url).pathname);
  const times = [...byEndpoint].flatMap(([endpoint, series]) => {
    const lags = series.map(({ samples }) => {
      const during = samples.filter(({ atMs }) => atMs >= writes.startMs && atMs <= writes.lastFailedMs);
      const failedAt = during.findIndex(({ ok }) => !ok);
      const misleading = failedAt === -1 ? during : during.slice(0, failedAt);
      return (misleading.at(-1)?.atMs ?? 0) - writes.startMs;
    });
    const longestMs = Math.max(0, ...lags);
    return longestMs === 0 ? [] : [`${endpoint} for ${formatDuration(longestMs)}`];
  });
  if (times.length === 0) return [];
  return [`While no write succeeded, apiservers still reported that they were healthy: ${times.join(', ')}.`];
}

/**
 * Describes how long two hosts held the VIP, in one sentence for all faults with the same reason. Each fault's time lasts until the next
 * fault.
 */
function describeVipSplits(record: ScenarioRecord, spans: readonly FaultSpan[]): string[] {
  const twice = certainVipTimelineOf(record).stretches.filter(({ holders }) => holders.length > 1);
  const splits = spans.flatMap(({ fromMs, predictions }, index) => {
    const unique = predictions.find(
      ({ capability, works }) => capability === 'vip-unique' && works === false,
    );
    const twiceMs = totalSpanMs(clipSpans(twice, { fromMs, toMs: spans[index + 1]?.fromMs ?? Infinity }));
    return unique && twiceMs > 0 ? [{ twiceMs, because: unique.because }] : [];
  });
  return [...groupBy(splits, ({ because }) => because)].map(([because, same]) => {
    const timesMs = same.map(({ twiceMs }) => twiceMs);
    const longestMs = Math.max(...timesMs);
    const length =
      same.length === 1
        ? formatVerdictTime(longestMs)
        : `${formatVerdictTimeRange(Math.min(...timesMs), longestMs)}, ${same.length} times`;
    return `Two hosts held the VIP at the same time for ${length}: ${because}.`;
  });
}
