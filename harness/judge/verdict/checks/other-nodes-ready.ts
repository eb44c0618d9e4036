// Judges whether nodes that no fault affects stay Ready.
import { pluralize, formatVerdictTime } from '../../../util/text.ts';
import { unaffectedNodes, describeGap } from '../../timeline/heartbeats.ts';
import { type RequirementVerdict, type Check, listing, pass, withDetails } from '../check.ts';
import {
  lastedPastNodeGrace,
  type NotReadyNode,
  unaffectedNodesNotReady,
  wereNodesHeard,
} from '../../promise/expectations/other-nodes.ts';
import { SLOW_ANSWERS_REMARK, wasApiSlowThroughout } from '../../timeline/measurement/slow-answers.ts';
import { baselineEndMs, injectedFaults } from '../../timeline/scenario-view.ts';
import { worstVerdict } from '../../result/verdict.ts';

export const otherNodesReady = {
  name: 'other-nodes-ready',
  question: 'Did the nodes that no fault affected stay Ready, and send a heartbeat within each grace period?',
  limit: 'nodes without a fault stay Ready',
  judge(record) {
    const all = unaffectedNodesNotReady(record);
    const lost = all.filter(({ isAlone }) => isAlone);
    const nodes = [...new Set([...unaffectedNodes(record), ...lost.map(({ node }) => node)])];
    // If the API was down for all clients, other checks judge that outage.
    const canBeJudged =
      lost.length > 0 || (all.length === 0 && (wereNodesHeard(record) || lastedPastNodeGrace(record)));
    if (nodes.length === 0 || !canBeJudged) return undefined;
    const measured = { value: nodes.length - lost.length, unit: `of ${pluralize(nodes.length, 'node')}` };
    const [first] = lost.toSorted((one, other) => one.atMs - other.atMs);
    if (!first) return pass(`Ready all the time: ${nodes.join(', ')}.`, measured);
    const faultMs = injectedFaults(record)[0]?.injected.fromMs ?? baselineEndMs(record) ?? first.atMs;
    const breaches = lost.map((one): RequirementVerdict => ({
      verdict: wasApiSlowThroughout(record, { fromMs: one.silentFromMs, toMs: one.atMs })
        ? 'inconclusive'
        : 'fail',
      subject: 'nodes',
      summary: lost.every(({ gap }) => gap)
        ? `${pluralize(lost.length, 'other node')} sent no heartbeat for longer than the grace period`
        : `${pluralize(lost.length, 'other node')} not Ready, allowed 0`,
      explanation: `${describeLostNode(one, faultMs)}.`,
      moment: { fromMs: one.atMs, toMs: one.readyAgainMs },
    }));
    const worst = worstVerdict(breaches.map(({ verdict }) => verdict));
    return {
      verdict: worst,
      breaches,
      measured,
      ...withDetails(
        listing(lost.map((one) => describeLostNode(one, faultMs))),
        worst === 'fail' ? '' : SLOW_ANSWERS_REMARK,
      ),
      moment: { fromMs: first.atMs, toMs: first.readyAgainMs },
    };
  },
} as const satisfies Check;

function describeLostNode(
  { node, ready, reason, atMs, silentFromMs, readyAgainMs, gap }: NotReadyNode,
  faultMs: number,
): string {
  if (gap)
    return `${describeGap(gap)}, although other clients reached the API; its grace period is ${formatVerdictTime(atMs - silentFromMs)}`;
  const why = ready === 'Unknown' ? 'its kubelet did not reach the API, but other clients did' : reason;
  const end = readyAgainMs === undefined ? '' : `, for ${formatVerdictTime(readyAgainMs - atMs)}`;
  return `${node} was not Ready ${formatVerdictTime(atMs - faultMs)} after the fault${end}${why === undefined ? '' : `: ${why}`}`;
}
