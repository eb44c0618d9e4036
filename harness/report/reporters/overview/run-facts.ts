// Collects what all parts of the overview of a run are worded from.
import { allTrials, type Trial, worstOfEachFailure } from '../../../judge/account/trials.ts';
import { type WorstLosses, worstLossesOf } from '../../../judge/account/worst-losses.ts';
import type { RunReport } from '../../report.ts';
import { checkRunForRegressions, type RegressionCheckResult } from '../../trend/last-time.ts';
import { toTrendRun } from '../../trend/measures.ts';

export interface RunFacts {
  readonly report: RunReport;
  /** Every trial, worst first. */
  readonly trials: readonly Trial[];
  /** One trial for each kind of failure, worst first. */
  readonly failures: readonly Trial[];
  /** Whether the run tests the user's application on a cluster of holdfast's design, which is then not the user's concern. */
  readonly isAboutApplication: boolean;
  readonly losses: WorstLosses;
  /** Set if a drill has the worst outage, or is the worst trial of a run without any outage. */
  readonly costliestDrill: Trial | undefined;
  readonly comparison: RegressionCheckResult;
}

export function collectRunFacts(report: RunReport): RunFacts {
  const { result, earlier, baseline } = report;
  const measured = allTrials(result.scenarios);
  const isAboutApplication = result.scenarios.some(({ about }) => about === 'application');
  const losses = worstLossesOf(measured);
  const costliest = losses.worst?.trial ?? measured[0];
  return {
    report,
    trials: measured,
    failures: worstOfEachFailure(measured),
    isAboutApplication,
    losses,
    costliestDrill: costliest?.scenario.drill?.applied ? undefined : costliest?.scenario.drill && costliest,
    comparison: checkRunForRegressions(toTrendRun(result), earlier, baseline),
  };
}
