// The table of distributions in docs/compatibility.md. Each cluster replaces its own row.
import { counts, type ScenarioResult } from '../../harness/judge/result.ts';
import { longestOf } from '../../harness/judge/timelines/series.ts';
import { isApiClient } from '../../harness/record/live-state.ts';
import { groupedBy } from '../../harness/util/grouped.ts';
import { readableTime } from '../../harness/util/text.ts';
import { type Subject, SUBJECTS } from './clusters.ts';

const HEAD = ['cluster', 'API through', '`any-endpoint`', 'causes', 'clients', 'kubelets', 'pods'];
const TABLE = /^\| cluster .*\n(\|.*\n)+/m;

export interface Tried {
  readonly subject: Subject;
  /** Whether kube-vip was the real program. */
  readonly hasKubeVip: boolean;
  readonly scenarios: readonly ScenarioResult[];
}

export function withRow(page: string, tried: Tried): string {
  const own = `| ${cellsOf(tried).join(' | ')} |`;
  const others = TABLE.exec(page)?.[0].split('\n') ?? [];
  const rows = SUBJECTS.flatMap(({ name }) =>
    name === tried.subject.name ? own : (others.find((line) => line.startsWith(`| ${name},`)) ?? []),
  );
  const head = [HEAD, HEAD.map(() => '---')].map((cells) => `| ${cells.join(' | ')} |`);
  return page.replace(TABLE, () => `${[...head, ...rows].join('\n')}\n`);
}

function cellsOf({ subject, hasKubeVip, scenarios }: Tried): readonly string[] {
  const { name, isReal, endpoint } = subject;
  const last = scenarios.filter(({ superseded }) => !superseded);
  const outcomes = groupedBy(last, ({ verdict, unavailable }) => (unavailable ? 'unavailable' : verdict));
  const order = ['pass', 'fail', 'inconclusive', 'invalid', 'unavailable'] as const;
  const judged = last.filter(counts);
  const dirty = judged.filter(({ cleanliness }) => cleanliness === 'dirty').length;
  const causes = judged
    .filter(({ verdict }) => verdict === 'fail')
    .flatMap(({ causes: found = [] }) =>
      found.length === 0 ? 'unknown' : found.map((one) => `\`${one.name}\``),
    );
  return [
    `${name}, ${isReal ? 'real' : 'stand-in'}`,
    endpoint.replace('kube-vip', hasKubeVip ? 'the real kube-vip' : 'a stand-in for kube-vip'),
    order.flatMap((one) => (outcomes.has(one) ? `${outcomes.get(one)?.length} ${one}` : [])).join(', ') +
      (dirty === 0 ? '' : `; ${dirty} dirty`),
    [...new Set(causes)].join(', '),
    longest(judged, isApiClient),
    longest(judged, ({ capability }) => capability === 'node-api'),
    longest(judged, ({ capability }) => capability === 'pod-api'),
  ];
}

function longest(
  scenarios: readonly ScenarioResult[],
  isWanted: (series: ScenarioResult['probes'][number]) => boolean,
): string {
  if (!scenarios.some(({ probes }) => probes.some(isWanted))) return '–';
  const outages = scenarios.flatMap(({ probes, outages: all }) =>
    all.filter(({ probe }) => probes.some((series) => series.name === probe && isWanted(series))),
  );
  const found = longestOf(outages);
  return found ? readableTime(found.lowerMs) : 'none';
}
