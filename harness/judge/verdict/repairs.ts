// Describes the repairs that holdfast made because the cluster did not recover by itself.
import type { ScenarioRecord } from '../../record/events.ts';
import { formatVerdictTime } from '../../util/text.ts';
import { eventsOfType, latestVrrpInstances } from '../timeline/scenario-view.ts';
import type { Span } from '../timeline/span.ts';
import { type Explanation, withDetails } from './check.ts';

/**
 * Returns a description and the time of each repair.
 * @param sinceMs repairs before this time are left out
 */
export function describeRepairs(
  record: ScenarioRecord,
  sinceMs = -Infinity,
): readonly (Explanation & { readonly moment: Span })[] {
  const misled = eventsOfType(record.events, 'vip.misled').map(({ atMs, hosts, holder, forMs }) => {
    const [why, ...advice] = explainStaleArpEntry(record);
    const text =
      `For at least ${formatVerdictTime(forMs)} ${hosts.join(', ')} kept sending to a host that no longer held the VIP, although only ${holder} did, ` +
      `until holdfast cleared the ARP entries: ${why}`;
    return { ...withDetails(text, ...advice), moment: { fromMs: atMs - forMs, toMs: atMs } };
  });
  const ended = eventsOfType(record.events, 'connections.ended').map(({ atMs, hosts, forMs }) => {
    const text =
      `For at least ${formatVerdictTime(forMs)} clients on ${hosts.join(', ')}, such as kubelet, did not reach the API, until holdfast ended their ` +
      'connections: they had opened these from the VIP while their host held it.';
    return {
      ...withDetails(text, 'Such a node becomes NotReady.'),
      moment: { fromMs: atMs - forMs, toMs: atMs },
    };
  });
  return [...misled, ...ended].filter(({ moment }) => moment.toMs >= sinceMs);
}

/** A clause with its full stop, and sentences of advice. */
export function explainStaleArpEntry({
  run: { topology },
  events,
}: ScenarioRecord): readonly [why: string, ...advice: string[]] {
  if (topology.cluster.vip.by === 'kube-vip') return ['the gratuitous ARP of kube-vip did not reach it.'];
  const instances = latestVrrpInstances(events);
  const refreshS = Math.max(0, ...instances.map(({ garpMasterRefreshS = 0 }) => garpMasterRefreshS));
  return refreshS === 0
    ? [
        'the change was not announced.',
        'keepalived can repeat its gratuitous ARP (garp_master_refresh, off by default).',
      ]
    : [`the gratuitous ARP repeated every ${refreshS} s (garp_master_refresh) came too late.`];
}
