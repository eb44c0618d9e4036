// Assembles the overview of `holdfast watch`, in which others change the cluster. Each outage that clients saw is a row.
import { clientCapabilityOf, clientName } from '../../../judge/timeline/clients.ts';
import type { FailureCost } from '../../../judge/result/impact.ts';
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { noteBeforeOutageEnd } from '../../../judge/assembly/cluster-changes.ts';
import { partialFailureShare } from '../../../judge/timeline/outages.ts';
import { mayHaveBrokenLimit } from '../../../judge/verdict/violations/violations.ts';
import { capitalize, pluralize, withoutFullStop } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { describeClusterChange } from '../cluster-change-text.ts';
import { hasSubstantiveChecks } from '../digest.ts';
import { type ClientInterruption, findClientInterruptions } from '../sections/interruptions.ts';
import {
  changesAroundOutage,
  formatWallClockTime,
  sortOutagesByImportance,
} from '../sections/watched-outages.ts';
import { dataLossAdvice } from './advice.ts';
import { type Advice, type Answer, NOTHING_TO_DO, type Overview, type OverviewRow } from './overview.ts';
import { pictureOf } from './picture.ts';
import { barOf, trialLink } from './rows.ts';
import { describeRun } from './run-overview.ts';
import { type Client, plainLength, plainTime, shareOfRequests, withoutIds, wordsOf } from './words.ts';

const MIN_VISIBLE_OUTAGES = 5;

interface WatchedOutage {
  readonly outage: ClientInterruption;
  readonly client: Client;
  readonly cost: FailureCost;
  readonly isOverLimit: boolean;
  readonly limit: OverviewRow['limit'];
  /** A clause such as "the API was down for 4.4 s". */
  readonly text: string;
  /** A phrase such as "while cp-1 rebooted". */
  readonly circumstances: string | undefined;
}

export function watchOverview(report: RunReport, result: ScenarioResult): Overview {
  const { verdict } = report.result;
  const { exitCode = 0 } = result.command ?? {};
  const all = sortOutagesByImportance(findClientInterruptions(result), result).map((one) =>
    describeOutage(one, result),
  );
  const rows = all.map((one) => rowOf(one, result));
  const visible = Math.max(MIN_VISIBLE_OUTAGES, all.filter(({ isOverLimit }) => isOverLimit).length);
  const [worst] = all;
  return {
    status: !hasSubstantiveChecks(result) || (exitCode !== 0 && verdict === 'pass') ? 'watched' : verdict,
    headline: `${capitalize(watchHeadline(all, result))}${exitCode === 0 ? '' : `; the command failed with exit code ${exitCode}`}.`,
    about: describeRun(report),
    answers: [whatWasWatched(result), whatItCost(all, result), whatChanged(result)],
    action: dataLossAdvice([result]) ?? watchAdvice(worst, result),
    picture: worst && pictureOfOutage(worst, result, report),
    rowsAre: 'Time',
    groups: rows.length === 0 ? [] : [{ causes: [], rows: rows.slice(0, visible) }],
    folded: { title: `And ${pluralize(rows.length - visible, 'shorter outage')}`, rows: rows.slice(visible) },
  };
}

function describeOutage(outage: ClientInterruption, result: ScenarioResult): WatchedOutage {
  const { probe: name, lowerMs, upperMs, what } = outage;
  const probe = result.probes.find((one) => one.name === name) ?? { name };
  const client = {
    client: clientName(probe, result),
    capability: clientCapabilityOf(probe) ?? 'own',
    probe: name,
  };
  const failedShare = partialFailureShare(outage);
  const cost = {
    kind: failedShare === undefined ? 'outage' : 'partial',
    lowerMs,
    upperMs,
    failedShare,
  } as const;
  const isOverLimit = mayHaveBrokenLimit(outage, result);
  const ms = result.impact?.[0]?.clients.find((one) => one.client === client.client)?.userLimitMs;
  const { when, changes = [] } = changesAroundOutage(outage, result) ?? {};
  return {
    outage,
    client,
    cost,
    isOverLimit,
    limit:
      ms !== undefined && (isOverLimit || lowerMs <= ms)
        ? { text: `your limit is ${plainTime(ms)}`, ms }
        : undefined,
    text: `${failedShare === undefined ? what : `${shareOfRequests(failedShare, client)} failed`} for ${plainLength(cost, ms)}`,
    circumstances: changes[0] && `${when ?? ''} ${describeClusterChange(changes[0])}`,
  };
}

function rowOf(one: WatchedOutage, result: ScenarioResult): OverviewRow {
  const { outage, text, isOverLimit, limit, circumstances } = one;
  const note = noteBeforeOutageEnd(outage, result.changes ?? []);
  const over = result.verdict === 'fail' ? 'fails' : 'unclear';
  const reason = outage.reason === undefined ? [] : [`Reason: ${withoutFullStop(outage.reason)}`];
  return {
    result: isOverLimit ? over : undefined,
    label: formatWallClockTime(outage, result),
    href: trialLink({ scenario: result }),
    figure: outage.isService ? text : capitalize(text),
    bar: barOf(one),
    limit,
    notes: [
      ...(circumstances === undefined ? [] : [capitalize(circumstances)]),
      ...reason,
      ...(note === undefined ? [] : [`Last note: ${note}`]),
    ],
  };
}

function stoppedWorkloads({ workloads = [] }: ScenarioResult): string[] {
  return workloads.flatMap(({ workload, fewestReady }) => (fewestReady === 0 ? workload : []));
}

function isMeasured({ probes }: ScenarioResult): boolean {
  return probes.some(({ capability, samples }) => capability === 'api' && samples > 0);
}

function watchHeadline([worst, ...others]: readonly WatchedOutage[], result: ScenarioResult): string {
  const [gravest] = result.violations ?? [];
  if (gravest?.summary !== undefined)
    return `the change ${gravest.harm === 'data' ? 'damaged data' : 'did harm'}: ${withoutIds(gravest.summary, result)}`;
  const { length } = stoppedWorkloads(result);
  const stopped = length === 0 ? '' : `${pluralize(length, 'workload')} stopped`;
  if (worst?.isOverLimit)
    return `at ${formatWallClockTime(worst.outage, result)}, ${[worst.text, worst.limit?.text, stopped].filter(Boolean).join('; ')}`;
  if (worst) {
    const outages = others.length === 0 ? 'one outage:' : `${others.length + 1} outages; in the longest,`;
    return `clients saw ${outages} ${worst.text}${stopped && `; ${stopped}`}`;
  }
  if (!isMeasured(result)) return stopped || 'nothing was measured';
  if (stopped === '' && gravest?.subject === 'bystanders')
    return 'clients saw no outage, but workloads were disturbed for longer than your limit';
  const { gaps = [], graceMs = 0 } = result.heartbeats ?? {};
  const silent = gaps.find(({ isOwn, lowerMs }) => isOwn && lowerMs > graceMs);
  if (stopped === '' && silent)
    return `the API had no outage, but ${silent.node} sent no heartbeat for ${plainTime(silent.lowerMs)}`;
  return `clients saw no outage${stopped && `, but ${stopped}`}`;
}

function whatWasWatched({ command, startedAtMs, finishedAtMs }: ScenarioResult): Answer {
  const lead =
    finishedAtMs === undefined
      ? 'An unfinished watch'
      : `${plainTime(finishedAtMs - startedAtMs)} of the cluster`;
  return { question: 'What was watched', lead, lines: command ? [`The command was: ${command.line}`] : [] };
}

function whatItCost(all: readonly WatchedOutage[], result: ScenarioResult): Answer {
  const none = isMeasured(result) ? 'No outage' : 'Unknown';
  const longest = all.toSorted((one, other) => other.cost.lowerMs - one.cost.lowerMs)[0];
  const { length } = stoppedWorkloads(result);
  return {
    question: 'What that cost',
    lead: longest ? pluralize(all.length, 'outage') : none,
    lines: [
      ...(longest ? [`${all.length > 1 ? 'The longest' : 'It'} lasted ${plainLength(longest.cost)}.`] : []),
      ...(length > 0 ? [`${pluralize(length, 'workload')} had no ready pod for a time.`] : []),
    ],
  };
}

function whatChanged({ changes = [] }: ScenarioResult): Answer {
  const real = changes.filter(({ what }) => what !== 'note');
  const main = real.find(({ what }) => what === 'version') ?? real[0];
  return {
    question: 'What changed',
    lead: main ? `${pluralize(real.length, 'change')} in the cluster` : 'No change was seen',
    lines: main ? [`${real.length > 1 ? 'For example, ' : ''}${describeClusterChange(main)}.`] : [],
  };
}

function watchAdvice(worst: WatchedOutage | undefined, result: ScenarioResult): Advice {
  if (result.verdict === 'pass') return NOTHING_TO_DO;
  if (!worst?.isOverLimit || result.verdict !== 'fail') {
    const { explanation = '', reason = explanation } =
      result.checks.find(({ verdict }) => verdict === result.verdict) ?? {};
    return {
      why: result.verdict === 'fail' ? 'The change broke a limit' : 'The watch has no clear result',
      what: withoutIds(reason, result),
    };
  }
  const [change] = changesAroundOutage(worst.outage, result)?.changes ?? [];
  return {
    why: `The outage at ${formatWallClockTime(worst.outage, result)} broke your limit`,
    what: change
      ? `Look into this change: ${describeClusterChange(change)}.`
      : 'Look at the logs of that moment.',
  };
}

function pictureOfOutage(
  { outage, client, cost, limit }: WatchedOutage,
  result: ScenarioResult,
  report: RunReport,
): Overview['picture'] {
  const { changes = [] } = changesAroundOutage(outage, result) ?? {};
  const endMs = outage.startMs + outage.lowerMs;
  return pictureOf(report, {
    caption: 'The worst outage',
    title: formatWallClockTime(outage, result),
    scenario: result,
    originMs: outage.startMs,
    lane: wordsOf(client).name,
    probe: outage.probe,
    outage: {
      ...outage,
      isPartial: cost.failedShare !== undefined,
      label: `for ${plainLength(cost, limit?.ms)}`,
    },
    limit,
    events: {
      name: 'Change',
      spans: changes.slice(0, 1).map((one) => ({
        fromMs: Math.min(one.fromMs, endMs),
        toMs: Math.max(one.atMs, outage.startMs),
        kind: 'fault',
        label: describeClusterChange(one),
      })),
    },
  });
}
