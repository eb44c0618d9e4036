// Builds the rows of the tolerance matrix, which show the worst outage of each kind of client beside its limit.
import { costOf, worstImpact } from '../../judge/account/failures.ts';
import { type ScenarioResult, scenarioDisplayName } from '../../judge/result/result.ts';
import type { Expectation } from '../../model/schema.ts';
import type { ProbedCapability } from '../../record/capabilities.ts';
import { formatRoundedTime } from '../../util/text.ts';
import type { ScenarioReport } from '../report.ts';
import { measureVipTakeover } from './digest.ts';
import { describeClientOutage } from './outage-text.ts';
import { type StyledText, tableBlock, type ReportBlock } from './sections/blocks.ts';

/** The columns of the matrix in order, with the capability that each shows. */
export const TOLERANCE_COLUMNS = {
  API: 'api',
  'API read': 'api-read',
  'API write': 'api-write',
  VIP: undefined,
  scheduling: 'scheduling',
  service: 'service',
  DNS: 'dns',
} as const;

const NO_OUTAGE_CELL: StyledText = { text: 'none', tone: 'none' };
const NOT_MEASURED_CELL: StyledText = { text: 'not measured', tone: 'unmeasured' };
/** Two hosts may hold the VIP for this long while it is handed over. */
const MAX_VIP_HANDOVER_OVERLAP_MS = 250;

/** The text of a cell is the outage, such as "3.4–3.6 s" or "until repair". Its note is the limit, such as "≤ 3.9 s". */
export function toleranceCells(result: ScenarioResult, isVipMonitored: boolean): StyledText[] {
  return Object.values(TOLERANCE_COLUMNS).map((capability) =>
    capability
      ? clientCell(result, capability)
      : { ...(isVipMonitored ? vipHolderCell(result) : NOT_MEASURED_CELL), ...vipExpectationNote(result) },
  );
}

function clientCell({ impact = [] }: ScenarioResult, capability: ProbedCapability): StyledText {
  const worst = worstImpact(
    impact.flatMap(({ clients }) => clients.filter((one) => one.capability === capability)),
  );
  if (!worst) return NOT_MEASURED_CELL;
  const cost = costOf(worst, impact.find(({ clients }) => clients.includes(worst))?.repairMs);
  const unlimited = worst.outcome === 'lost' ? 'until repair' : 'no promise';
  const note = cost.limitMs === undefined ? unlimited : `≤ ${formatRoundedTime(cost.limitMs)}`;
  return worst.outage
    ? { text: describeClientOutage(cost), tone: 'cost', note }
    : { ...NO_OUTAGE_CELL, note };
}

function vipHolderCell({ vip }: ScenarioResult): StyledText {
  const parts = [
    ...(vip.noHolderMs > 0 ? [`no holder ${formatRoundedTime(vip.noHolderMs)}`] : []),
    ...(vip.dualHolderMs >= MAX_VIP_HANDOVER_OVERLAP_MS
      ? [`two holders ${formatRoundedTime(vip.dualHolderMs)}`]
      : []),
  ];
  return parts.length === 0 ? NO_OUTAGE_CELL : { text: parts.join(', '), tone: 'cost' };
}

/** Returns the note of the VIP cell: the expected time without a holder, and whether two holders are expected. */
function vipExpectationNote({ expectations = [] }: ScenarioResult): Pick<StyledText, 'note'> {
  const vip = expectations.find(({ capability }) => capability === 'vip');
  const unique = expectations.find(({ capability }) => capability === 'vip-unique');
  if (!vip) return {};
  const twoHolders = {
    'must-fail': 'two holders',
    'may-fail': 'possibly two holders',
    'must-not-fail': undefined,
  };
  const parts = [describeTimeWithoutHolder(vip), unique && twoHolders[unique.expected]];
  return { note: parts.filter((part) => part !== undefined).join(', ') || 'none' };
}

function describeTimeWithoutHolder({ expected, withinMs }: Expectation): string | undefined {
  if (expected !== 'may-fail') return expected === 'must-fail' ? 'until repair' : undefined;
  return withinMs === undefined ? 'no promise' : `≤ ${formatRoundedTime(withinMs)}`;
}

/** Builds the tolerance matrix, with the verdict and cleanliness of each scenario. */
export function toleranceTable(scenarios: readonly ScenarioReport[]): ReportBlock {
  return tableBlock(
    ['scenario', 'verdict', 'cluster', 'takeover', ...Object.keys(TOLERANCE_COLUMNS)],
    scenarios.map((scenario) => {
      const { verdict, cleanliness } = scenario.result;
      const takeover = measureVipTakeover(scenario.result);
      return [
        scenarioDisplayName(scenario.result),
        { text: verdict, badge: verdict },
        { text: cleanliness, badge: cleanliness },
        takeover
          ? {
              text: formatRoundedTime(takeover.ms),
              note:
                takeover.allowedMs === undefined ? undefined : `≤ ${formatRoundedTime(takeover.allowedMs)}`,
            }
          : '–',
        ...toleranceCells(scenario.result, scenario.isVipMonitored),
      ];
    }),
  );
}
