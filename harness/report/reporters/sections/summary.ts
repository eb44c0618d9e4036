// The worst values of all scenarios, for the first screen of a report.
import type { OutageResult, ProbeResult, ScenarioResult } from '../../../judge/result.ts';
import { isUndecided } from '../../../judge/verdict.ts';
import { longestOf } from '../../../judge/timelines/series.ts';
import { count, percent, readableBounds, readableTime } from '../../../util/text.ts';
import type { ScenarioReport } from '../../report.ts';
import { badStretchesOf, MUCH_LONGER_MS, nameOf, OF_API, stretchText, takeoverOf } from '../digest.ts';
import { promiseCell } from '../tolerance.ts';
import { type Block, facts } from './blocks.ts';

export function summaryOfMany(scenarios: readonly ScenarioReport[]): Block {
  const results = scenarios.map(({ result }) => result);
  const faults = results.flatMap((result) => result.faults.filter((one) => one.injectedAtMs !== undefined));
  const failed = results.filter(({ verdict }) => verdict === 'fail').length;
  const undecided = results.filter(({ verdict }) => isUndecided(verdict)).length;
  const total = count(results.length, 'scenario');
  const onlyOwnLimits = results.filter(({ checks }) => {
    const broken = checks.filter(({ verdict }) => verdict === 'fail');
    return broken.length > 0 && broken.every(({ name }) => name === 'limits-kept');
  }).length;
  return facts(
    ['Faults', `${faults.length} injected`, [...new Set(faults.map(({ kind }) => kind))].join(', ')],
    ['Worst impact on API clients', ...worstImpact(scenarios)],
    ['Slowest VIP takeover', ...slowestTakeover(scenarios)],
    [
      'Verdict',
      failed > 0
        ? `Fail: ${failed} of ${total} failed`
        : undecided > 0
          ? `Inconclusive: ${undecided} of ${total} gave no clear result`
          : `Pass: all ${total} stayed within the limits of the design`,
      ...(onlyOwnLimits > 0 ? [`${onlyOwnLimits} only because of your own limits`] : []),
    ],
  );
}

function worstImpact(scenarios: readonly ScenarioReport[]): string[] {
  const clients = scenarios.flatMap(({ result }) => clientsOf(result));
  const outages = clients.flatMap(({ longest, ...client }) => (longest ? { ...longest, client } : []));
  const shares = clients.flatMap(({ probe: { availability: share }, result, label }) =>
    share === undefined ? [] : [{ name: nameOf(result), label, share }],
  );
  const longest = longestOf(outages);
  const [ragged] = clients
    .flatMap((client) =>
      badStretchesOf(client.result, [client.probe.name]).map((one) => ({ ...one, client })),
    )
    .filter(({ lostMs }) => lostMs > (longest?.upperMs ?? Infinity))
    .toSorted((one, other) => other.lostMs - one.lostMs);
  const [lowest] = shares.toSorted((one, other) => one.share - other.share);
  return [
    ...(ragged
      ? [`${stretchText(ragged.stretch, ragged)}${ragged.client.label}`, `in ${nameOf(ragged.client.result)}`]
      : longest
        ? [
            `down for ${readableBounds(longest.lowerMs, longest.upperMs)}${longest.client.label}`,
            `in ${nameOf(longest.client.result)} (expected: ${expectedOf(longest, longest.client.result)})`,
          ]
        : ['no outage']),
    ...(lowest ? [`lowest success rate: ${percent(lowest.share)} in ${lowest.name}${lowest.label}`] : []),
  ];
}

interface Client {
  readonly result: ScenarioResult;
  readonly probe: ProbeResult;
  /** " (API writes)"; empty for new connections. */
  readonly label: string;
  readonly longest: OutageResult | undefined;
}

/** New connections stand for the API. Reads and writes count if they alone failed, or for much longer. */
function clientsOf(result: ScenarioResult): readonly Client[] {
  const [first, ...others] = OF_API.flatMap(([name, isIncluded]): Client | [] => {
    const probe = result.probes.find(isIncluded);
    if (!probe) return [];
    const longest = longestOf(result.outages.filter((one) => one.probe === probe.name));
    return { result, probe, label: name === 'API' ? '' : ` (${name})`, longest };
  });
  const fromMs = first?.longest ? (first.longest.upperMs ?? Infinity) + MUCH_LONGER_MS : 0;
  return [...(first ? [first] : []), ...others.filter(({ longest }) => longest && longest.lowerMs >= fromMs)];
}

/** By the promise under which it began. */
function expectedOf(
  { probe, startMs, endMs = Infinity }: OutageResult,
  { promises = [] }: ScenarioResult,
): string {
  const promise = promises.find(
    (one) => one.probe === probe && one.outage && one.untilMs > startMs && one.fromMs < endMs,
  );
  return (promise && promiseCell(promise).note) ?? 'unknown';
}

function slowestTakeover(scenarios: readonly ScenarioReport[]): string[] {
  if (!scenarios.some(({ isVipMonitored }) => isVipMonitored)) return ['not measured'];
  const takeovers = scenarios.flatMap(({ result }) => {
    const takeover = takeoverOf(result);
    return takeover ? [{ name: nameOf(result), ...takeover }] : [];
  });
  const [slowest] = takeovers.toSorted((one, other) => other.ms - one.ms);
  if (!slowest) return ['none: the VIP did not move'];
  const limit = slowest.allowedMs === undefined ? '' : ` (limit ${readableTime(slowest.allowedMs)})`;
  return [
    `${readableTime(slowest.ms)} after the fault`,
    `in ${slowest.name}${limit}; the VIP moved in ${count(takeovers.length, 'scenario')}`,
  ];
}
