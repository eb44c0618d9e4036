// Computes the deadline by which a lost capability must work again after the fault is healed.
import { hasVrrp } from '../../domain/facts.ts';
import { slowestTerms, sumOfTermsMs, limitTerm, type TimeLimitTerms } from '../../model/time-limit.ts';
import {
  DEAD_CONNECTION_TIMEOUT_TERMS,
  ENDPOINTS_ALLOWANCE_MS,
  MAX_ETCD_CHECK_DELAY_MS,
  ETCD_CLIENT_TIMEOUT_MS,
  leaderTakeoverMs,
  CONTROL_PLANE_START_TIMEOUT_MS,
} from '../../model/timers.ts';
import { FALLBACK_LIMIT_TERMS, allowedOutageTerms } from '../../model/worst-case.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import type { ProbedCapability, ScenarioRecord } from '../../record/events.ts';
import { impactPredictorAt } from './expectations/predictions.ts';
import {
  eventsOfType,
  type InjectedFault,
  controlPlaneNodesOf,
  probeSeriesOf,
} from '../timeline/scenario-view.ts';
import type { Span } from '../timeline/span.ts';
import { vipHoldersAt } from '../timeline/vip-view.ts';
import {
  type RecoveryDeadline,
  makeRecoveryDeadline,
  type DesignPromise,
  type PromiseContext,
} from './promise.ts';

/** The time allowed for a recovery, counted from the start of the healing, and the reason for that time. */
type RecoveryAllowance = readonly [terms: TimeLimitTerms, because: string];

/**
 * Returns the deadline for the recovery after a healing.
 * @param before the promise that applied while the fault was active
 */
export function deadlineAfterHealing(
  subject: PromiseContext,
  before: DesignPromise,
): RecoveryDeadline | undefined {
  const { phase } = subject;
  if (!phase.fault) return undefined;
  const [terms, because] = recoveryAllowanceAfter(subject, phase.fault, before);
  return makeRecoveryDeadline(
    subject,
    'healing',
    slowestTerms(terms, healingDurationTerms(subject, phase.fault)),
    because,
  );
}

function healingDurationTerms({ phase }: PromiseContext, fault: InjectedFault): TimeLimitTerms {
  return limitTerm('the healing', healingSpan(fault).toMs - phase.fromMs);
}

function recoveryAllowanceAfter(
  subject: PromiseContext,
  fault: InjectedFault,
  before: DesignPromise,
): RecoveryAllowance {
  const { record, series, predictionUnder } = subject;
  const { capability, task } = series.definition;
  const healing = healingSpan(fault);
  const startMs = Math.min(steadyAfterMs(record, healing) - healing.toMs, CONTROL_PLANE_START_TIMEOUT_MS);
  const untilSteady = [
    ...healingDurationTerms(subject, fault),
    ...limitTerm('wait for the steady state', startMs),
  ];
  const back = `programs must be back within ${CONTROL_PLANE_START_TIMEOUT_MS / 1000} s, and when the cluster is steady`;
  if (task === 'new-pod') {
    return [
      [
        ...untilSteady,
        ...limitTerm('new leader of the scheduler', leaderTakeoverMs(record.run.topology)),
        ...DEAD_CONNECTION_TIMEOUT_TERMS,
      ],
      `${back}; another scheduler may have to take over, and kubelets to connect again`,
    ];
  }
  if (!CAPABILITIES_THROUGH_VIP.has(capability))
    return [[...untilSteady, ...limitTerm('update of the endpoints', ENDPOINTS_ALLOWANCE_MS)], back];
  const { isAvoidable, atWorst } = predictionUnder(fault) ?? {};
  // Clients may still be using a host that was frozen or partly cut off, whose programs have to recover first.
  const mayUseLostHost = atWorst?.kind === 'lost host' && !fault.effect?.impaired;
  const wasServed = before.kind === 'limits' && !before.mayBeLost && !isAvoidable && !mayUseLostHost;
  const [ready, because] = wasServed
    ? [healingDurationTerms(subject, fault), 'the fault ends with its healing']
    : apiRecoveryAllowance(subject, healing);
  const keptConnections = wasServed && !fault.effect?.cuts && !fault.effect?.impaired;
  const waitMs = capability === 'api' || keptConnections ? 0 : etcdReconnectMs(fault);
  const reconnects =
    waitMs > 0 ? '; apiservers may need as long as the fault lasted to reach etcd again' : '';
  const served = [...ready, ...limitTerm(ETCD_RECONNECTION_TERM_NAME, waitMs)];
  return sumOfTermsMs(served) < sumOfTermsMs(untilSteady)
    ? [served, `${because}${reconnects}`]
    : [untilSteady, back];
}

/** Returns when the cluster was next steady, or Infinity. */
export function steadyAfterMs({ events }: ScenarioRecord, healing: Span): number {
  const steady = eventsOfType(events, 'steady').find(
    ({ when, ok, atMs }) => ok && when !== 'before' && atMs >= healing.toMs,
  );
  return steady?.atMs ?? Infinity;
}

export const ETCD_RECONNECTION_TERM_NAME = 'reconnection to etcd';

export function healingSpan({ healingMs, healed, injected }: InjectedFault): Span {
  const fromMs = healingMs ?? injected.toMs;
  return { fromMs, toMs: healed?.atMs ?? fromMs };
}

/**
 * Returns how long apiservers may need to reconnect to etcd after a healing. TCP and gRPC back off between attempts, for at most as long as
 * they have been retrying (RFC 6298, section 5.5). An apiserver is ready once its first etcd connection works, but it has several
 * connections (test/fixtures/runs/cases/reads-after-isolation.jsonl.gz: reads failed for 6 s after the VIP had returned, while /readyz
 * succeeded).
 */
export function etcdReconnectMs(fault: InjectedFault): number {
  const { etcdRefusesWrites, cuts } = fault.effect ?? {};
  if (etcdRefusesWrites || cuts?.every(({ traffic }) => traffic === 'vrrp')) return 0;
  return Math.min(healingSpan(fault).toMs - fault.beganMs, ETCD_CLIENT_TIMEOUT_MS);
}

/**
 * Returns the time allowed for the API to recover. Once etcd and one apiserver work, clients must reach that apiserver within the time of a
 * failover.
 */
function apiRecoveryAllowance({ record, phase }: PromiseContext, healing: Span): RecoveryAllowance {
  const apiservers = readyTimesByHost(record, 'apiserver', healing);
  const members = [...readyTimesByHost(record, 'etcd', healing).values()].filter((atMs) => atMs < Infinity);
  const etcdMs = Math.max(healing.fromMs, ...members);
  const firstMs = Math.max(etcdMs, Math.min(...apiservers.values()));
  const [holder = controlPlaneNodesOf(record)[0] ?? ''] = vipHoldersAt(record, firstMs);
  // A separate balancer host has no apiserver, but has to notice one that hangs.
  const masters = controlPlaneNodesOf(record);
  const host = masters.includes(holder) ? holder : (masters[0] ?? holder);
  const hung = { processesDown: [{ host, process: 'kube-apiserver', how: 'paused' }] } as const;
  const failover = impactPredictorAt(
    record,
    phase.instances,
    healing.fromMs,
  )([hung], holder).find(({ capability }) => capability === 'api');
  const moved = [
    ...limitTerm('start of etcd and an apiserver', firstMs - phase.fromMs),
    ...((failover && allowedOutageTerms(failover)) ?? FALLBACK_LIMIT_TERMS),
  ];
  const { topology } = record.run;
  const isDirect =
    hasVrrp(topology) && !topology.cluster.balancer && vipHoldersAt(record, firstMs).length === 1;
  const own = [
    ...limitTerm(
      "start of etcd and the holder's apiserver",
      Math.max(etcdMs, apiservers.get(holder) ?? Infinity) - phase.fromMs,
    ),
    ...limitTerm("the apiserver's check of etcd", MAX_ETCD_CHECK_DELAY_MS),
  ];
  return isDirect && sumOfTermsMs(own) < sumOfTermsMs(moved)
    ? [own, `etcd and the apiserver on ${holder}, which has the VIP, are ready`]
    : [moved, 'once etcd and an apiserver are ready, clients must get there within the time of a failover'];
}

/** Maps each host to the time at which its health checks had recovered after the healing, or to Infinity if they never did. */
export function readyTimesByHost(
  record: ScenarioRecord,
  of: ProbedCapability,
  healing: Span,
): ReadonlyMap<string, number> {
  const times = new Map<string, number>();
  for (const { definition, outages } of probeSeriesOf(record)) {
    const { capability, host } = definition;
    if (capability !== of || host === undefined) continue;
    const down = outages.findLast(
      ({ startMs, endMs = Infinity }) => startMs <= healing.toMs && endMs > healing.fromMs,
    );
    const readyMs = down ? (down.endMs ?? Infinity) : healing.fromMs;
    times.set(host, Math.max(readyMs, times.get(host) ?? -Infinity));
  }
  return times;
}
