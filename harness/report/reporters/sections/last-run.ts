// Builds the table that shows each outage beside that of the last run that tried the same failure.
import { mostSevereOutage } from '../../../judge/account/failures.ts';
import type { FailureCost } from '../../../judge/result/impact.ts';
import type { RunReport } from '../../report.ts';
import { toTrendRun, type TrendRun } from '../../trend/measures.ts';
import { describeClientOutage } from '../outage-text.ts';
import { plainLabel } from '../overview/failure-names.ts';
import { appendixSection, type SectionBlock, tableBlock } from './blocks.ts';

type ScenariosOfRun = readonly Pick<TrendRun['scenarios'][number], 'verdict' | 'failures'>[];

export function lastRunSection({ result, earlier = [], topology }: RunReport): SectionBlock {
  const now = toTrendRun(result).scenarios;
  const labels = new Set(now.flatMap(({ failures = [] }) => failures.map(({ label }) => label)));
  const rows = [...labels].flatMap((label) => {
    const before = earlier.map(({ scenarios }) => worstOutages(scenarios, label)).find(Boolean);
    const latest = worstOutages(now, label);
    if (!before || !latest) return [];
    const cells = [latest[0], before[0], latest[1], before[1]];
    return [[plainLabel(label, topology), ...cells.map((cost) => (cost ? describeClientOutage(cost) : '–'))]];
  });
  return appendixSection(
    'Each outage beside the last run',
    tableBlock(['failure', 'API outage', 'last run', 'application outage', 'last run'], rows),
  );
}

/** Returns the worst outage of the API and of the application. A pass that proves nothing about the failure does not count. */
function worstOutages(scenarios: ScenariosOfRun, label: string): (FailureCost | undefined)[] | undefined {
  const same = scenarios.flatMap(({ verdict, failures = [] }) =>
    failures.filter((one) => one.label === label && (one.outcome !== 'unclear' || verdict !== 'pass')),
  );
  if (same.length === 0) return undefined;
  return [
    mostSevereOutage(same.map(({ api }) => api)),
    mostSevereOutage(same.map(({ application }) => application)),
  ];
}
