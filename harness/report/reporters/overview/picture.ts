// Builds the simplified timeline of one failure: what was broken, which node was active, and when the client was down.
import type { Loss } from '../../../judge/account/losses.ts';
import type { Trial } from '../../../judge/account/trials.ts';
import { scenarioDisplayName, type ScenarioResult } from '../../../judge/result/result.ts';
import { partialFailureShare } from '../../../judge/timeline/outages.ts';
import { pluralize } from '../../../util/text.ts';
import type { Chart } from '../../chart.ts';
import type { RunReport } from '../../report.ts';
import { plainLabel } from './failure-names.ts';
import type { OverviewRow, Picture, PictureSpan } from './overview.ts';
import { limitOf, trialLabel, trialLink } from './rows.ts';
import { describeDuration, wordsOf } from './words.ts';

const MIN_PICTURE_MS = 8_000;
/** The picture begins this long before the failure and ends this long after the outage, as shares of the time in between. */
const MARGINS = { before: 0.15, after: 0.25 };
/** A limit or a repair that is later than this multiple of the outage is left out, because the outage would become too small to read. */
const MAX_STRETCH = 3;

export interface PictureSubject {
  readonly caption: string;
  readonly title: string;
  readonly scenario: ScenarioResult;
  /** The time that the picture shows as 0, in milliseconds since the start of the run. */
  readonly originMs: number;
  readonly lane: string;
  readonly probe: string | undefined;
  /** The label says how long it lasted, such as "for 3.5 s". */
  readonly outage?:
    | {
        readonly startMs: number;
        readonly lowerMs: number;
        readonly isPartial: boolean;
        readonly hasNoEnd?: boolean;
        readonly label: string;
      }
    | undefined;
  readonly limit?: OverviewRow['limit'];
  readonly repairMs?: number | undefined;
  /** The first lane. Its times count from the start of the run. */
  readonly events: Picture['lanes'][number];
}

export function pictureOfTrial(
  caption: string,
  trial: Trial,
  loss: Loss,
  report: RunReport,
): Picture | undefined {
  const { set, scenario } = trial;
  if (!set) return undefined;
  const { client, cost } = loss;
  const faults = scenario.faults.filter(
    ({ injectedAtMs = Infinity, healedAtMs = Infinity }) =>
      healedAtMs > set.fromMs && injectedAtMs < (set.repairMs ?? Infinity),
  );
  const originMs =
    faults.find(({ injectedAtMs = 0 }) => injectedAtMs >= set.fromMs)?.injectedAtMs ??
    scenario.drill?.applied?.steps[0]?.fromMs ??
    set.fromMs;
  const toMs = set.repairMs ?? Math.max(...faults.map(({ healedAtMs = Infinity }) => healedAtMs));
  const label = set.faults
    .map(
      (one) => `${plainLabel(one.label, report.topology).replace(/^.*?: /, '')} on ${one.hosts.join(', ')}`,
    )
    .join(' + ');
  const limit = client === trial.loss?.client ? limitOf(trial) : undefined;
  return pictureOf(report, {
    caption,
    title: trialLabel(trial, report.topology),
    scenario,
    originMs,
    lane: wordsOf(client).name,
    probe: client.probe,
    outage: client.outage && {
      ...client.outage,
      isPartial: cost.failedShare !== undefined,
      hasNoEnd: cost.kind === 'no recovery',
      label: describeDuration(client, cost, limit?.ms).replace(', until the repair', ''),
    },
    limit,
    repairMs: scenario.drill ? undefined : set.repairMs,
    events: {
      name: 'Failure',
      spans: label === '' ? [] : [{ fromMs: originMs, toMs, kind: 'fault', label }],
    },
  });
}

export function pictureOf(report: RunReport, subject: PictureSubject): Picture | undefined {
  const { title, scenario, originMs, outage, limit, repairMs = Infinity, events } = subject;
  const chart = report.scenarios.find((one) => one.chart.name === scenarioDisplayName(scenario))?.chart;
  if (!chart) return undefined;
  const marks = [
    { atMs: repairMs - originMs, kind: 'repair', label: 'repair' } as const,
    {
      atMs: (outage?.startMs ?? Infinity) + (limit?.ms ?? Infinity) - originMs,
      kind: 'limit',
      label: limit?.text ?? '',
    } as const,
  ];
  const outageEndMs = outage
    ? outage.startMs + outage.lowerMs - originMs
    : Math.min(repairMs - originMs, 60_000);
  const baseMs = Math.max(MIN_PICTURE_MS / 2, outageEndMs);
  const lengthMs = Math.max(
    baseMs,
    ...marks.flatMap(({ atMs }) => (atMs <= MAX_STRETCH * baseMs ? atMs : [])),
  );
  const fromMs = Math.min(0, (outage?.startMs ?? originMs) - originMs) - MARGINS.before * lengthMs;
  const toMs = Math.max(MIN_PICTURE_MS, (1 + MARGINS.after) * lengthMs);
  const clipped = (spans: readonly PictureSpan[]): PictureSpan[] =>
    spans
      .map((one) => ({
        ...one,
        fromMs: Math.max(fromMs, one.fromMs - originMs),
        toMs: Math.min(toMs, one.toMs - originMs),
      }))
      .filter((one) => one.toMs >= one.fromMs);
  const active = clipped(activeNodeSpans(chart));
  const lanes = [
    { name: events.name, spans: clipped(events.spans) },
    { name: scenario.drill?.applied ? 'Your commands' : 'Runbook', spans: clipped(runbookSpans(scenario)) },
    // The lane says nothing if the same node stays active while another client is down.
    {
      name: 'Active node',
      spans:
        !scenario.about && (active.length > 1 || (subject.lane.startsWith('API') && !scenario.drill))
          ? active
          : [],
    },
    { name: subject.lane, spans: clipped(clientSpans(chart, subject)) },
  ];
  return {
    caption: subject.caption,
    title,
    href: trialLink(subject),
    fromMs,
    toMs,
    lanes: lanes.filter(({ spans }) => spans.length > 0),
    marks: marks.filter(({ atMs }) => atMs <= toMs),
  };
}

/** Single steps are too short for a label, so the steps of the repair that succeeded are drawn as one. */
function runbookSpans({ drill }: ScenarioResult): PictureSpan[] {
  const steps = drill?.commands.filter(({ stage }) => stage !== 'before') ?? [];
  const done = steps.filter(({ end, stage }) => end === 'succeeded' && stage !== 'after');
  const [first, last] = [done[0], done.at(-1)];
  const failed = steps.filter(({ end }) => end !== 'succeeded');
  return [
    ...(first && last
      ? [
          {
            fromMs: first.fromMs,
            toMs: last.toMs ?? Infinity,
            kind: 'state',
            label: pluralize(done.length, 'step'),
          } as const,
        ]
      : []),
    ...failed.map(
      ({ name, fromMs, toMs = Infinity }) =>
        ({ fromMs, toMs, kind: 'down', label: `${name} failed` }) as const,
    ),
  ];
}

function activeNodeSpans({ overview = [], originMs }: Chart): PictureSpan[] {
  return (overview.find(({ name }) => name === 'VIP holder')?.spans ?? []).map(
    ([fromMs, toMs, kind, label]) => ({
      fromMs: fromMs + originMs,
      toMs: toMs + originMs,
      kind: kind === 'bad' ? 'down' : 'state',
      label: kind === 'bad' ? label.replace('no holder', 'none').replace('holders', 'at once') : label,
    }),
  );
}

/** The client works wherever it was measured, except during its outages, which are drawn on top. */
function clientSpans({ rows, originMs }: Chart, { scenario, probe, outage }: PictureSubject): PictureSpan[] {
  const measured: { fromMs: number; toMs: number; kind: 'works' }[] = [];
  for (const [fromMs, toMs] of rows.find(({ group, name }) => group === 'Probes' && name === probe)?.spans ??
    []) {
    const last = measured.at(-1);
    if (last && last.toMs >= fromMs + originMs - 1) last.toMs = toMs + originMs;
    else measured.push({ fromMs: fromMs + originMs, toMs: toMs + originMs, kind: 'works' });
  }
  const [startMs, endMs] = outage ? [outage.startMs, outage.startMs + outage.lowerMs] : [0, 0];
  const others = scenario.outages
    .filter((one) => one.probe === probe && (one.startMs < startMs - 1 || one.startMs > endMs + 1))
    .map((one): PictureSpan => ({
      fromMs: one.startMs,
      toMs: one.startMs + one.lowerMs,
      kind: partialFailureShare(one) === undefined ? 'down' : 'partial',
    }));
  if (!outage) return [...measured.map((one) => ({ ...one, label: 'no outage' })), ...others];
  const [kind, state] = outage.isPartial
    ? (['partial', 'partly down'] as const)
    : (['down', 'down'] as const);
  const toMs = outage.hasNoEnd ? Infinity : endMs;
  return [...measured, ...others, { fromMs: startMs, toMs, kind, label: `${state} ${outage.label}` }];
}
