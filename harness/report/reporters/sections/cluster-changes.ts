// The opening of a report about a cluster that others changed while holdfast measured it: how long clients were without it.
import { outageLimitMs } from '../../../judge/limits.ts';
import type { Condition } from '../../../judge/outage-schema.ts';
import type { ProbeResult, ScenarioResult } from '../../../judge/result.ts';
import { circumstancesOf, noteAt } from '../../../judge/results/cluster-changes.ts';
import { APISERVER } from '../../../record/cluster-changes.ts';
import { count, readableBounds, readableTime, utcTime } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { changeText } from '../cluster-change-text.ts';
import { apiImpact, apiProbes, isJudged, isRagged, stretchText, writesSummary } from '../digest.ts';
import { type Block, type CostRow, facts, type Opening } from './blocks.ts';
import { FEW, howItEnded, shortList } from './brief.ts';
import { bystanderFacts } from './bystanders.ts';
import { findings, PROBE_NAMES } from './findings.ts';
import { type Interruption, interruptions, isDeciding } from './interruptions.ts';
import { notedSteps } from './steps.ts';
import { PICTURED_MAX } from './survival.ts';

/** The table of outages has all of them. */
const SHOWN_MAX = 10;

/** Longer watches need the date of each outage. */
const DAY_MS = 24 * 3_600_000;

/** undefined if only holdfast acted on the cluster. @param shared the findings that all scenarios have */
export function openingOfChanges(report: RunReport, shared: readonly string[]): Opening | undefined {
  const { scenarios, run, verdict } = report.result;
  const result = scenarios.find(({ changes }) => changes);
  if (!result) return undefined;
  const { exitCode = 0 } = result.command ?? {};
  const common = [bystanderFacts([result]), ...howItEnded(report)];
  const others = result.checks.filter((one) => one.verdict !== 'pass' && one.name !== 'limits-kept');
  const remarks = [...others.map(({ explanation }) => explanation), ...result.findings];
  return {
    verdict: !isJudged(result) || (exitCode !== 0 && verdict === 'pass') ? 'watched' : verdict,
    headline: `${run.topology}${exitCode === 0 ? '' : `; the command failed with exit code ${exitCode}`}`,
    brief: [
      ...outageBlocks(result, FEW).filter(({ kind }) => kind !== 'table'),
      ...common,
      shortList(remarks.map((one) => [one])),
    ],
    summary: [costs(result), ...outageBlocks(result), ...common, ...findings([result], shared), PROBE_NAMES],
  };
}

function outageBlocks(result: ScenarioResult, most = SHOWN_MAX): Block[] {
  const all = interruptions(result);
  const longest = byWeight(all, result).slice(0, most);
  const lines = all
    .filter((one) => longest.includes(one))
    .sort((one, other) => Number(isDeciding(other, result)) - Number(isDeciding(one, result)))
    .map((one) => [inWords(one, result)]);
  if (all.length === 0) lines.push(['Clients saw no outage.']);
  if (all.length > most) lines.push([`And ${all.length - most} shorter ones.`]);
  const conditions = (result.conditions ?? [])
    .toSorted((one, other) => other.lengthMs - one.lengthMs)
    .slice(0, most);
  lines.push(...conditions.map((one) => [`${timeOf(one, result)}: ${conditionText(one)}.`]));
  const limits = result.checks.find(({ name }) => name === 'limits-kept');
  const { line, exitCode } = result.command ?? {};
  return [
    { kind: 'list', items: lines },
    notedSteps(result),
    facts(
      ['Impact on API clients', apiImpact(result)],
      ['Writes', result.writes && writesSummary(result.writes)],
      ['Limits', limits?.explanation],
      ['Command', line, ...(exitCode === undefined ? [] : [`exit code ${exitCode}`])],
    ),
  ];
}

/** "12:04:31 UTC: the API was down for 9.1–9.3 s while kube-apiserver on cp-1 went from v1.33.4 to v1.34.3." */
function inWords(outage: Interruption, result: ScenarioResult): string {
  const { what, reason, lowerMs, upperMs } = outage;
  const all = result.changes ?? [];

  const { when, changes = [] } = around(outage, result) ?? {};
  const note = noteAt(outage, all);
  const last = note === undefined ? '' : ` Last note: ${note}.`;
  const meanwhile = when === undefined ? '' : ` ${when} ${changes.map(changeText).join(' and ')}`;
  const stretch = isRagged(outage) ? outage.stretch : undefined;
  const length = stretch ? 'again and again' : `for ${readableBounds(lowerMs, upperMs)}`;
  const details = stretch ? `: ${stretchText(stretch, outage)}` : '';
  return `${timeOf(outage, result)}: ${what} ${length}${meanwhile}${details}.${reason ? ` Reason: ${reason.replace(/\.$/, '')}.` : ''}${last}`;
}

/** The longest outages, each beside the limit for its series. */
function costs(result: ScenarioResult): Block {
  const given = result.checks.find(({ name }) => name === 'limits-kept')?.limit ?? '';
  const limits = given.split('; ').filter((text) => /^\S+ outage \S+$/.test(text));
  const promiseFor = (series: Pick<ProbeResult, 'name' | 'capability'> | undefined): CostRow['promise'] => {
    const ms = series && outageLimitMs(limits, series);
    return ms === undefined ? undefined : { text: `your limit: ${readableTime(ms)}`, ms };
  };
  const rows = byWeight(interruptions(result), result)
    .slice(0, PICTURED_MAX)
    .map((one): CostRow => {
      const { when = '', changes = [] } = around(one, result) ?? {};
      const promise = promiseFor(result.probes.find(({ name }) => name === one.probe));
      return {
        event: [
          timeOf(one, result),
          ...changes.slice(0, 1).map((change) => `${when} ${changeText(change)}`),
        ].join(', '),
        answer: one.lowerMs > (promise?.ms ?? Infinity) ? { text: 'Too long', badge: 'fail' } : undefined,
        cost: `${one.what} for ${readableBounds(one.lowerMs, one.upperMs)}`,
        ms: one.lowerMs,
        promise,
      };
    });
  const calm = {
    event: 'the whole watch',
    cost: 'no outage',
    ms: 0,
    promise: promiseFor(apiProbes(result)[0]),
  };
  return { kind: 'costs', rows: rows.length > 0 ? rows : [calm] };
}

/** The outage that decides the verdict, then the longest. */
function byWeight(all: readonly Interruption[], result: ScenarioResult): Interruption[] {
  return all.toSorted(
    (one, other) =>
      Number(isDeciding(other, result)) - Number(isDeciding(one, result)) || other.lowerMs - one.lowerMs,
  );
}

/** An apiserver does not explain the outage of a service. */
function around(outage: Interruption, { changes = [] }: ScenarioResult): ReturnType<typeof circumstancesOf> {
  return circumstancesOf(
    outage,
    changes.filter(({ program }) => !outage.isService || program !== APISERVER),
  );
}

function timeOf(
  { startMs }: { readonly startMs: number },
  { startedAt, startedAtMs, finishedAtMs = Infinity }: ScenarioResult,
): string {
  const at = utcTime(Date.parse(startedAt) + startMs - startedAtMs);
  return finishedAtMs - startedAtMs < DAY_MS ? at.slice(11) : at;
}

export function conditionText({ kind, lengthMs, hosts, requests, reason }: Condition): string {
  const time = readableTime(lengthMs);
  if (kind === 'throttled' || kind === 'slow')
    return `${count(requests, 'request')} ${requests === 1 ? `was ${kind}` : `were ${kind} within ${time}`} (${reason})`;
  const who = hosts.length === 0 ? 'an apiserver' : `the apiserver on ${hosts.join(', ')}`;
  return `${who} was ${kind.replace('-', ' ')}${lengthMs > 0 ? ` for at least ${time}` : ''} (${reason})`;
}
