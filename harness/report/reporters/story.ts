// Converts the events of a scenario to the lines of its timeline in a report.
import { describeCommandEnd } from '../../judge/timeline/drill-view.ts';
import { isMaintenanceStep } from '../../judge/timeline/fault-labels.ts';
import type { OutageResult, ScenarioResult, VipMove } from '../../judge/result/result.ts';
import { eventsOfType, recordEndMs } from '../../judge/timeline/scenario-view.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { truncateMiddle } from '../../util/text.ts';
import type { TimelineEntry } from '../report.ts';
import { describeClusterChange, describeCommandEvent } from './cluster-change-text.ts';
import { describePartialOutage } from './digest.ts';

/** Returns the main events of the scenario, in order of time. */
export function scenarioTimelineEntries(record: ScenarioRecord, result: ScenarioResult): TimelineEntry[] {
  const outages = result.outages;
  const shown = result.probes.filter(({ capability }) =>
    result.changes ? capability !== 'control' : capability === 'api' || capability === 'own',
  );
  const lines: TimelineEntry[] = [
    ...faultTimelineEntries(result),
    ...eventsOfType(record.events, 'command').map((event) => ({
      atMs: event.atMs,
      text: describeCommandEvent(event),
    })),
    ...(result.drill?.commands ?? []).flatMap((command) => [
      {
        atMs: command.fromMs,
        text: `${command.name} starts${command.host === undefined ? '' : ` on ${command.host}`}`,
      },
      { atMs: command.toMs ?? recordEndMs(record), text: describeCommandEnd(command) },
    ]),
    ...outages.filter(({ probe }) => shown.some(({ name }) => name === probe)).flatMap(outageTimelineEntries),
    ...result.vip.moves.map(vipMoveTimelineEntry),
    ...nodeReadinessEntries(record),
    ...(result.changes ?? []).map((change) => ({
      atMs: change.atMs,
      text: describeClusterChange(change),
      ...(change.host !== undefined && { hosts: [change.host] }),
    })),
    ...eventsOfType(record.events, 'note')
      .filter(({ by }) => !result.changes || by === undefined)
      .map(({ atMs, text }) => ({ atMs, text })),
  ];
  if (result.finishedAtMs === undefined) {
    lines.push({ atMs: recordEndMs(record), text: 'the record ends here' });
  }
  return lines.toSorted((one, other) => one.atMs - other.atMs);
}

export function faultTimelineEntries({ faults, drill }: ScenarioResult): TimelineEntry[] {
  const hasRunbook = drill?.commands.some(({ stage }) => stage === 'repair') === true;
  return faults.flatMap(({ kind, target, injectedAtMs, healedAtMs }) => {
    const hosts = target.split(',');
    const text = `${kind} on ${target}`;
    return [
      ...(injectedAtMs === undefined ? [] : [{ atMs: injectedAtMs, text, hosts }]),
      ...(healedAtMs === undefined || (hasRunbook && isForGood(kind))
        ? []
        : [
            {
              atMs: healedAtMs,
              text: `${text}${hasRunbook ? ' ends, and the hosts return' : isMaintenanceStep(kind) ? ' done' : ' healed'}`,
              hosts,
            },
          ]),
    ];
  });
}

/** In a drill, holdfast does not undo these faults. */
export function isForGood(kind: string): boolean {
  return kind === 'destroy-host' || kind === 'etcd-data-lost';
}

function outageTimelineEntries(outage: OutageResult): TimelineEntry[] {
  const { probe, startMs, endMs, status, failureKind, reason, cause } = outage;
  // For these, the kind of failure alone does not help the reader.
  const isVague = failureKind === 'tls' || failureKind === 'other';
  const why =
    status !== undefined ? reason : isVague && reason !== undefined ? truncateMiddle(reason, 120) : cause;
  const detail = describePartialOutage(outage) ?? why;
  const fails = { atMs: startMs, text: `${probe} fails${detail === undefined ? '' : `: ${detail}`}` };
  return endMs === undefined ? [fails] : [fails, { atMs: endMs, text: `${probe} recovers` }];
}

export function vipMoveTimelineEntry({ from, to, atMs }: VipMove): TimelineEntry {
  if (to === undefined) {
    const text = `${from ?? 'the holder'} lost the VIP, no new holder`;
    return { atMs, text, ...(from !== undefined && { hosts: [from] }) };
  }
  return { atMs, text: from === undefined ? `VIP on ${to}` : `VIP moved from ${from} to ${to}`, hosts: [to] };
}

/** Returns an entry for the first node status after the fault, and for each change in the set of nodes that are not Ready. */
function nodeReadinessEntries({ events }: ScenarioRecord): TimelineEntry[] {
  const seen = eventsOfType(events, 'nodes');
  const faultMs = eventsOfType(events, 'fault.injected')[0]?.toMs ?? -Infinity;
  return seen
    .filter(({ notReady, atMs }, index) => {
      const before = seen[index - 1];
      const firstAfterFault = atMs >= faultMs && (before?.atMs ?? -Infinity) < faultMs;
      return firstAfterFault || (before && before.notReady.join() !== notReady.join());
    })
    .map(({ atMs, ready, notReady }) => ({
      atMs,
      text: notReady.length === 0 ? `all ${ready.length} nodes Ready` : `not Ready: ${notReady.join(', ')}`,
      hosts: notReady,
    }));
}
