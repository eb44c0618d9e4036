// Renders the output of `holdfast lint --without`, as text and as JUnit XML.
import { adviceInWords, costInWords, reasonInWords } from '../../model/pods/words.ts';
import { isHarmed, type ReportedLoss, type WithoutReport } from '../../lint/without.ts';
import { type PlainCase, plainJunitXml } from '../../report/reporters/junit.ts';
import { printable } from '../../util/escape.ts';
import { count, named } from '../../util/text.ts';
import { aligned } from '../terminal/outputs.ts';

const MAX_ROWS = 30;

export function renderWithout(report: WithoutReport): string {
  const { hosts, workloads, answer, down, unknown } = report;
  const shown = workloads.filter((one) => isHarmed(one) || !one.returns);
  const others = workloads.filter((one) => !shown.includes(one));
  const are = down.length === 1 ? 'is' : 'are';
  const lines = [
    ...aligned(shown.slice(0, MAX_ROWS).map((one) => rowOf(one, hosts.length))),
    ...(shown.length > MAX_ROWS ? [`and ${shown.length - MAX_ROWS} more; --json has all`] : []),
    ...(others.length > 0 ? [othersInWords(others.length, shown.length > 0)] : []),
    ...(workloads.some(({ left, drained }) => left > 0 && drained.returns)
      ? ['Without a drain, some of their requests fail for up to a minute.']
      : []),
    ...(down.length > 0 ? [`Counted as down: ${named(down)}, which ${are} not reporting.`] : []),
    ...(answer === 'yes' ? [] : unknown.map((text) => `Unknown: ${text}`)),
  ];
  const all = [headlineOf(report), ...(lines.length > 0 ? [''] : []), ...lines.map((line) => `  ${line}`)];
  return `${all.map(printable).join('\n')}\n`;
}

function rowOf(loss: ReportedLoss, hosts: number): readonly string[] {
  const advice = adviceInWords(loss, hosts);
  const last = loss.accepted === undefined ? advice && `→ ${advice}` : `accepted: ${loss.accepted}`;
  return [
    loss.name,
    costInWords(loss, hosts === 1 ? 'it returns' : 'they return'),
    reasonInWords(loss),
    last,
  ];
}

function othersInWords(number: number, isRest: boolean): string {
  const subject = count(number, isRest ? 'other' : 'workload');
  return `${subject} ${number === 1 ? 'keeps serving, and its' : 'keep serving, and their'} pods fit on the remaining nodes.`;
}

function headlineOf({
  hosts,
  answer,
  costs,
  workloads,
  affectsControlPlane,
  failover,
  failoverMs = 0,
}: WithoutReport): string {
  const without = `without ${named(hosts)}`;
  if (answer === 'cannot tell') return `Cannot tell what would happen ${without}.`;
  const open = workloads.filter((one) => isHarmed(one) && one.accepted === undefined);
  const stopped = open.filter(({ left }) => left === 0).length;
  const clause = (number: number, verb: string, rest: string): string[] =>
    number === 0 ? [] : [`${count(number, 'workload')} ${verb}${number === 1 ? 's' : ''} ${rest}`];
  const harms = [
    ...costs,
    ...clause(stopped, 'stop', 'serving'),
    ...clause(open.length - stopped, 'fall', 'below a disruption budget'),
  ];
  const harmless = workloads.some(isHarmed)
    ? 'only accepted workloads are harmed'
    : 'no workload stops serving';
  const survives =
    failover === undefined
      ? ''
      : ` The control plane survives${failoverMs > 0 ? `, after ${failover}` : ''}.`;
  const controlPlane = affectsControlPlane ? survives : ' The control plane is not affected.';
  return `${answer === 'yes' ? 'Yes' : 'No'}: ${without}, ${harms.join('; ') || harmless}.${controlPlane}`;
}

export function withoutJunit(report: WithoutReport): string {
  const outcome = ({ yes: 'passed', no: 'failure', 'cannot tell': 'error' } as const)[report.answer];
  const only: PlainCase = { name: `loss of ${named(report.hosts)}`, outcome, message: renderWithout(report) };
  return plainJunitXml('holdfast lint', [[report.subject, [only]]]);
}
