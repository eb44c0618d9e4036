// Describes weaknesses of the design: those that the fault exposed, and those that the configuration alone shows.
import { releaseFactsOf } from '../../domain/facts.ts';
import { mergeAndSortFindings } from '../../domain/finding.ts';
import { clusterFactsOfDescription } from '../../lint/cluster-facts.ts';
import { lintTopology } from '../../lint/cluster/topology.ts';
import { applyAllVrrpRules } from '../../lint/keepalived/instances.ts';
import { capabilityMeasuredBy } from '../../model/prediction.ts';
import { API_ACCESS_CAPABILITIES } from '../../record/capabilities.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { formatDuration, formatVerdictTime } from '../../util/text.ts';
import { isApplicationOnOwnDesign } from '../timeline/application.ts';
import { faultPhases, type ScenarioPhase } from '../promise/expectations/predictions.ts';
import { recordedCluster } from '../promise/expectations/recorded-cluster.ts';
import { OPEN_CONNECTIONS } from '../timeline/clients.ts';
import type { ScenarioResult } from '../result/result.ts';
import { latestVrrpInstances, probeSeriesOf } from '../timeline/scenario-view.ts';
import { longestOutageOf } from '../timeline/streaks.ts';
import { arpTimelineOf } from '../timeline/vip-view.ts';
import { describeRepairs, explainStaleArpEntry } from '../verdict/repairs.ts';

/** Returns one sentence for each weakness: first what this scenario measured, then the weaknesses of the configuration. */
export function describeDesignWeaknesses(record: ScenarioRecord): readonly string[] {
  if (record.started.changedByOthers ?? isApplicationOnOwnDesign(record)) return [];
  const proven = faultPhases(record).flatMap((phase) => describeMisleadingHealth(record, phase));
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

/** Describes the losses of the account that the design predicts: parts of the API until the repair, and two holders of the VIP. */
export function describeConfirmedLosses({ impact = [], expectations = [] }: ScenarioResult): string[] {
  const lost = impact.flatMap(({ clients }) =>
    clients.filter((one) => one.outcome === 'lost' && one.client !== OPEN_CONNECTIONS),
  );
  const sentences = lost.flatMap(({ client, capability, reason }) =>
    API_ACCESS_CAPABILITIES.has(capability) && reason
      ? `${client} failed until the repair, because ${reason}.`
      : [],
  );
  const split = expectations.find(
    ({ capability, expected }) => capability === 'vip-unique' && expected === 'must-fail',
  );
  const twiceMs = impact.reduce((sum, { twoHoldersMs = 0 }) => sum + twoHoldersMs, 0);
  if (split && twiceMs > 0)
    sentences.push(
      `Two hosts held the VIP at the same time for ${formatVerdictTime(twiceMs)}: ${split.reason}`,
    );
  return [...new Set(sentences)];
}

/**
 * Describes how long health endpoints reported success while all writes failed. During that time, load balancers keep sending clients to
 * these apiservers.
 */
function describeMisleadingHealth(record: ScenarioRecord, phase: ScenarioPhase): string[] {
  const useless = phase.predictions.flatMap(({ works, capability }) => (works === false ? capability : []));
  const { streaks = [] } =
    probeSeriesOf(record).find(({ definition }) => definition.capability === 'api-write') ?? {};
  const writes = longestOutageOf(
    streaks.filter((one) => one.startMs <= phase.untilMs && one.lastFailedMs >= phase.since.fromMs),
  );
  if (!writes || !useless.includes('api-write')) return [];
  const apiservers = probeSeriesOf(record).filter(
    ({ definition }) =>
      definition.capability === 'apiserver' && useless.includes(capabilityMeasuredBy(definition)),
  );
  const byEndpoint = Map.groupBy(apiservers, ({ definition }) => new URL(definition.url).pathname);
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
