// Implements `holdfast lint --without`: reads a running cluster, and waits for the heartbeats that the answer depends on. The cluster is
// not modified.
import { NodesByAddress } from '../cluster/pods/addresses.ts';
import { checkAdmission } from '../cluster/pods/admission/check.ts';
import { readRoutes } from '../cluster/pods/routes.ts';
import { listenForHeartbeats } from '../cluster/pods/heartbeats.ts';
import { applyRules } from '../lint/index.ts';
import { assessHostRemoval, awaitsHeartbeats, type HostRemovalReport } from '../lint/without.ts';
import { type SnapshotWithDesign, valueIfRead } from '../domain/snapshot.ts';
import { hostsByZoneTarget } from '../domain/zones.ts';
import { type CallerHooks, withDefaultHooks } from '../run/caller.ts';
import { loadAcceptedFindings } from '../run/options/accepted-findings.ts';
import { UsageError } from '../util/errors.ts';
import { nearestName } from '../util/suggest.ts';
import { formatNameList } from '../util/text.ts';
import { sleepFor } from '../util/wait.ts';
import { type RunningClusterChoice, withRunningCluster } from './running-cluster.ts';

export interface WithoutRequest extends RunningClusterChoice {
  /** The hosts that are assumed to be lost: host names, or zones such as "zone:a". */
  readonly without: readonly string[];
  /** Asks about a drain of the hosts, followed by their reboot, instead of a sudden loss. */
  readonly drain?: boolean | undefined;
  /** The file with accepted findings. Default: holdfast.yaml, if it exists. */
  readonly settings?: string | undefined;
}

const HEARTBEAT_POLL_INTERVAL_MS = 1_000;

/**
 * Predicts what would stop working if the given hosts were lost, or drained.
 * @throws UsageError if a host or zone is unknown
 * @throws EnvironmentError if holdfast cannot log in
 */
export async function lintWithout(
  request: WithoutRequest,
  hooks: CallerHooks = {},
): Promise<HostRemovalReport> {
  const { note, signal } = withDefaultHooks(hooks);
  const names = Array.isArray(request.without) ? request.without.map((name) => String(name).trim()) : [];
  if (names.length === 0 || names.includes(''))
    throw new UsageError('--without: expected names of hosts or a zone', {
      hint: 'for example --without worker-1,worker-2 or --without zone:a',
    });
  const accept = loadAcceptedFindings(request.settings);
  return withRunningCluster(request, note, async (read, connect) => {
    const api = await connect();
    const [heartbeatsNow, state] = await Promise.all([api && listenForHeartbeats(api), read()]);
    const hosts = resolveHostsAndZones(names, state);
    const routes = api
      ? await readRoutes(api, new NodesByAddress(valueIfRead(state.nodes) ?? []))
      : { unread: 'Services: holdfast could not log in to the API' };
    const pods = valueIfRead(state.pods);
    const found = { ...state, routes, ...(api && pods && { pods: await checkAdmission(api, pods, hosts) }) };
    const question = { hosts, drain: request.drain === true, applied: applyRules(found), accept };
    for (;;) {
      const snapshot = heartbeatsNow ? { ...found, heartbeats: await heartbeatsNow() } : found;
      if (!awaitsHeartbeats(snapshot, question)) return assessHostRemoval(snapshot, question);
      await sleepFor(HEARTBEAT_POLL_INTERVAL_MS, signal);
    }
  });
}

/**
 * Resolves host and zone names to hosts. If the nodes could not be read, unknown names are accepted, and the answer of lint is "cannot
 * tell".
 */
function resolveHostsAndZones(
  names: readonly string[],
  { design, nodes: section }: SnapshotWithDesign,
): readonly string[] {
  const nodes = valueIfRead(section);
  const hosts = [
    ...design.hosts,
    ...(nodes ?? []).map(({ name, zone }) => ({ name, ...(zone && { zone }) })),
  ];
  const zones: ReadonlyMap<string, readonly string[]> = hostsByZoneTarget({ hosts });
  const known = [...new Set(hosts.map(({ name }) => name))];
  const found = names.flatMap((name) => {
    const meant = known.includes(name) ? [name] : (zones.get(name) ?? zones.get(`zone:${name}`));
    if (meant || !nodes) return meant ?? name;
    const all = [...known, ...zones.keys()];
    const near =
      all.find((one) => one.startsWith(`${name}.`)) ??
      nodes.find(({ addresses }) => addresses.includes(name))?.name ??
      nearestName(name, all);
    throw new UsageError(`--without: ${design.name} has no host or zone "${name}"`, {
      hint: near === undefined ? `it has ${formatNameList(all)}` : `did you mean ${near}?`,
    });
  });
  return [...new Set(found)];
}
