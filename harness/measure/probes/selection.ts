// Selects the probes for a scenario and their intervals.
import type { Description } from '../../domain/description.ts';
import { FULL_PROBE_PACE } from '../../domain/pace.ts';
import { API_ACCESS_SUBJECT } from '../../record/capabilities.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { UsageError } from '../../util/errors.ts';
import { unknownNameError } from '../../util/suggest.ts';
import { probes } from './index.ts';
import type { ProbeCadence, ProbeContext, ProbeSelection } from './probe.ts';
import { seriesKeyIgnoringInterval } from './protocol.ts';

/** The valid range of intervals and timeouts. The prober cannot keep shorter intervals, and longer intervals would measure too little. */
const MIN_CADENCE_MS = 10;
const MAX_CADENCE_MS = 60_000;
/** At a shorter interval, starting the probe's pods would keep the nodes busy. */
const MIN_NEW_POD_CADENCE_MS = 1_000;

/**
 * Returns the selected series of a cluster, with their intervals and timeouts.
 * @throws UsageError for an unknown probe, an interval out of range, or an empty selection
 */
export function selectProbes(
  context: ProbeContext,
  selection: ProbeSelection = {},
): readonly ProbeDefinition[] {
  const { only, without = [], each = {} } = selection;
  const all = probes.flatMap((probe) =>
    probe.series(context).map((series) => {
      const name = probe.name.replace(/<host>|<node>/, series.host ?? '');
      // `settings` is in order of precedence. The scenario's general cadence does not apply to new-pod and api-read-patient.
      const general = series.task === 'new-pod' || series.slowMs !== undefined ? undefined : selection;
      const settings = [each[name], each[probe.name], general, probe.cadence];
      const first = (key: keyof ProbeCadence): number =>
        settings.find((one) => one?.[key] !== undefined)?.[key] ?? FULL_PROBE_PACE[key];
      const cadence = { intervalMs: first('intervalMs'), timeoutMs: first('timeoutMs') };
      return { names: [probe.name, name], definition: { name, ...series, ...cadence } };
    }),
  );
  const known = new Set(all.flatMap(({ names }) => names));
  for (const { name } of probes) known.add(name);
  for (const name of [...(only ?? []), ...without, ...Object.keys(each)]) {
    if (!known.has(name)) throw unknownNameError('probe', name, [...known]);
  }
  checkCadence('all probes', selection);
  for (const [name, cadence] of Object.entries(each)) checkCadence(name, cadence);

  const definitions = all
    .filter(({ names }) => !only || names.some((name) => only.includes(name)))
    .filter(({ names }) => !names.some((name) => without.includes(name)))
    .map(({ definition }) => definition);
  if (definitions.length === 0) {
    throw new UsageError('no probes selected: nothing would be measured');
  }
  const tasks = new Set(definitions.map(({ task }) => task));
  if (tasks.has('watch') && !tasks.has('append')) {
    throw new UsageError('api-watch requires api-write, which writes the records that it waits for');
  }
  return definitions;
}

/**
 * Returns whether the observer's prober can switch between two lists of series while it runs. Series on nodes must stay the same. Series
 * that keep state, such as the ledger, may only change their interval.
 */
export function canSwitchSeriesWhileRunning(
  from: readonly ProbeDefinition[],
  to: readonly ProbeDefinition[],
): boolean {
  const fixedIn = (definitions: readonly ProbeDefinition[]): string =>
    definitions
      .flatMap((one) => {
        if (one.from !== undefined || one.kubeconfig !== undefined) return JSON.stringify(one);
        return one.task !== undefined || one.capability === 'etcd' ? seriesKeyIgnoringInterval(one) : [];
      })
      .join();
  return fixedIn(from) === fixedIn(to);
}

/** Returns the names for which a user can set a limit on this cluster: capabilities, and names of series. */
export function limitSubjectsOfCluster(
  topology: Description,
  ownProbes: readonly ProbeDefinition[],
): readonly string[] {
  // Only the names of the series are needed, so any address will do for the probes inside pods.
  const { address } = topology.vip;
  return limitSubjectsOfSeries([
    ...selectProbes({
      topology,
      serviceAddress: address,
      apiServiceAddress: address,
      dnsAddress: address,
      runsNewPods: true,
    }),
    ...ownProbes,
  ]);
}

/** Returns the capabilities and names of these series for which a user can set a limit. */
export function limitSubjectsOfSeries(definitions: readonly ProbeDefinition[]): readonly string[] {
  const names = definitions.flatMap(({ name, capability }) => [
    capability,
    name,
    ...(capability === 'api' ? [API_ACCESS_SUBJECT] : []),
  ]);
  return [...new Set(names)].filter((name) => name !== 'control' && name !== 'own');
}

function checkCadence(name: string, cadence: Partial<ProbeCadence>): void {
  const leastMs = name === 'new-pod' ? MIN_NEW_POD_CADENCE_MS : MIN_CADENCE_MS;
  for (const key of ['intervalMs', 'timeoutMs'] as const) {
    const value = cadence[key];
    if (value === undefined || (value >= leastMs && value <= MAX_CADENCE_MS)) continue;
    throw new UsageError(`invalid ${key} for ${name}: ${value}; expected ${leastMs} to ${MAX_CADENCE_MS}`);
  }
}

/** Returns the series that writes the ledger, if there is one. */
export function findLedgerWriteSeries(definitions: readonly ProbeDefinition[]): ProbeDefinition | undefined {
  return definitions.find(({ task }) => task === 'append');
}
