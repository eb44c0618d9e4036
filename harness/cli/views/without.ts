// Renders the output of `holdfast lint --without`, as text and as JUnit XML.
import {
  describeDrainAdvice,
  describeWorkloadOutage,
  describeWorkloadLossReason,
} from '../../model/pods/loss-texts.ts';
import { isWorkloadHarmed, type ReportedWorkloadLoss, type HostRemovalReport } from '../../lint/without.ts';
import { type SimpleJunitCase, renderSimpleJunitXml } from '../../report/reporters/junit.ts';
import { stripControlCharacters } from '../../util/escape.ts';
import { pluralize, formatNameList } from '../../util/text.ts';
import { alignColumns } from '../terminal/outputs.ts';

const MAX_WORKLOAD_ROWS = 30;

export function renderLintWithoutReport(report: HostRemovalReport): string {
  const { hosts, workloads, answer, down, unknown } = report;
  const shown = workloads.filter((one) => isWorkloadHarmed(one) || !one.returns);
  const others = workloads.filter((one) => !shown.includes(one));
  const are = down.length === 1 ? 'is' : 'are';
  const lines = [
    ...alignColumns(shown.slice(0, MAX_WORKLOAD_ROWS).map((one) => workloadLossRow(one, hosts.length))),
    ...(shown.length > MAX_WORKLOAD_ROWS
      ? [`and ${shown.length - MAX_WORKLOAD_ROWS} more; --json has all`]
      : []),
    ...(others.length > 0 ? [describeUnharmedWorkloads(others.length, shown.length > 0)] : []),
    ...(workloads.some(({ left, drained }) => left > 0 && drained.returns)
      ? ['Without a drain, some of their requests fail for up to a minute.']
      : []),
    ...(down.length > 0 ? [`Counted as down: ${formatNameList(down)}, which ${are} not reporting.`] : []),
    ...(answer === 'yes' ? [] : unknown.map((text) => `Unknown: ${text}`)),
  ];
  const all = [
    lintWithoutHeadline(report),
    ...(lines.length > 0 ? [''] : []),
    ...lines.map((line) => `  ${line}`),
  ];
  return `${all.map(stripControlCharacters).join('\n')}\n`;
}

function workloadLossRow(loss: ReportedWorkloadLoss, hosts: number): readonly string[] {
  const advice = describeDrainAdvice(loss, hosts);
  const last = loss.accepted === undefined ? advice && `→ ${advice}` : `accepted: ${loss.accepted}`;
  return [
    loss.name,
    describeWorkloadOutage(loss, hosts === 1 ? 'it returns' : 'they return'),
    describeWorkloadLossReason(loss),
    last,
  ];
}

function describeUnharmedWorkloads(number: number, isRest: boolean): string {
  const subject = pluralize(number, isRest ? 'other' : 'workload');
  return `${subject} ${number === 1 ? 'keeps serving, and its' : 'keep serving, and their'} pods fit on the remaining nodes.`;
}

function lintWithoutHeadline({
  hosts,
  answer,
  costs,
  workloads,
  affectsControlPlane,
  failover,
  failoverMs = 0,
}: HostRemovalReport): string {
  const without = `without ${formatNameList(hosts)}`;
  if (answer === 'cannot tell') return `Cannot tell what would happen ${without}.`;
  const open = workloads.filter((one) => isWorkloadHarmed(one) && one.accepted === undefined);
  const stopped = open.filter(({ left }) => left === 0).length;
  const clause = (number: number, verb: string, rest: string): string[] =>
    number === 0 ? [] : [`${pluralize(number, 'workload')} ${verb}${number === 1 ? 's' : ''} ${rest}`];
  const harms = [
    ...costs,
    ...clause(stopped, 'stop', 'serving'),
    ...clause(open.length - stopped, 'fall', 'below a disruption budget'),
  ];
  const harmless = workloads.some(isWorkloadHarmed)
    ? 'only accepted workloads are harmed'
    : 'no workload stops serving';
  const survives =
    failover === undefined
      ? ''
      : ` The control plane survives${failoverMs > 0 ? `, after ${failover}` : ''}.`;
  const controlPlane = affectsControlPlane ? survives : ' The control plane is not affected.';
  return `${answer === 'yes' ? 'Yes' : 'No'}: ${without}, ${harms.join('; ') || harmless}.${controlPlane}`;
}

export function renderLintWithoutJunit(report: HostRemovalReport): string {
  const outcome = ({ yes: 'passed', no: 'failure', 'cannot tell': 'error' } as const)[report.answer];
  const only: SimpleJunitCase = {
    name: `loss of ${formatNameList(report.hosts)}`,
    outcome,
    message: renderLintWithoutReport(report),
  };
  return renderSimpleJunitXml('holdfast lint', [[report.subject, [only]]]);
}
