// Words one row for each failure: its result, one figure, and the limit that belongs to that figure.
import type { Description } from '../../../domain/description.ts';
import { FULL_PROBE_PACE } from '../../../domain/pace.ts';
import { shortenExplanation } from '../../../judge/verdict/check.ts';
import { violationSubjectName } from '../../../judge/timeline/clients.ts';
import { classifyFault, failureLabel } from '../../../judge/timeline/fault-labels.ts';
import { hasOutage, type Loss, lossOf, shownLengthMs, neededRepair } from '../../../judge/account/losses.ts';
import { provesNothing, type Trial, type ViolationWithScenario } from '../../../judge/account/trials.ts';
import { scenarioDisplayName } from '../../../judge/result/result.ts';
import { isAboutApplication } from '../../../judge/verdict/violations/violations.ts';
import { API_ACCESS_CAPABILITIES, DEFAULT_API_OUTAGE_MS } from '../../../record/capabilities.ts';
import { capitalize } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { describeApplying, drillLines } from '../drill-lines.ts';
import { toElementId } from '../sections/blocks.ts';
import { deduplicateViolations, describeViolationAcceptance } from '../worst-news.ts';
import { plainLabel } from './failure-names.ts';
import type { OverviewRow } from './overview.ts';
import { type Client, describeLoss, plainTime, withoutIds } from './words.ts';

/** The details of the scenario have the other violations. */
const MAX_VIOLATIONS_PER_ROW = 3;

/** Where the design promises no outage, the judge's limit is the timeout of one request, which would mean nothing to a reader. */
const NO_OUTAGE_ALLOWED = { text: 'the design allows no outage', ms: 0 };

/** The title of the user's test comes before holdfast's name for the failure. */
export function trialLabel({ label, set, scenario }: Trial, topology?: Description): string {
  const applying = describeApplying(scenario);
  if (applying !== undefined) return capitalize(applying);
  return scenario.title ?? (set?.label ? plainLabel(label, topology) : label);
}

function trialRemark(
  { set, scenario: { title, drill, name } }: Trial,
  topology?: Description,
): string | undefined {
  if (!set?.label) return undefined;
  return title === undefined && !drill?.applied ? drill && `drill ${name}` : plainLabel(set.label, topology);
}

export function trialLink({ scenario }: Pick<Trial, 'scenario'>): string {
  return `#${toElementId(scenarioDisplayName(scenario))}`;
}

export function rowOfTrial(trial: Trial, topology?: Description): OverviewRow {
  const { result, loss, share } = trial;
  const limit = limitOf(trial);
  return {
    result,
    label: trialLabel(trial, topology),
    remark: trialRemark(trial, topology),
    href: trialLink(trial),
    figure: loss ? capitalize(describeFigure(loss, trial, limit?.ms)) : '',
    bar: loss && barOf(loss),
    limit,
    notes: [...reasonsOf(trial), ...(share ? [`In ${share.times} of ${share.of} tries`] : [])],
  };
}

/** Where the outage was bound to last until the repair, the cost is the time that the recovery took. */
function describeFigure({ client, cost }: Loss, { violations }: Trial, limitMs: number | undefined): string {
  const isReturn = cost.kind === 'until repair' && cost.lowerMs > 0 && violations.length === 0;
  return `${describeLoss(client, cost, limitMs)}${isReturn ? `, back ${plainTime(cost.lowerMs)} later` : ''}`;
}

export function barOf({ client, cost }: { client: Client; cost: Loss['cost'] }): OverviewRow['bar'] {
  const ms = neededRepair({ client, cost }) ? Infinity : shownLengthMs(cost);
  return hasOutage(cost) ? { ms, isPartial: cost.failedShare !== undefined } : undefined;
}

/** The user's limit comes before that of the design. No row shows a limit that contradicts its result. */
export function limitOf({ loss, violations, scenario }: Trial): OverviewRow['limit'] {
  if (!loss) return undefined;
  const { client, cost } = loss;
  const own = violations.filter((one) => violationSubjectName(one, scenario) === client.client);
  const { userLimitMs } = client;
  const isUsersBroken = own.some(({ check, measured }) => check === 'limits-kept' && measured);
  if (
    userLimitMs !== undefined &&
    (isUsersBroken || (violations.length === 0 && (client.outage?.lowerMs ?? 0) <= userLimitMs))
  ) {
    const isDefault =
      scenario.hasDefaultLimit &&
      API_ACCESS_CAPABILITIES.has(client.capability) &&
      userLimitMs === DEFAULT_API_OUTAGE_MS;
    // The design's promise says more about an outage that kept the default.
    if (!isDefault || isUsersBroken)
      return {
        text: `${isDefault ? 'the default' : 'your'} limit is ${plainTime(userLimitMs)}`,
        ms: userLimitMs,
      };
  }
  if (scenario.drill || neededRepair(loss) || !hasOutage(cost)) return undefined;
  const { limitMs, judged, lowerMs } = cost;
  const isBroken = own.some(({ measured }) => measured);
  if (violations.length > 0 && !isBroken) return undefined;
  if (limitMs !== undefined && !judged && isBroken === lowerMs > limitMs)
    return isBroken && limitMs <= FULL_PROBE_PACE.timeoutMs
      ? NO_OUTAGE_ALLOWED
      : { text: `the design allows ${plainTime(limitMs)}`, ms: limitMs };
  if (!isBroken) return undefined;
  const isLate = judged?.of === 'fault' || judged?.of === 'healing';
  return { text: `${isLate ? 'later' : 'more'} than the design allows` };
}

function reasonsOf(trial: Trial): string[] {
  const { result, because, violations, scenario, loss, lasting } = trial;
  if (scenario.drill && result !== 'unclear')
    return drillLines(scenario.drill).map(({ label, text }) => `${label}: ${text}`);
  if (provesNothing(trial))
    return [
      because === undefined ? 'Repaired too early to tell' : 'No promise or limit applies to this failure',
    ];
  const hasReason = result === 'unclear' || (violations.length === 0 && result !== 'survives');
  const reason = hasReason && result !== 'recovers' && because ? [withoutIds(because, scenario)] : [];
  const acceptances = violations.flatMap((one) => describeViolationAcceptance(one) ?? []).slice(0, 1);
  const other =
    lasting && lasting.client !== loss?.client ? [describeLoss(lasting.client, lasting.cost)] : [];
  return [...reason, ...other, ...violationNotes(trial), ...acceptances].map((note) =>
    /^(the|an?|it|no|two|half|most|three|accepted|your|writes|writing|reading|watching|sample|requests) /.test(
      note,
    )
      ? capitalize(note)
      : note,
  );
}

/** Describes the violations that the figure of the row does not show. */
function violationNotes(trial: Trial): string[] {
  const { loss, violations, scenario } = trial;
  const isFigureBroken = loss?.client.outcome === 'fails' || loss?.client.outcome === 'accepted';
  const figure = violations.find((one) => violationSubjectName(one, scenario) === loss?.client.client);
  const notes = deduplicateViolations(violations).flatMap((one) => {
    const isSameCause = String(one.causes) === String(figure?.causes);
    const isSameOutage =
      (one.subject === figure?.subject && one.subject !== 'own') ||
      violationSubjectName(one, scenario) === loss?.client.client ||
      one.subject === 'takeover';
    const isInFigure =
      one.summary === undefined ||
      (one.disruption && one.harm === 'recovery' && loss?.cost.kind === 'no recovery');
    if (isFigureBroken && isSameCause && isSameOutage && isInFigure) return [];
    const isUnexplained = !one.causes && !isAboutApplication(one) && violations[0]?.causes;
    return `${isUnexplained ? 'Unexplained: ' : ''}${describeViolation(one, trial)}`;
  });
  return [...new Set(notes)].slice(0, MAX_VIOLATIONS_PER_ROW);
}

/** Returns a phrase such as "two nodes were active at once for 11 s", without the ID of a probe or check. */
export function describeViolation(violation: ViolationWithScenario, { set }: Trial): string {
  const { subject, summary, measured, disruption, scenario } = violation;
  if (summary !== undefined)
    return withoutIds(summary, scenario)
      .replace(/^(\d+ other nodes?) not Ready, (?:allowed|limit) 0$/, '$1 stopped being Ready')
      .replace(/^service: (.*), (?:allowed|limit) 0$/, '$1 in the sample app');
  if (subject === 'two holders' && measured) return describeTwoHolders(measured.lowerMs);
  if (subject === 'takeover')
    return measured ? `no node was active for ${plainTime(measured.lowerMs)}` : 'no other node took over';
  const client = set?.clients.find((one) => one.client === violationSubjectName(violation, scenario));
  return set && client && disruption
    ? describeLoss(client, lossOf({ ...client, outage: disruption }, set).cost)
    : withoutIds(shortenExplanation(violation), scenario);
}

export function describeTwoHolders(ms: number): string {
  return `two nodes were active at once for ${plainTime(ms)}`;
}

/** Builds rows for the single failures that the design is known not to survive, except those that a scenario has already demonstrated. */
export function untriedWeakSpots({ result: { design = [], scenarios }, topology }: RunReport): OverviewRow[] {
  const shown = scenarios
    .flatMap(({ impact = [] }) => impact)
    .filter(
      ({ faults, clients }) =>
        faults.length === 1 &&
        clients.some(
          ({ capability, outage, outcome }) =>
            API_ACCESS_CAPABILITIES.has(capability) &&
            outage?.end === 'with the repair' &&
            outcome !== 'unclear',
        ),
    )
    .flatMap(({ faults }) => faults);
  const fatal = design
    .filter(({ withinMs }) => withinMs === undefined)
    .map(({ lost, host, reason, mainReason = reason }) => {
      const fault =
        lost === 'host'
          ? { kind: 'power-off', params: {} }
          : { kind: 'kill-process', params: { process: 'kube-apiserver', stays: true } };
      return { ...classifyFault({ ...fault, target: host }, topology, []), mainReason };
    });
  return [...Map.groupBy(fatal, (loss) => failureLabel([loss]))].flatMap(([label, same]): OverviewRow[] => {
    const isShown = same.some(({ event, hosts }) =>
      shown.some((one) => one.event === event && one.hosts.join() === hosts.join()),
    );
    const notes = same.slice(0, 1).map(({ mainReason }) => mainReason);
    const figure = 'Not tried; it would take the API down';
    return isShown ? [] : [{ result: 'weak', label: plainLabel(label, topology), figure, notes }];
  });
}
