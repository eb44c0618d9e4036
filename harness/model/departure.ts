// Predicts how a fault makes the holder lose the VIP, which host takes over, and when the VRRP timers allow that.
//
// Behaviour of keepalived (keepalived/vrrp/vrrp.c and vrrp_scheduler.c; RFC 3768 and 5798, section 6.4):
// - A backup restarts its master-down timer at every advert with at least its own priority, and discards lower ones unless
//   nopreempt is set (vrrp_state_backup). So when the holder's check fails, takeover happens one master-down time after its
//   last advert with full priority, not at the first lower one.
// - With preempt_delay, it accepts lower adverts for that long from the first one on, and only then discards them.
// - Priority 0 shortens the timer to the skew time. keepalived sends it when it is stopped, and when a script without weight
//   fails (FAULT state).
// - A returning host starts in BACKUP state once each script has succeeded, and takes the VIP after a master-down time without
//   a better advert, even with `state MASTER` (vrrp_init_state). If a script fails at first, the priority is restored one
//   check after it succeeds.
// - A new master adds the address, sends gratuitous ARP and then its first advert, without delay (vrrp_state_master_tx).
import { GUARD_ROUNDS } from '../domain/guard-rounds.ts';
import {
  advertMs,
  asBackupOf,
  effectivePriority,
  electMaster,
  masterDownMs,
  skewFormula,
  skewMs,
  TAKEOVER_ALLOWANCE_MS,
  type VrrpInstance,
} from '../domain/vrrp.ts';
import { budgetOf, type BudgetTerm, slowest, type Terms } from './budget.ts';
import type { ControlPlane } from './control-plane.ts';
import { hearsAdverts, prioritiesOf } from './election.ts';
import { GUARD_NOTICE_MS, GUARD_RETURN_MS, guardStops } from './guard.ts';
import type { Budget } from './schema.ts';
import { ETCD_RESULT_KEPT_MS } from './timers.ts';

/**
 * crash: the holder stopped advertising. isolated: it advertises, but the others do not receive it. clean-stop: keepalived
 * was stopped and sent priority 0. priority-drop: its check failed, and it advertises a lower priority. fault-state: a check
 * without weight failed, and it sent priority 0.
 */
export type DepartureKind = 'crash' | 'isolated' | 'clean-stop' | 'priority-drop' | 'fault-state';

export interface Departure {
  readonly kind: DepartureKind;
  readonly holder: string;
  /** The host that must take over. */
  readonly taker: VrrpInstance;
  /** All hosts that may take over, including the taker: several if they are separated or a check is uncertain. */
  readonly takers: readonly VrrpInstance[];
  /** The holder's last advert has priority 0. */
  readonly announced: boolean;
  /** Longest time from the injection to the holder's last relevant advert. */
  readonly noticeMs: number;
  /** What takes that time, for the term of the limit; undefined if nothing does. */
  readonly noticedBy?: string | undefined;
  /** Shortest time from that advert to the takeover, by the taker's timer and its preempt_delay. */
  readonly timerMs: number;
  /** The holder's advert interval. */
  readonly intervalMs: number;
}

/** @returns undefined when the VIP does not move to another host */
export function departureOf(plane: ControlPlane): Departure | undefined {
  const { instances, holder } = plane;
  const departed = instances.find(({ host }) => host === holder);
  if (holder === undefined || !departed) return undefined;
  const takers = instances
    .filter(({ host }) => host !== holder && plane.vip.some(({ masters }) => masters.includes(host)))
    .map((instance) => asBackupOf(departed, instance));
  const taker = electMaster(takers);
  if (!taker) return undefined;
  const { kind, noticeMs, noticedBy } = lossOf(departed, takers, plane);
  const announced = kind === 'clean-stop' || kind === 'fault-state';
  return {
    kind,
    holder,
    taker,
    takers,
    announced,
    noticeMs,
    noticedBy,
    timerMs: announced ? skewMs(taker) : masterDownMs(taker) + preemptDelayMs(kind, taker),
    intervalMs: advertMs(departed),
  };
}

/** The taker, and hosts whose timers fire at the same time. */
export function firstInLine({ taker, takers }: Departure): readonly string[] {
  return takers.filter((one) => effectivePriority(one) === effectivePriority(taker)).map(({ host }) => host);
}

/** Only a holder that keeps advertising, with a lower priority, is given this time. */
function preemptDelayMs(kind: DepartureKind, { preemptDelayS = 0 }: VrrpInstance): number {
  return kind === 'priority-drop' ? 1000 * preemptDelayS : 0;
}

/** How the holder lost the VIP, and the longest time from the injection to its last relevant advert. */
function lossOf(
  departed: VrrpInstance,
  takers: readonly VrrpInstance[],
  { damage, topology, instances, checkSucceeds }: ControlPlane,
): Pick<Departure, 'kind' | 'noticeMs' | 'noticedBy'> {
  const { host } = departed;
  const isSilent = !damage.runsProcess(host, 'keepalived');
  if (!takers.every((taker) => hearsAdverts(instances, damage, taker.host, host))) {
    return { kind: isSilent ? 'crash' : 'isolated', noticeMs: 0 };
  }
  // Also when the host is down: a clean shutdown stops keepalived first.
  if (damage.lostProcess(host, 'keepalived')?.how === 'stopped') return { kind: 'clean-stop', noticeMs: 0 };
  if (isSilent) return { kind: 'crash', noticeMs: 0 };
  if (guardStops(topology, damage, host) !== undefined) {
    return {
      kind: 'clean-stop',
      noticeMs: GUARD_NOTICE_MS,
      noticedBy: `guard (${GUARD_ROUNDS.fall} rounds)`,
    };
  }
  // If a lower priority is possible as well, assume it, because that takeover takes longer.
  const changed = prioritiesOf(departed, checkSucceeds).filter((one) => one !== effectivePriority(departed));
  const isFault = changed.length > 0 && changed.every((one) => one === undefined);
  // Without a process that listens, connections are refused immediately.
  const apiserver = damage.lostProcess(host, 'kube-apiserver');
  const mayHang = apiserver === undefined || apiserver.how === 'paused';
  const { name, ms } = checkTerm(departed, 'fall', mayHang);
  const kind = isFault ? 'fault-state' : 'priority-drop';
  // An apiserver that has lost etcd first repeats the result of its last check (test/fixtures/runs/cases/apiserver-notices-etcd-late.jsonl.gz).
  return apiserver === undefined && damage.impairment(host) === undefined && !topology.cluster.balancer
    ? {
        kind,
        noticeMs: ETCD_RESULT_KEPT_MS + ms,
        noticedBy: `the apiserver's last check of etcd, and ${name}`,
      }
    : { kind, noticeMs: ms, noticedBy: name };
}

/**
 * Worst case: the state changes right after a check, and the next ones must agree, the last after its whole timeout
 * (keepalived.conf(5), vrrp_script). keepalived starts a check every interval, but skips that while the last one still runs
 * (vrrp_script_thread; some releases, such as 2.2.7, only log that they do).
 * @param mayHang whether each check may take its whole timeout
 */
function checkTerm({ trackScripts }: VrrpInstance, agreeing: 'fall' | 'rise', mayHang: boolean): BudgetTerm {
  const terms = trackScripts.map((script): BudgetTerm => {
    const { intervalS, timeoutS } = script;
    const further = script[agreeing] - 1;
    const each = mayHang ? Math.floor(timeoutS / intervalS) + 1 : 1;
    const formula =
      further > 0 && each > 1
        ? `hung check script (interval + ${each} × interval × (${agreeing} − 1) + timeout)`
        : `check script (interval × ${agreeing} + timeout)`;
    return { name: formula, ms: 1000 * (intervalS * (1 + each * further) + timeoutS) };
  });
  const none = { name: `check script (interval × ${agreeing} + timeout)`, ms: 0 };
  return terms.reduce((slowest, term) => (term.ms > slowest.ms ? term : slowest), none);
}

/** Longest time from the injection to the takeover, for any possible taker. */
export function latestTakeover(departure: Departure): Terms {
  return slowest(...departure.takers.map((taker) => departureBudget({ ...departure, taker }).terms));
}

/** A clause that follows "the VIP moves to m2". */
export function whenTakenOver({ kind, noticeMs }: Departure): string {
  switch (kind) {
    case 'crash':
    case 'isolated':
      return 'after 3 missed adverts';
    case 'clean-stop':
      return noticeMs > 0
        ? 'when the guard stops keepalived on the holder'
        : 'when keepalived on the holder stops';
    case 'priority-drop':
      return "after the holder's check fails and lowers its priority";
    case 'fault-state':
      return "after the holder's check fails and it releases the VIP";
  }
}

/** The time limit for a failover, term by term. */
export function departureBudget(departure: Departure): Budget {
  const { kind, announced, noticeMs, noticedBy, taker, intervalMs } = departure;
  return budgetOf([
    ...(noticedBy === undefined ? [] : [{ name: noticedBy, ms: noticeMs }]),
    ...(kind === 'priority-drop' ? preemptDelayOf(taker, intervalMs) : []),
    ...(announced ? [] : [missedAdvertsOf(taker)]),
    skewOf(taker),
    ALLOWANCE,
  ]);
}

/**
 * An earlier takeover must have another cause than the fault. The last advert may have been one interval old at the
 * injection, so the timer may already have run for that long.
 */
export function earliestTakeoverMs({ announced, timerMs, intervalMs }: Departure): number {
  return announced ? 0 : timerMs - intervalMs;
}

/** Longest time from the holder's last relevant advert to the takeover. A preempt_delay starts at its next one. */
export function latestTimerMs({ kind, timerMs, intervalMs, taker }: Departure): number {
  return timerMs + (preemptDelayMs(kind, taker) > 0 ? intervalMs : 0);
}

/**
 * The time limit for a returning host to take the VIP back, from when its check can succeed.
 * @param byGuard whether the guard must start keepalived first
 * @returns undefined when it does not preempt or another host has a better priority
 */
export function giveBackBudget(
  instances: readonly VrrpInstance[],
  returning: string,
  byGuard = false,
): Budget | undefined {
  const instance = instances.find(({ host }) => host === returning);
  const best = electMaster(instances);
  if (!instance || best !== instance) return undefined;
  const others = instances.filter((one) => one !== instance);
  const master = electMaster(others);
  // A backup with equal priority never preempts, because each advert restarts its timer.
  const isEqualled = others.some((one) => effectivePriority(one) === effectivePriority(instance));
  if (!instance.preempt || isEqualled) return undefined;
  // It adopts the interval of a lower master only while it accepts that master's adverts.
  const timed = master && instance.preemptDelayS ? asBackupOf(master, instance) : instance;
  return budgetOf([
    ...(byGuard ? [{ name: `guard (${GUARD_ROUNDS.rise} rounds)`, ms: GUARD_RETURN_MS }] : []),
    checkTerm(instance, 'rise', false),
    ...(master ? preemptDelayOf(instance, advertMs(master)) : []),
    missedAdvertsOf(timed),
    skewOf(timed),
    ALLOWANCE,
  ]);
}

const ALLOWANCE: BudgetTerm = { name: 'takeover allowance', ms: TAKEOVER_ALLOWANCE_MS };

/** From the first lower advert until adverts of lower priority are discarded; empty without preempt_delay. */
function preemptDelayOf({ preemptDelayS = 0 }: VrrpInstance, intervalMs: number): BudgetTerm[] {
  return preemptDelayS === 0
    ? []
    : [{ name: 'preempt_delay from the next advert', ms: 1000 * preemptDelayS + intervalMs }];
}

function missedAdvertsOf(instance: VrrpInstance): BudgetTerm {
  return { name: 'missed adverts (3 × advert_int)', ms: 3 * advertMs(instance) };
}

function skewOf(instance: VrrpInstance): BudgetTerm {
  return { name: `skew time (${skewFormula(instance)})`, ms: skewMs(instance) };
}
