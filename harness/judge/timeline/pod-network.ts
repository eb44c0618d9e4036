// Finds when the pod network had set up a node again after a boot.
import { CONTROL_PLANE_START_TIMEOUT_MS } from '../../model/timers.ts';
import type { ScenarioRecord } from '../../record/events.ts';
import { eventsOfType } from './scenario-view.ts';

/** The DaemonSets that set up the routes of a node. */
const NETWORK_AGENT_PATTERN =
  /^DaemonSet\/(.*-)?(calico-node|canal|cilium|flannel(-ds)?|kube-router|weave-net|antrea-agent|ovn-cni)$/;

/**
 * Returns when the network's pod on the host was ready again, or else when it had to be. Returns undefined if the host has no such pod, or
 * it stayed ready.
 */
export function podNetworkReadyMs(
  { events }: ScenarioRecord,
  host: string,
  healedMs: number,
): number | undefined {
  const dueMs = healedMs + CONTROL_PLANE_START_TIMEOUT_MS;
  const states = eventsOfType(events, 'pod').filter(
    ({ node, owner = '', atMs }) =>
      node === host && NETWORK_AGENT_PATTERN.test(owner) && atMs >= healedMs && atMs <= dueMs,
  );
  const unready = states.find(({ ready }) => !ready);
  return unready && (states.find(({ ready, atMs }) => ready && atMs > unready.atMs)?.atMs ?? dueMs);
}
