// Chooses the losses that the first screen of a run names.
import { MIN_NOTICEABLE_OUTAGE_MS } from '../timeline/outages.ts';
import { NOTABLE_OVERLAP_MS } from './failures.ts';
import { byLossSeverity, isLasting, isOwnProbe, type Loss, lossesOf, shownLengthMs } from './losses.ts';
import { type Trial, worstApiClient } from './trials.ts';

export interface TrialLoss extends Loss {
  readonly trial: Trial;
  readonly isLasting: boolean;
}

export interface WorstLosses {
  /** The worst loss of any client. */
  readonly worst: TrialLoss | undefined;
  /** The longest outage that ended by itself. */
  readonly ended: TrialLoss | undefined;
  /** The worst loss of the user's own probes, or else of the API. */
  readonly main: TrialLoss | undefined;
  /** In a test of an application, the worst loss of the cluster's other clients. */
  readonly beneath: TrialLoss | undefined;
  /** The worst loss of each further kind of client, worst first. */
  readonly others: readonly TrialLoss[];
  /** The longest time in which two hosts held the VIP without breaking a limit. */
  readonly twoHolders: { readonly ms: number; readonly trial: Trial } | undefined;
}

export function worstLossesOf(trials: readonly Trial[]): WorstLosses {
  const ofAllClients = [...trials, ...unlistedTrials(trials)].flatMap(lossesOfTrial).toSorted(byLossSeverity);
  const all = ofAllClients.filter((one) => !isBeneathApplication(one));
  const [worst] = all;
  const ended = all.find((one) => !one.isLasting);
  const main =
    all.find(({ client }) => isOwnProbe(client)) ??
    all.find(({ client, trial: { set, scenario } }) => set && client === worstApiClient(set, scenario));
  const named = new Set([worst, ended, main].map((one) => one && kindOf(one)));
  const notable = all.filter((one) => one.isLasting || shownLengthMs(one.cost) >= MIN_NOTICEABLE_OUTAGE_MS);
  const others = [...Map.groupBy(notable, kindOf)].flatMap(([kind, same]) =>
    named.has(kind) ? [] : same.slice(0, 1),
  );
  const [twoHolders] = trials
    .filter(({ violations }) => !violations.some(({ subject }) => subject === 'two holders'))
    .map((trial) => ({ ms: trial.set?.twoHoldersMs ?? 0, trial }))
    .filter(({ ms }) => ms >= NOTABLE_OVERLAP_MS)
    .toSorted((one, other) => other.ms - one.ms);
  return { worst, ended, main, beneath: ofAllClients.find(isBeneathApplication), others, twoHolders };
}

/** The rows of a failed scenario have only the faults that are the reason. What its other faults cost still counts. */
function unlistedTrials(trials: readonly Trial[]): Trial[] {
  const listed = new Set(trials.map(({ set }) => set));
  const failed = new Set(trials.flatMap(({ scenario }) => (scenario.verdict === 'fail' ? scenario : [])));
  return [...failed].flatMap((scenario) =>
    (scenario.impact ?? [])
      .filter((set) => set.faults.length > 0 && !listed.has(set))
      .map((set) => ({
        scenario,
        set,
        label: set.label,
        result: 'unclear',
        because: undefined,
        violations: [],
      })),
  );
}

function lossesOfTrial(trial: Trial): TrialLoss[] {
  const { set } = trial;
  return set ? lossesOf(set).map((one) => ({ ...one, trial, isLasting: isLasting(one, set) })) : [];
}

/** In a test of an application, what other clients lost is a matter of holdfast's design, so it comes second. */
function isBeneathApplication({ client, trial: { scenario, loss } }: TrialLoss): boolean {
  return (
    scenario.about === 'application' && loss !== undefined && isOwnProbe(loss.client) && !isOwnProbe(client)
  );
}

function kindOf({ client: { client, capability } }: Loss): string {
  return capability.startsWith('api') ? 'API' : client;
}
