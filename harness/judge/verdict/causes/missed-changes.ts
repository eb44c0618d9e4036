// After the VIP has moved, a node sends requests to pods that are gone.
//
// kube-proxy receives changes over one connection, which still leads to the former VIP holder. To detect a dead connection, client-go sends
// a ping after 30 s without data, and waits 15 s for the reply (kubernetes/kubernetes#95981).
import type { PodStateEvent, Sample, ScenarioRecord } from '../../../record/events.ts';
import { pluralize } from '../../../util/text.ts';
import type { VipMove } from '../../result/result.ts';
import { eventsOfType, probeSeriesOf } from '../../timeline/scenario-view.ts';
import {
  type Cause,
  hasViolationDuring,
  logLineStep,
  POD_DEPENDENT_SUBJECTS,
  type CauseProof,
} from './cause.ts';

/** The idle time after which client-go sends an HTTP/2 ping, and how long it waits for the reply, in seconds. */
const DEFAULT_HTTP2_PING = { idleS: 30, answerS: 15 };
const RECOMMENDED_HTTP2_PING = { idleS: 5, answerS: 3 };

/** kube-proxy applies a change within this time of receiving it, even on a busy machine. */
const MAX_ENDPOINT_UPDATE_MS = 5_000;

const DEAD_CONNECTION_MS = 1000 * (DEFAULT_HTTP2_PING.idleS + DEFAULT_HTTP2_PING.answerS);

export const missedEndpointChanges: Cause = {
  name: 'missed-changes',
  title: 'After the VIP has moved, nodes send requests to pods that are gone',
  explanation:
    'kube-proxy keeps waiting for changes on its connection to the former holder of the VIP. Until it notices that this connection is dead, its node does not learn of new and removed pods.',
  setting: undefined,
  explains: POD_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const [worst] = result.vip.moves
      .flatMap((move) => deletionsMissedAfterMove(record, move))
      .filter(({ first, last }) => hasViolationDuring(result, { fromMs: first.atMs, toMs: last.atMs }))
      .toSorted((one, other) => other.failures - one.failures);
    if (!worst) return undefined;
    const { move, node, gone, failures, first, last } = worst;
    const [defaultS, betterS] = [DEFAULT_HTTP2_PING, RECOMMENDED_HTTP2_PING].map(
      ({ idleS, answerS }) => idleS + answerS,
    );
    return {
      steps: [
        { atMs: move.atMs, text: `the VIP moves from ${move.from} to ${move.to}` },
        { atMs: gone.atMs, text: `the pod ${gone.pod} is gone` },
        { atMs: first.atMs, text: `${node} still sends requests to pods that are gone` },
        { atMs: last.atMs, text: `the last of ${pluralize(failures, 'such request')} fails` },
        ...connectionLostSteps(record, worst),
      ].toSorted((one, other) => one.atMs - other.atMs),
      remedy: `Set HTTP2_READ_IDLE_TIMEOUT_SECONDS=${RECOMMENDED_HTTP2_PING.idleS} (default ${DEFAULT_HTTP2_PING.idleS}) and HTTP2_PING_TIMEOUT_SECONDS=${RECOMMENDED_HTTP2_PING.answerS} (default ${DEFAULT_HTTP2_PING.answerS}) in the environment of kube-proxy: nodes then miss changes for up to ${betterS} s after the VIP has moved, instead of ${defaultS} s.`,
      effectMs: last.atMs - move.atMs,
      untilMs: move.atMs + DEAD_CONNECTION_MS,
    };
  },
};

interface MissedPodDeletion {
  readonly move: VipMove;
  readonly node: string;
  readonly gone: PodStateEvent;
  readonly failures: number;
  readonly first: Sample;
  readonly last: Sample;
}

/** Returns the log line in which kube-proxy reports its lost connection, as a proof step. */
function connectionLostSteps(
  { logs }: ScenarioRecord,
  { move, node }: MissedPodDeletion,
): CauseProof['steps'] {
  const line = logs?.lines.find(
    ({ host, atMs, text }) => host === node && atMs > move.atMs && text.includes('client connection lost'),
  );
  return line ? [logLineStep(line)] : [];
}

/** Finds, for each node, the Service requests that failed so long after the last pod deletion that the node must have missed the change. */
function deletionsMissedAfterMove(record: ScenarioRecord, move: VipMove): MissedPodDeletion[] {
  const untilMs = move.atMs + DEAD_CONNECTION_MS;
  const gone = eventsOfType(record.events, 'pod').filter(
    ({ deleted, atMs }) => deleted === 'gone' && atMs > move.atMs && atMs < untilMs,
  );
  return probeSeriesOf(record).flatMap(({ definition, samples }): MissedPodDeletion[] => {
    const { capability, host: node } = definition;
    if (capability !== 'service' || node === undefined) return [];
    const failed = samples.filter(({ ok, atMs }) => {
      const last = gone.findLast((pod) => pod.atMs <= atMs);
      return !ok && atMs < untilMs && last !== undefined && atMs - last.atMs > MAX_ENDPOINT_UPDATE_MS;
    });
    const [first, last, pod] = [failed[0], failed.at(-1), gone[0]];
    return first && last && pod ? [{ move, node, gone: pod, failures: failed.length, first, last }] : [];
  });
}
