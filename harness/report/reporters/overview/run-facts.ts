// Collects what all parts of the overview of a run are worded from.
import type { RunReport } from '../../report.ts';
import { checkRunForRegressions, type RegressionCheckResult } from '../../trend/last-time.ts';
import { toTrendRun } from '../../trend/measures.ts';
import {
  allTrials,
  byLossSeverity,
  type Loss,
  lossOf,
  type Trial,
  worstApiClient,
  worstOfEachFailure,
} from './trials.ts';
import { hasOutage } from './words.ts';

export interface TrialLoss extends Loss {
  readonly trial: Trial;
}

export interface RunFacts {
  readonly report: RunReport;
  /** Every trial, worst first. */
  readonly trials: readonly Trial[];
  /** One trial for each kind of failure, worst first. */
  readonly failures: readonly Trial[];
  /** Whether the run tests the user's application on a cluster of holdfast's design, which is then not the user's concern. */
  readonly isAboutApplication: boolean;
  /** The outages of the clients that matter most, worst first: the user's own probes, or else the API and whatever broke a limit. */
  readonly losses: readonly TrialLoss[];
  /** Set if a drill has the worst outage, or is the worst trial of a run without any outage. */
  readonly costliestDrill: Trial | undefined;
  readonly comparison: RegressionCheckResult;
}

export function collectRunFacts(report: RunReport): RunFacts {
  const { result, earlier, baseline } = report;
  const measured = allTrials(result.scenarios);
  const isAboutApplication = result.scenarios.some(({ about }) => about === 'application');
  const losses = mainLosses(measured, isAboutApplication);
  const costliest = losses[0]?.trial ?? measured[0];
  return {
    report,
    trials: measured,
    failures: worstOfEachFailure(measured),
    isAboutApplication,
    losses,
    costliestDrill: costliest?.scenario.drill && costliest,
    comparison: checkRunForRegressions(toTrendRun(result), earlier, baseline),
  };
}

/** No design survives the loss of all its hosts, so such an outage counts only if the run tried nothing else. */
function mainLosses(trials: readonly Trial[], isAboutApplication: boolean): TrialLoss[] {
  const survivable = trials.filter(({ result }) => result !== 'recovers');
  return (survivable.length > 0 ? survivable : trials)
    .flatMap((trial) => {
      const { set, scenario, loss, result } = trial;
      if (!loss) return [];
      const api =
        set &&
        !(isAboutApplication && loss.client.capability === 'own' && loss.client.probe) &&
        !scenario.drill
          ? worstApiClient(set, scenario)
          : undefined;
      const isMain =
        result !== 'survives' || loss.client.capability === 'own' || loss.client.capability !== 'service';
      return [...(isMain ? [loss] : []), ...(set && api && api !== loss.client ? [lossOf(api, set)] : [])]
        .filter(({ cost }) => hasOutage(cost))
        .map((one) => ({ ...one, trial }));
    })
    .toSorted(byLossSeverity);
}
