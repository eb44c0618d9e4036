// Implements `holdfast lint --without`: reads a running cluster, and waits for the heartbeats that the answer depends on. The cluster is
// not modified.
import { listenForHeartbeats } from '../cluster/pods/heartbeats.ts';
import { applyRules } from '../lint/index.ts';
import { answerWithout, awaitsHeartbeats, type WithoutReport } from '../lint/without.ts';
import { type DescribedSnapshot, ifRead } from '../domain/snapshot.ts';
import { zoneTargets } from '../domain/zones.ts';
import { type Caller, withDefaults } from '../run/caller.ts';
import { loadAcceptances } from '../run/options/accepted-findings.ts';
import { UsageError } from '../util/errors.ts';
import { nearestName } from '../util/suggest.ts';
import { named } from '../util/text.ts';
import { letTimePass } from '../util/wait.ts';
import { type RunningCluster, withRunning } from './running.ts';

export interface WithoutRequest extends RunningCluster {
  /** The hosts that are assumed to be lost: host names, or zones such as "zone:a". */
  readonly without: readonly string[];
  /** The file with accepted findings. Default: holdfast.yaml, if it exists. */
  readonly settings?: string | undefined;
}

const LOOK_MS = 1_000;

/**
 * Predicts what would stop working if the given hosts were lost.
 * @throws UsageError if a host or zone is unknown
 * @throws EnvironmentError if holdfast cannot log in
 */
export async function lintWithout(request: WithoutRequest, hooks: Caller = {}): Promise<WithoutReport> {
  const { note, signal } = withDefaults(hooks);
  const names = Array.isArray(request.without) ? request.without.map((name) => String(name).trim()) : [];
  if (names.length === 0 || names.includes(''))
    throw new UsageError('--without: expected names of hosts or a zone', {
      hint: 'for example --without worker-1,worker-2 or --without zone:a',
    });
  const accept = loadAcceptances(request.settings);
  return withRunning(request, note, async (read, connect) => {
    const api = await connect();
    const [heartbeatsNow, found] = await Promise.all([api && listenForHeartbeats(api), read()]);
    const question = { hosts: hostsNamed(names, found), applied: applyRules(found), accept };
    for (;;) {
      const snapshot = heartbeatsNow ? { ...found, heartbeats: await heartbeatsNow() } : found;
      if (!awaitsHeartbeats(snapshot, question)) return answerWithout(snapshot, question);
      await letTimePass(LOOK_MS, signal);
    }
  });
}

/**
 * Resolves host and zone names to hosts. If the nodes could not be read, unknown names are accepted, and the answer of lint is "cannot
 * tell".
 */
function hostsNamed(
  names: readonly string[],
  { design, nodes: section }: DescribedSnapshot,
): readonly string[] {
  const nodes = ifRead(section);
  const hosts = [
    ...design.hosts,
    ...(nodes ?? []).map(({ name, zone }) => ({ name, ...(zone && { zone }) })),
  ];
  const zones: ReadonlyMap<string, readonly string[]> = zoneTargets({ hosts });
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
      hint: near === undefined ? `it has ${named(all)}` : `did you mean ${near}?`,
    });
  });
  return [...new Set(found)];
}
