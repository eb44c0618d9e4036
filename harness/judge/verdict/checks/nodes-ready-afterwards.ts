// Judges whether the cluster recovers after the fault is healed.
import { kubernetesNodeHosts } from '../../../domain/description.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import { pluralize, formatVerdictTime } from '../../../util/text.ts';
import {
  type RequirementVerdict,
  type Check,
  fail,
  inconclusive,
  type CheckJudgement,
  pass,
  withDetails,
} from '../check.ts';
import { describeRepairs } from '../repairs.ts';
import { eventsOfType, faultLifecycles } from '../../timeline/scenario-view.ts';

export const nodesReadyAfterwards = {
  name: 'nodes-ready-afterwards',
  question: 'Are all nodes Ready and the cluster steady after the fault is healed?',
  limit: 'all nodes Ready, steady state afterwards',
  subject: 'steady state',
  judge(record) {
    const nodes = kubernetesNodeHosts(record.run.topology).map(({ name }) => name);
    const fromMs = lastHealedAtMs(record);
    return {
      summary: 'the cluster did not recover',
      ...judgeNodeRecovery(record, nodes),
      moment: fromMs === undefined ? undefined : { fromMs },
      limit: `all ${nodes.length} nodes Ready, steady state afterwards`,
    };
  },
} as const satisfies Check;

function judgeNodeRecovery(record: ScenarioRecord, expected: readonly string[]): CheckJudgement {
  const healedMs = lastHealedAtMs(record);
  if (healedMs === undefined) return inconclusive('The fault was not healed before the record ends.');
  const seen = eventsOfType(record.events, 'nodes').filter(({ atMs }) => atMs >= healedMs);
  const last = seen.at(-1);
  if (!last) return inconclusive('The state of the nodes was not recorded after healing.');
  const missing = expected.filter((node) => !last.ready.includes(node));
  const measured = {
    value: expected.length - missing.length,
    unit: `of ${pluralize(expected.length, 'node')}`,
  };
  if (missing.length > 0) {
    const judged = record.finished ? fail : inconclusive;
    return judged(
      `Not Ready ${formatVerdictTime(last.atMs - healedMs)} after healing: ${missing.join(', ')}.`,
      measured,
    );
  }
  const steady = eventsOfType(record.events, 'steady').findLast(({ when }) => when === 'after');
  if (!steady) {
    return inconclusive('All nodes are Ready, but the steady state was not checked afterwards.', measured);
  }
  const found = steady.findings.join('; ');
  // The check application-recovered judges an application that is not ready in a steady cluster.
  if (!steady.ok && !steady.application)
    return fail(
      `All nodes are Ready, but the cluster is not steady: ${steady.unmet?.join('; ') || found}.`,
      measured,
    );
  const before = eventsOfType(record.events, 'steady').find(({ when }) => when === 'before');
  const repairs = describeRepairs(record, before?.atMs);
  if (repairs.length > 0) {
    const summary = 'the cluster did not recover by itself';
    const breaches = repairs.map((repair): RequirementVerdict => ({
      verdict: 'fail',
      subject: 'repair',
      summary,
      ...repair,
    }));
    const texts = repairs.map(({ explanation }) => explanation);
    return { ...fail(withDetails('The cluster did not recover by itself.', ...texts), measured), breaches };
  }
  const first = seen.find(({ ready }) => expected.every((node) => ready.includes(node))) ?? last;
  const afterMs = formatVerdictTime(first.atMs - healedMs);
  return pass(`All nodes were Ready ${afterMs} after healing. Steady state: ${found}.`, measured);
}

/** Returns when the last fault was healed, or undefined while a fault is still active. */
function lastHealedAtMs(record: ScenarioRecord): number | undefined {
  const courses = faultLifecycles(record);
  const healed = courses.flatMap((course) => course.healed ?? []);
  if (courses.length === 0 && record.started.faultless === true) return record.started.atMs;
  if (courses.length === 0 || healed.length < courses.length) return undefined;
  return Math.max(...healed.map(({ atMs }) => atMs));
}
