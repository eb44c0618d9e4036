// Computes the deadline by which a lost capability must work again after the fault is healed.
import { hasVrrp } from '../../domain/facts.ts';
import { THROUGH_VIP } from '../../record/capabilities.ts';
import type { Capability, ScenarioRecord } from '../../record/events.ts';
import { slowest, sumOf, term, type Terms } from '../../model/budget.ts';
import { predictorAt } from '../expectations/fault-spans.ts';
import {
  CONNECTION_GIVEN_UP,
  ENDPOINTS_ALLOWANCE_MS,
  ETCD_CHECK_MS,
  ETCD_CLIENT_GIVES_UP_MS,
  leaderTakeoverMs,
  START_MS,
} from '../../model/timers.ts';
import { GENEROUS, limitTermsOf } from '../../model/worst-case.ts';
import { eventsOfType, type InjectedFault, mastersOf, seriesOf } from '../scenario-view.ts';
import type { Span } from '../timelines/span.ts';
import { holdersAt } from '../timelines/vip-view.ts';
import { type Deadline, deadlineOf, type Promised, type Subject } from './promise.ts';

/** The time allowed for a recovery, counted from the start of the healing, and the reason for that time. */
type Due = readonly [terms: Terms, because: string];

/**
 * Returns the deadline for the recovery after a healing.
 * @param before the promise that applied while the fault was active
 */
export function deadlineOfReturn(subject: Subject, before: Promised): Deadline | undefined {
  const { phase } = subject;
  if (!phase.fault) return undefined;
  const [terms, because] = dueAfter(subject, phase.fault, before);
  return deadlineOf(subject, 'healing', slowest(terms, untilHealed(subject, phase.fault)), because);
}

function untilHealed({ phase }: Subject, fault: InjectedFault): Terms {
  return term('the healing', healingOf(fault).toMs - phase.fromMs);
}

function dueAfter(subject: Subject, fault: InjectedFault, before: Promised): Due {
  const { record, series, predictionUnder } = subject;
  const { capability, task } = series.definition;
  const healing = healingOf(fault);
  const steady = eventsOfType(record.events, 'steady').find(
    ({ when, ok, atMs }) => ok && when !== 'before' && atMs >= healing.toMs,
  );
  const startMs = Math.min((steady?.atMs ?? Infinity) - healing.toMs, START_MS);
  const untilSteady = [...untilHealed(subject, fault), ...term('wait for the steady state', startMs)];
  const back = `programs must be back within ${START_MS / 1000} s, and when the cluster is steady`;
  if (task === 'new-pod') {
    return [
      [
        ...untilSteady,
        ...term('new leader of the scheduler', leaderTakeoverMs(record.run.topology)),
        ...CONNECTION_GIVEN_UP,
      ],
      `${back}; another scheduler may have to take over, and kubelets to connect again`,
    ];
  }
  if (!THROUGH_VIP.has(capability))
    return [[...untilSteady, ...term('update of the endpoints', ENDPOINTS_ALLOWANCE_MS)], back];
  const { isAvoidable, atWorst } = predictionUnder(fault) ?? {};
  // Clients may still be using a host that was frozen or partly cut off, whose programs have to recover first.
  const wasDoubtful = atWorst?.kind === 'lost host' && !fault.effect?.impaired;
  const wasServed = before.kind === 'limits' && !before.mayBeLost && !isAvoidable && !wasDoubtful;
  const [ready, because] = wasServed
    ? [untilHealed(subject, fault), 'the fault ends with its healing']
    : apiReady(subject, healing);
  const keptConnections = wasServed && !fault.effect?.cuts && !fault.effect?.impaired;
  const waitMs = capability === 'api' || keptConnections ? 0 : reconnectMs(fault);
  const reconnects =
    waitMs > 0 ? '; apiservers may need as long as the fault lasted to reach etcd again' : '';
  const served = [...ready, ...term(RECONNECTION, waitMs)];
  return sumOf(served) < sumOf(untilSteady) ? [served, `${because}${reconnects}`] : [untilSteady, back];
}

export const RECONNECTION = 'reconnection to etcd';

export function healingOf({ healingMs, healed, injected }: InjectedFault): Span {
  const fromMs = healingMs ?? injected.toMs;
  return { fromMs, toMs: healed?.atMs ?? fromMs };
}

/**
 * Returns how long apiservers may need to reconnect to etcd after a healing. TCP and gRPC back off between attempts, for at most as long as
 * they have been retrying (RFC 6298, section 5.5). An apiserver is ready once its first etcd connection works, but it has several
 * connections (test/fixtures/runs/cases/reads-after-isolation.jsonl.gz: reads failed for 6 s after the VIP had returned, while /readyz
 * succeeded).
 */
export function reconnectMs(fault: InjectedFault): number {
  const { etcdRefusesWrites, cuts } = fault.effect ?? {};
  if (etcdRefusesWrites || cuts?.every(({ traffic }) => traffic === 'vrrp')) return 0;
  return Math.min(healingOf(fault).toMs - fault.beganMs, ETCD_CLIENT_GIVES_UP_MS);
}

/**
 * Returns the time allowed for the API to recover. Once etcd and one apiserver work, clients must reach that apiserver within the time of a
 * failover.
 */
function apiReady({ record, phase }: Subject, healing: Span): Due {
  const apiservers = readyTimes(record, 'apiserver', healing);
  const members = [...readyTimes(record, 'etcd', healing).values()].filter((atMs) => atMs < Infinity);
  const etcdMs = Math.max(healing.fromMs, ...members);
  const firstMs = Math.max(etcdMs, Math.min(...apiservers.values()));
  const [holder = mastersOf(record)[0] ?? ''] = holdersAt(record, firstMs);
  const hung = { processesDown: [{ host: holder, process: 'kube-apiserver', how: 'paused' }] } as const;
  const failover = predictorAt(
    record,
    phase.instances,
    healing.fromMs,
  )([hung], holder).find(({ capability }) => capability === 'api');
  const moved = [
    ...term('start of etcd and an apiserver', firstMs - phase.fromMs),
    ...((failover && limitTermsOf(failover)) ?? GENEROUS),
  ];
  const { topology } = record.run;
  const isDirect = hasVrrp(topology) && !topology.cluster.balancer && holdersAt(record, firstMs).length === 1;
  const own = [
    ...term(
      "start of etcd and the holder's apiserver",
      Math.max(etcdMs, apiservers.get(holder) ?? Infinity) - phase.fromMs,
    ),
    ...term("the apiserver's check of etcd", ETCD_CHECK_MS),
  ];
  return isDirect && sumOf(own) < sumOf(moved)
    ? [own, `etcd and the apiserver on ${holder}, which has the VIP, are ready`]
    : [moved, 'once etcd and an apiserver are ready, clients must get there within the time of a failover'];
}

/** Maps each host to the time at which its health checks had recovered after the healing, or to Infinity if they never did. */
export function readyTimes(
  record: ScenarioRecord,
  of: Capability,
  healing: Span,
): ReadonlyMap<string, number> {
  const times = new Map<string, number>();
  for (const { definition, stretches } of seriesOf(record)) {
    const { capability, host } = definition;
    if (capability !== of || host === undefined) continue;
    const down = stretches.findLast(
      ({ startMs, endMs = Infinity }) => startMs <= healing.toMs && endMs > healing.fromMs,
    );
    const readyMs = down ? (down.endMs ?? Infinity) : healing.fromMs;
    times.set(host, Math.max(readyMs, times.get(host) ?? -Infinity));
  }
  return times;
}
