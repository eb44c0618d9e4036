// Renders the output of `holdfast lint --without`, as text and as JUnit XML.
import {
  describeDrainAdvice,
  describeWorkloadOutage,
  describeWorkloadLossReason,
} from '../../model/pods/loss-texts.ts';
import { isWorkloadStopped, type WorkloadLoss } from '../../model/pods/workloads.ts';
import {
  ADMISSION_NOT_CHECKED_ID,
  describeObstacle,
  isOpenObstacle,
  type RemovalObstacle,
  type RemovalProblem,
} from '../../lint/removal/obstacle.ts';
import type { ReportedWorkloadLoss, HostRemovalReport } from '../../lint/without.ts';
import { type SimpleJunitCase, renderSimpleJunitXml } from '../../report/reporters/junit.ts';
import { stripControlCharacters } from '../../util/escape.ts';
import { pluralize, formatNameList } from '../../util/text.ts';
import { alignColumns } from '../terminal/outputs.ts';

const MAX_ROWS = 30;
const ADMISSION_HINT = `To go on although the API may refuse new pods, accept ${ADMISSION_NOT_CHECKED_ID} in holdfast.yaml (docs/without.md).`;

type Row = readonly string[];

/** The clause of the headline for each problem, given the objects that have it. */
const PROBLEM_CLAUSES: Readonly<Record<RemovalProblem, (places: readonly string[]) => string>> = {
  stops: ({ length }) => `${pluralize(length, 'workload')} ${length === 1 ? 'stops' : 'stop'} serving`,
  'no-room': ({ length }) => `the other nodes have no room for ${pluralize(length, 'workload')}`,
  'not-admitted': ({ length }) => `the API refuses the new pods of ${pluralize(length, 'workload')}`,
  'below-budget': ({ length }) => `too few pods are left for ${pluralize(length, 'disruption budget')}`,
  'blocks-drain': () => 'the drain would not end',
  'no-endpoint': ({ length }) => `no endpoint is left for ${pluralize(length, 'Service')}`,
  'no-address': ({ length }) => `no external address is left for ${pluralize(length, 'Service')}`,
  'not-recovered': (places) => `the cluster is still waiting for ${formatNameList(places)}`,
  'not-checked': () => 'the failover was not checked',
};

export function renderLintWithoutReport(report: HostRemovalReport): string {
  const { drain, obstacles, down, unknown, notChecked } = report;
  const shown = new Set(obstacles.map(describeObstacle));
  const lines = [
    ...(drain ? drainLines(report) : suddenLossLines(report)),
    ...(down.length > 0 && !drain
      ? [`Counted as down: ${formatNameList(down)}, which ${down.length === 1 ? 'is' : 'are'} not reporting.`]
      : []),
    ...unknown.filter((text) => !shown.has(text)).map((text) => `Unknown: ${text}`),
    ...(obstacles.some(({ id }) => id === ADMISSION_NOT_CHECKED_ID) ? [ADMISSION_HINT] : []),
    ...uncheckedFailoverLines(obstacles.filter(({ problem }) => problem === 'not-checked')),
    ...notChecked.map((text) => `Not checked: ${text}`),
  ];
  const all = [
    lintWithoutHeadline(report),
    ...(lines.length > 0 ? [''] : []),
    ...lines.map((line) => line && `  ${line}`),
  ];
  return `${all.map(stripControlCharacters).join('\n')}\n`;
}

function tableLines(rows: readonly Row[]): readonly string[] {
  const more = rows.length > MAX_ROWS ? [`and ${rows.length - MAX_ROWS} more; --json has all`] : [];
  return [...alignColumns(rows.slice(0, MAX_ROWS)), ...more];
}

function suddenLossLines({ hosts, workloads, obstacles }: HostRemovalReport): readonly string[] {
  const shown = workloads.filter((one) => isWorkloadStopped(one) || one.budget !== undefined || !one.returns);
  return [
    ...tableLines(shown.map((one) => suddenLossRow(one, hosts.length))),
    ...obstacleLines(obstacles.filter(({ problem }) => problem !== 'stops')),
    ...describeUnharmedWorkloads(workloads.length - shown.length, shown.length > 0),
    ...(workloads.some(({ left, drained }) => left > 0 && drained.returns)
      ? ['Without a drain, some of their requests fail for up to a minute.']
      : []),
  ];
}

function suddenLossRow(loss: ReportedWorkloadLoss, hosts: number): Row {
  const advice = describeDrainAdvice(loss, hosts);
  const last = loss.accepted === undefined ? advice && `→ ${advice}` : `accepted: ${loss.accepted}`;
  return [loss.name, describeOutage(loss, hosts), describeLossReason(loss), last];
}

function describeOutage(loss: WorkloadLoss, hosts: number): string {
  const returned = hosts === 1 ? 'it returns' : 'they return';
  return describeWorkloadOutage(loss, loss.isRefused ? 'its pods are admitted' : returned);
}

function describeLossReason(loss: WorkloadLoss): string {
  return loss.memberOf === undefined
    ? describeWorkloadLossReason(loss)
    : `other members under the budget ${loss.memberOf} are left`;
}

function drainLines({ hosts, workloads, obstacles, notes }: HostRemovalReport): readonly string[] {
  const reported = new Set(obstacles.map(({ where }) => where));
  const others = workloads.filter(({ name, drained }) => !reported.has(name) && drained.heldBy === undefined);
  const shown = others.filter(
    (one) => !one.drained.returns || (isWorkloadStopped(one) && !one.drained.isPaced),
  );
  const rows = shown.map((one): Row => {
    const loss = { ...one, because: '', ...one.drained };
    return [one.name, describeOutage(loss, hosts.length), describeLossReason(loss)];
  });
  const first = obstacleLines(obstacles);
  const rest = [
    ...tableLines(rows),
    ...describeUnharmedWorkloads(others.length - shown.length, shown.length + first.length > 0),
    ...tableLines(notes.map(({ where, text }) => [where, text])),
  ];
  const heading = obstacles.some((one) => one.problem !== 'not-checked') && rest.length > 0;
  return [...first, ...(heading ? ['', 'These do not change the answer:'] : []), ...rest];
}

/** The id in brackets accepts the obstacle in holdfast.yaml, with the first column as `where`. */
function obstacleLines(obstacles: readonly RemovalObstacle[]): readonly string[] {
  const rank = (one: RemovalObstacle): number => (isOpenObstacle(one) ? Number(!one.isCertain) : 2);
  return tableLines(
    obstacles
      .filter(({ problem }) => problem !== 'not-checked')
      .toSorted((one, other) => rank(one) - rank(other))
      .map(({ where, because, isCertain, id, accepted }) => [
        where,
        `${isCertain ? '' : 'cannot tell: '}${because}`,
        accepted === undefined ? (id ? `[${id}]` : '') : `accepted: ${accepted}`,
      ]),
  );
}

function uncheckedFailoverLines(obstacles: readonly RemovalObstacle[]): readonly string[] {
  const [first] = obstacles;
  if (!first) return [];
  return first.accepted === undefined
    ? [
        ...obstacles.map(({ because }) => `Unknown: ${because}`),
        `To go on without these checks, accept ${first.id ?? ''} for ${first.where} in holdfast.yaml (docs/without.md).`,
      ]
    : [...obstacles.map(({ because }) => `Not checked: ${because}`), `Accepted: ${first.accepted}`];
}

function describeUnharmedWorkloads(number: number, isRest: boolean): readonly string[] {
  if (number === 0) return [];
  const subject = pluralize(number, isRest ? 'other' : 'workload');
  return [
    `${subject} ${number === 1 ? 'keeps serving, and its' : 'keep serving, and their'} pods fit on the remaining nodes.`,
  ];
}

function lintWithoutHeadline(report: HostRemovalReport): string {
  const { drain, answer, costs, obstacles } = report;
  const hosts = formatNameList(report.hosts);
  const condition = drain ? `if you drain ${hosts} now` : `without ${hosts}`;
  if (answer === 'cannot tell')
    return `Cannot tell what would happen ${condition}.${report.keepsQuorum ? ' etcd keeps its quorum.' : ''}`;
  const certain = obstacles.filter((one) => one.isCertain && isOpenObstacle(one));
  const harms = [...Map.groupBy(certain, ({ problem }) => problem)].map(([problem, same]) =>
    PROBLEM_CLAUSES[problem](same.map(({ where }) => where)),
  );
  const hasAccepted = obstacles.some(({ problem }) => problem !== 'not-checked');
  const plane = describeControlPlane(report);
  if (answer === 'no')
    return `No: ${drain ? `do not drain ${hosts} now:` : `${condition},`} ${[...costs, ...harms].join('; ')}.${plane}`;
  if (drain)
    return `Yes: you can drain ${hosts}${hasAccepted ? ', with what you have accepted' : ''}.${plane}`;
  return `Yes: ${condition}, ${hasAccepted ? 'only accepted workloads are harmed' : 'no workload stops serving'}.${plane}`;
}

function describeControlPlane({
  affectsControlPlane,
  keepsQuorum,
  failover,
  failoverMs = 0,
  obstacles,
}: HostRemovalReport): string {
  if (!affectsControlPlane) return ' The control plane is not affected.';
  if (failover === undefined) return '';
  if (obstacles.some(({ problem }) => problem === 'not-checked'))
    return keepsQuorum ? ' etcd keeps its quorum.' : '';
  return ` The control plane survives${failoverMs > 0 ? `, after ${failover}` : ''}.`;
}

export function renderLintWithoutJunit(report: HostRemovalReport): string {
  const outcome = ({ yes: 'passed', no: 'failure', 'cannot tell': 'error' } as const)[report.answer];
  const only: SimpleJunitCase = {
    name: `${report.drain ? 'drain' : 'loss'} of ${formatNameList(report.hosts)}`,
    outcome,
    message: renderLintWithoutReport(report),
  };
  return renderSimpleJunitXml('holdfast lint', [[report.subject, [only]]]);
}
