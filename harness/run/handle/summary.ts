// Describes the result of one scenario in a few lines, for the message of a failed assertion.
import { scenarioCompleted } from '../../judge/verdict/checks/scenario-completed.ts';
import { type Explanation, shortenExplanation } from '../../judge/verdict/check.ts';
import type { ClientImpact } from '../../judge/result/impact.ts';
import type { ScenarioResult } from '../../judge/result/result.ts';
import { byWorstVerdict, isUndecided } from '../../judge/result/verdict.ts';
import { violationSubjectName } from '../../judge/timeline/clients.ts';
import { isAccepted } from '../../judge/verdict/violations/violations.ts';
import { formatRoundedTimeRange, truncateMiddle, withoutFullStop } from '../../util/text.ts';

const MAX_REASON_LENGTH = 400;

export function summarizeScenario(result: ScenarioResult): string {
  const { name, verdict, cleanliness, dirtyReason, unavailable } = result;
  if (unavailable !== undefined) return `${name} is unavailable: ${unavailable}`;
  const lines = [
    ...reasonsOf(result),
    ...(dirtyReason === undefined ? [] : [`not restored: ${dirtyReason}`]),
  ];
  return [`${name}: ${verdict}, ${cleanliness}`, ...[...new Set(lines)].map((line) => `  ${line}`)].join(
    '\n',
  );
}

function reasonsOf(result: ScenarioResult): readonly string[] {
  const { checks, impact = [], caveats = [] } = result;
  const doubts = checks.filter(({ verdict }) => isUndecided(verdict)).toSorted(byWorstVerdict);
  // After an early end, the other checks only repeat that their data is missing.
  const early = doubts.filter(
    ({ name, verdict }) => name === scenarioCompleted.name && verdict === 'invalid',
  );
  const reasons = (early.length > 0 ? early : doubts).map((check) => `${check.verdict}: ${doubtText(check)}`);
  if (early.length > 0) return [...violationLines(result), ...reasons];
  const own = impact.flatMap(({ clients }) => clients.filter((one) => one.capability === 'own' && one.probe));
  return [...violationLines(result), ...reasons, ...own.map((one) => outageLine(one, result)), ...caveats];
}

/** A long explanation lists many series. Its last sentence then says why they decide nothing. */
function doubtText({ explanation, reason }: Explanation): string {
  if (explanation.length <= MAX_REASON_LENGTH) return withoutFullStop(explanation);
  const last = reason === undefined ? [] : explanation.split(/(?<=\.) /).slice(-1);
  return withoutFullStop(
    [reason ?? explanation, ...last].map((one) => truncateMiddle(one, MAX_REASON_LENGTH)).join(' … '),
  );
}

/** Violations are ordered by severity, so the first of each client is its worst. */
function violationLines(result: ScenarioResult): readonly string[] {
  const open = (result.violations ?? []).filter((one) => !isAccepted(one));
  const clients = open.map((one) => `${one.check} ${violationSubjectName(one, result)}`);
  return open
    .filter((_, index) => clients.indexOf(clients[index] ?? '') === index)
    .map((one) => `fail: ${shortenExplanation(one)}`);
}

/** Returns a text such as "orders: down for 7.1–7.3 s (Command timed out)". */
function outageLine(
  { client, probe, outage, discarded, reason: doubt }: ClientImpact,
  { outages }: ScenarioResult,
): string {
  if (!outage) return `${client}: ${discarded ? `not checked, because ${doubt}` : 'no outage'}`;
  const { reason } = outages.find((one) => one.probe === probe && one.startMs === outage.startMs) ?? {};
  const how = outage.failedShare === undefined ? 'down' : `${Math.round(100 * outage.failedShare)} % failed`;
  return `${client}: ${how} for ${formatRoundedTimeRange(outage.lowerMs, outage.upperMs)}${reason ? ` (${reason})` : ''}`;
}
