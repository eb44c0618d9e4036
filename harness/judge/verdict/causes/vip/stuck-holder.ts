// Finds the outages in which keepalived left the VIP on a host that could not serve clients, although none of its checks had failed.
import { hasVrrp } from '../../../../domain/facts.ts';
import type { VrrpInstance } from '../../../../domain/vrrp.ts';
import { lostBalancerOn } from '../../../../model/control-plane.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import type { HealthCheckHistory, HealthCheckState } from '../../../../record/health-checks.ts';
import type { ScenarioResult } from '../../../result/result.ts';
import {
  type InjectedFault,
  injectedFaults,
  recordEndMs,
  vrrpInstancesAt,
} from '../../../timeline/scenario-view.ts';
import { checkScriptHistoriesOn, statesDuring } from '../../../timeline/health-checks.ts';
import { type Span, spanLengthMs } from '../../../timeline/span.ts';
import { vipHoldersAt } from '../../../timeline/vip-view.ts';
import {
  apiClientOutages,
  type CauseProof,
  damageDuring,
  failedSampleShare,
  findHealthyApiserverHost,
  injectionStep,
  type ProofStep,
} from '../cause.ts';

export interface StuckHolder {
  readonly instance: VrrpInstance;
  readonly fault: InjectedFault;
  /** From the first failed request to this holder until the healing. */
  readonly time: Span;
  /** What was wrong with the holder, such as "its apiserver was dead". */
  readonly problem: string;
  /** Whether requests got no answer, so that a check may have had to wait for its timeout. */
  readonly mayHang: boolean;
  /** The histories of the holder's scripts. Empty in older journals. */
  readonly checks: readonly HealthCheckHistory[];
}

/** Requests that are in flight at a healing may still succeed. */
const BEFORE_HEALING_MS = 1_500;

/** Returns the longest outage first. */
export function findStuckHolders(record: ScenarioRecord, result: ScenarioResult): StuckHolder[] {
  if (!hasVrrp(record.run.topology)) return [];
  return injectedFaults(record)
    .flatMap((fault): StuckHolder[] => {
      const toMs = fault.healingMs ?? recordEndMs(record);
      const outage = apiClientOutages(result).find(
        ({ startMs, endMs = Infinity }) => startMs < toMs && endMs >= toMs - BEFORE_HEALING_MS,
      );
      const [holder = '', rival] = vipHoldersAt(record, toMs);
      const instance = vrrpInstancesAt(record, toMs)?.find(({ host }) => host === holder);
      if (!outage || !instance || rival !== undefined) return [];
      const movedMs = result.vip.moves.findLast(({ atMs }) => atMs < toMs)?.atMs ?? -Infinity;
      const time = { fromMs: Math.max(outage.startMs, fault.injected.toMs, movedMs), toMs };
      const found = problemOfHolder(record, holder, time);
      const checks = checkScriptHistoriesOn(record, holder);
      const hasFailed = checks.some((one) => statesDuring(one, time).some(({ state }) => state === 'down'));
      return found && !hasFailed ? [{ instance, fault, time, checks, ...found }] : [];
    })
    .toSorted((one, other) => spanLengthMs(other.time) - spanLengthMs(one.time));
}

function problemOfHolder(
  record: ScenarioRecord,
  host: string,
  time: Span,
): Pick<StuckHolder, 'problem' | 'mayHang'> | undefined {
  const { topology } = record.run;
  const damage = damageDuring(record, time);
  const isReached = damage.linked(topology.observer.name, host) && damage.impairment(host) === undefined;
  if (!isReached || !damage.runsProcess(host, 'keepalived') || !findHealthyApiserverHost(record, time))
    return undefined;
  const lost = topology.cluster.balancer
    ? lostBalancerOn(topology, damage, host)
    : damage.lostProcess(host, 'kube-apiserver');
  const program = topology.cluster.balancer ? 'load balancer' : 'apiserver';
  if (lost) {
    const mayHang = lost.how === 'paused';
    return { problem: `its ${program} ${mayHang ? 'hung' : 'was dead'}`, mayHang };
  }
  const share = failedSampleShare(record, { capability: 'apiserver', host }, time) ?? 0;
  return !topology.cluster.balancer && share > 0.9
    ? { problem: 'its apiserver failed', mayHang: true }
    : undefined;
}

/** Builds the proof of a cause from the step that shows what the check did. */
export function proofOfStuckHolder(
  { instance: { host }, fault, time, problem }: StuckHolder,
  evidence: ProofStep,
  remedy: string,
): CauseProof {
  const effectMs = spanLengthMs(time);
  return {
    steps: [
      injectionStep(fault),
      { atMs: time.fromMs, text: `requests to ${host}, which has the VIP, fail` },
      evidence,
      { atMs: time.toMs, text: `${host} still has the VIP, although ${problem}` },
    ].toSorted((one, other) => one.atMs - other.atMs),
    sinceMs: fault.injected.fromMs,
    remedy: `${remedy}.`,
    effectMs,
  };
}

/** Proves that one of the holder's scripts was in this state throughout an outage, with keepalived's log line as the evidence. */
export function proveIdleCheck(
  record: ScenarioRecord,
  result: ScenarioResult,
  wanted: HealthCheckState,
  remedyFor: (check: string, logged: string, stuck: StuckHolder) => string,
): CauseProof | undefined {
  const [proof] = findStuckHolders(record, result).flatMap((stuck) =>
    stuck.checks.flatMap((history) => {
      const [first, change] = statesDuring(history, stuck.time);
      if (first?.state !== wanted || change) return [];
      const { text = '' } = first;
      const step = { atMs: stuck.time.fromMs, text, log: { host: history.host, program: history.program } };
      return proofOfStuckHolder(stuck, step, remedyFor(history.name, text, stuck));
    }),
  );
  return proof;
}

/** These causes are inferred from the text of a script, which is irrelevant if the script does not run. */
export const CAUSES_IN_SCRIPT_TEXT = [
  'blind-health-check',
  'vip-stays-without-balancer',
  'check-kept-succeeding',
];
