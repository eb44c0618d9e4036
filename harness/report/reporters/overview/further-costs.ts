// Finds what a run cost beside its worst outage: the outages of other clients, and times with two active nodes.
import { failuresOf } from '../../../judge/impact/failures.ts';
import { groupBy } from '../../../util/grouped.ts';
import { describeTwoHolders } from './rows.ts';
import type { RunFacts, TrialLoss } from './run-facts.ts';
import { byLossSeverity, type Loss, lossOf, type Trial } from './trials.ts';
import { describeLoss, hasOutage, isEndless, shownLengthMs } from './words.ts';

const MIN_MENTIONED_OUTAGE_MS = 1000;

interface FurtherCost {
  /** A clause such as "DNS was down for 52 s". */
  readonly text: string;
  readonly trial: Trial;
}

/** Returns the worst outage of each other kind of client, and the longest time with two active nodes that broke no limit. */
export function furtherCosts({ trials, losses: [worst], isAboutApplication }: RunFacts): FurtherCost[] {
  const summaries = trials.flatMap((trial) => {
    const { set, scenario, result } = trial;
    if (!set || scenario.drill || (result === 'recovers' && worst?.trial.result !== 'recovers')) return [];
    return (failuresOf({ ...scenario, impact: [set] }) ?? []).map((summary) => ({ ...summary, trial, set }));
  });
  const losses = summaries.flatMap(({ trial, set, others = [] }): TrialLoss[] => {
    const isApiLost = trial.loss?.cost.kind === 'until repair' && kindOf(trial.loss) === 'API';
    const notable = set.clients.filter(({ client, capability }) => {
      if (capability === 'own' || capability === 'service')
        return capability === 'own' || !isAboutApplication;
      // What needs the API is lost with it, which is no news, and no concern of an application.
      return (
        others.some(({ of }) => of === client) && (capability === 'dns' || !(isApiLost || isAboutApplication))
      );
    });
    return [...notable.map((client) => lossOf(client, set)), ...(trial.loss ? [trial.loss] : [])]
      .filter(
        ({ cost }) => hasOutage(cost) && (isEndless(cost) || shownLengthMs(cost) >= MIN_MENTIONED_OUTAGE_MS),
      )
      .map((one) => ({ ...one, trial }));
  });
  const [outage, ...milder] = [...groupBy(losses.toSorted(byLossSeverity), kindOf)]
    .flatMap(([kind, same]) => (worst && kind === kindOf(worst) ? [] : same.slice(0, 1)))
    .map(({ client, cost, trial }) => ({ text: describeLoss(client, cost, undefined, 'wasDown'), trial }));
  const [split] = summaries
    .filter(({ trial }) => !trial.violations.some(({ subject }) => subject === 'two holders'))
    .flatMap(({ twoHoldersMs: ms, trial }) => (ms === undefined ? [] : { ms, trial }))
    .toSorted((one, other) => other.ms - one.ms);
  const holders = split && { text: describeTwoHolders(split.ms), trial: split.trial };
  return [outage, holders, ...milder].filter((one) => one !== undefined);
}

function kindOf({ client: { client, capability } }: Loss): string {
  return capability.startsWith('api') ? 'API' : client;
}
