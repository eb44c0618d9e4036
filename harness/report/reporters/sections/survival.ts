// What the cluster survives, in words: the first lines of every report.
import type { ScenarioResult } from '../../../judge/result.ts';
import { groupedBy } from '../../../util/grouped.ts';
import { readableBounds, readableTime } from '../../../util/text.ts';
import type { Outcome } from '../trial.ts';
import { nameOf, notJudgedText, stretchText } from '../digest.ts';
import type { Survival, Untried } from '../survival.ts';
import { unjudgedIn } from '../unjudged.ts';
import { type Block, type CostRow, facts, type MarkedText, plain, section, type Text } from './blocks.ts';

const ANSWERS: Readonly<Record<Outcome, MarkedText>> = {
  lost: { text: 'Does not survive', badge: 'fail' },
  failed: { text: 'Fails', badge: 'fail' },
  impaired: { text: 'Impaired', badge: 'inconclusive' },
  unclear: { text: 'Unclear', badge: 'inconclusive' },
  survived: { text: 'Survives', badge: 'pass' },
};

/** The scenario passed, because the design promises no better. */
const EXPECTED: MarkedText = { text: 'Known weakness', badge: 'inconclusive' };
const UNTRIED: MarkedText = { text: 'Known weakness, not tried', badge: 'unknown' };

/** Of a failed run, this many are in sight. Its causes follow. */
const SHOWN_MAX = 3;

export function survivalBlocks(
  survivals: readonly Survival[],
  untried: readonly Untried[],
  isFailed: boolean,
): Block[] {
  const lines = survivalLines(survivals);
  const shown = isFailed ? SHOWN_MAX : lines.length;
  const rest = lines.slice(shown);
  const rows = statements(survivals).slice(0, Math.min(shown, PICTURED_MAX)).map(costRow);
  const title = rest.every(([answer]) => answer === ANSWERS.survived)
    ? 'What else it survives'
    : 'Other losses';
  return [
    { kind: 'costs', rows },
    { kind: 'list', items: [...lines.slice(0, shown), ...untried.map(untriedLine)], pictured: rows.length },
    { ...section(title, { kind: 'list', items: rest }), isFolded: true },
  ];
}

export const PICTURED_MAX = 4;

function costRow({ answer, text, about: [one, ...others] }: Statement): CostRow {
  const { loss, outcome, client, lowerMs, upperMs, allowed, repair, stretch } = one;
  const ms = upperMs ?? lowerMs;
  const wait =
    outcome === 'lost' ? `${readableTime(lowerMs)}, until the repair` : readableBounds(lowerMs, upperMs);
  const promise = allowed
    ? {
        ms: allowed.ms,
        text: `${allowed.by === 'user' ? 'your limit' : 'promised'}: ${readableTime(allowed.ms)}`,
      }
    : { text: 'no promise' };
  return {
    answer,
    event: outcome === 'survived' && !repair && !stretch && others.length === 0 ? loss : text,
    cost: ms === 0 ? 'no outage' : `no ${client} for ${wait}`,
    ms,
    promise: others.length === 0 ? promise : undefined,
  };
}

function untriedLine({ loss, because }: Untried): readonly Text[] {
  return [UNTRIED, `– no API after ${loss}: ${because}`];
}

interface Statement {
  readonly answer: MarkedText;
  readonly text: string;
  readonly about: readonly [Survival, ...Survival[]];
}

export function survivalLines(survivals: readonly Survival[]): (readonly Text[])[] {
  return statements(survivals).map(({ answer, text }) => [answer, text]);
}

/** One for each loss that clients noticed, one for all others, and one for several that are unclear. */
function statements(survivals: readonly Survival[]): Statement[] {
  const of = (outcome: Outcome): Survival[] => survivals.filter((one) => one.outcome === outcome);
  const single = (one: Survival): Statement =>
    one.outcome === 'lost' && one.isExpected
      ? { answer: EXPECTED, text: `– ${inWords(one)}`, about: [one] }
      : { answer: ANSWERS[one.outcome], text: inWords(one), about: [one] };
  const joint = ([first, ...others]: readonly Survival[], text: string): Statement[] =>
    first ? [{ answer: ANSWERS[first.outcome], text, about: [first, ...others] }] : [];
  const unnoticed = of('survived').filter(isUnnoticed);
  const unclear = of('unclear').filter(({ because }) => because === undefined);
  return [
    ...[...of('lost').filter(({ isExpected }) => !isExpected), ...of('failed')].map(single),
    ...[...of('lost').filter(({ isExpected }) => isExpected), ...of('impaired')].map(single),
    ...of('unclear')
      .filter((one) => !unclear.includes(one))
      .map(single),
    ...(unclear.length > 1 ? joint(unclear, unclearInWords(unclear)) : unclear.map(single)),
    ...of('survived')
      .filter((one) => !isUnnoticed(one))
      .map(single),
    ...joint(unnoticed, `${unnoticedInWords(unnoticed)} (no API outage)`),
  ];
}

function isUnnoticed({ upperMs, repair }: Survival): boolean {
  return upperMs === 0 && !repair;
}

/** Several combinations are only counted: `soak` adds one every few seconds. */
function unnoticedInWords(survivals: readonly Survival[]): string {
  const combinations = survivals.filter(({ isCombination }) => isCombination);
  const counted = combinations.length > 1 ? combinations : [];
  const named = survivals.filter((one) => !counted.includes(one)).map(({ loss }) => loss);
  return [...named, ...(counted.length > 0 ? [`${counted.length} combinations of faults`] : [])].join(', ');
}

/** The same lines without markup. */
export function survivalText(survivals: readonly Survival[]): string[] {
  return survivalLines(survivals).map((texts) => texts.map(plain).join(' '));
}

function unclearInWords(survivals: readonly Survival[]): string {
  const losses = survivals.map(({ loss }) => loss);
  const waits = survivals.map(({ lowerMs }) => lowerMs);
  const when =
    Math.min(...waits) === 0
      ? 'too early to tell'
      : `after ${readableBounds(Math.min(...waits), Math.max(...waits))} without API`;
  return `whether it survives ${losses.slice(0, -1).join(', ')} or ${losses.at(-1) ?? ''}: the faults were healed ${when}`;
}

function inWords(survival: Survival): string {
  const { loss, outcome, client, lowerMs, because, also = [], stretch, trials, times } = survival;
  const waited = readableTime(lowerMs);
  const share = times < trials ? ` (${times} of ${trials} times)` : '';
  const why = because === undefined ? '' : `; ${because}`;
  switch (outcome) {
    case 'lost': {
      const others = also.length === 0 ? '' : ` (also lost: ${also.join(', ')})`;
      const more = survival.repair ? `, and ${readableTime(survival.repair.lowerMs)} more` : '';
      return `${loss}${share}: no ${client} for ${waited}, until the repair${more}${others}${why}`;
    }
    case 'failed':
      return `after ${loss}${share}: ${because ?? ''}`;
    case 'impaired':
      return `by ${loss}${share} until the repair. ${client}: ${stretch ? stretchText(stretch, survival) : ''}`;
    case 'unclear':
      if (because !== undefined) return `whether it survives ${loss}: ${because}`;
      return lowerMs === 0
        ? `whether it survives ${loss}: the fault was healed before clients could notice it`
        : `whether it survives ${loss}: the fault was healed after ${waited} without ${client}`;
    case 'survived':
      return `${loss} (${costInWords(survival)})`;
  }
}

/** Of the fault, and of its repair. */
function costInWords({ client, lowerMs, upperMs, repair, stretch }: Survival): string {
  const ofRepair = repair
    ? `; after the repair, no ${repair.client} for ${readableBounds(repair.lowerMs, repair.upperMs)}`
    : '';
  if (upperMs === 0) return `no API outage${ofRepair}`;
  if (stretch) return `${client}: ${stretchText(stretch, { lowerMs, upperMs })}${ofRepair}`;
  return lowerMs < 1 && upperMs !== undefined
    ? `${client} back within ${readableTime(upperMs)}${ofRepair}`
    : `${client} back after ${readableBounds(lowerMs, upperMs)}${ofRepair}`;
}

/** One line for each subject, with the reason in its first scenario. */
export function notJudgedFacts(results: readonly ScenarioResult[]): Block {
  const all = unjudgedIn(results);
  const lines = [...groupedBy(all, ({ what }) => what).values()].flatMap(([first, ...others]) => {
    if (!first) return [];
    const more = others.length === 0 ? '' : ` and ${others.length} more`;
    const where = results.length === 1 ? '' : ` in ${nameOf(first.result)}${more}`;
    return notJudgedText({ ...first, what: `${first.what}${where}` });
  });
  return facts(['Not judged', ...lines]);
}
