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
 * How the holder loses the VIP:
 * - crash: the holder stopped advertising
 * - isolated: the holder advertises, but the other hosts do not receive its adverts
 * - clean-stop: keepalived was stopped and sent priority 0
 * - priority-drop: the holder's check failed, and it advertises a lower priority
 * - fault-state: a check without a weight failed, and the holder sent priority 0
 */
export type DepartureKind = 'crash' | 'isolated' | 'clean-stop' | 'priority-drop' | 'fault-state';

export interface Departure {
  readonly kind: DepartureKind;
  readonly holder: string;
  /** The VRRP instance of the host that is expected to take over the VIP. */
  readonly taker: VrrpInstance;
  /**
   * All hosts that may take over, including `taker`. There are several if they cannot reach each other, or if a check's result is
   * uncertain.
   */
  readonly takers: readonly VrrpInstance[];
  /** Whether the holder's last advert has priority 0. */
  readonly announced: boolean;
  /** The longest time from the injection to the last advert that restarts the backups' timers. */
  readonly noticeMs: number;
  /** The name of the term for `noticeMs` in the time limit, or undefined if that time is 0. */
  readonly noticedBy?: string | undefined;
  /** The shortest time from that last advert to the takeover, given the taker's timer and its preempt_delay. */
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

/** Returns the host that takes over, and the hosts with the same priority, whose timers fire at the same time. */
export function firstInLine({ taker, takers }: Departure): readonly string[] {
  return takers.filter((one) => effectivePriority(one) === effectivePriority(taker)).map(({ host }) => host);
}

/** preempt_delay applies only if the holder keeps advertising, with a lower priority. */
function preemptDelayMs(kind: DepartureKind, { preemptDelayS = 0 }: VrrpInstance): number {
  return kind === 'priority-drop' ? 1000 * preemptDelayS : 0;
}

/** Returns how the holder loses the VIP, and the longest time from the injection to its last relevant advert. */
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
  // This also applies if the host is down, because a clean shutdown stops keepalived first.
  if (damage.lostProcess(host, 'keepalived')?.how === 'stopped') return { kind: 'clean-stop', noticeMs: 0 };
  if (isSilent) return { kind: 'crash', noticeMs: 0 };
  if (guardStops(topology, damage, host) !== undefined) {
    return {
      kind: 'clean-stop',
      noticeMs: GUARD_NOTICE_MS,
      noticedBy: `guard (${GUARD_ROUNDS.fall} rounds)`,
    };
  }
  // If both the FAULT state and a lower priority are possible, assume the lower priority, because that takeover takes longer.
  const changed = prioritiesOf(departed, checkSucceeds).filter((one) => one !== effectivePriority(departed));
  const isFault = changed.length > 0 && changed.every((one) => one === undefined);
  // A check cannot hang if the apiserver's process is gone, because connections are then refused immediately.
  const apiserver = damage.lostProcess(host, 'kube-apiserver');
  const mayHang = apiserver === undefined || apiserver.how === 'paused';
  const { name, ms } = checkTerm(departed, 'fall', mayHang);
  const kind = isFault ? 'fault-state' : 'priority-drop';
  // An apiserver that has lost etcd keeps reporting the cached result of its last etcd check for a while
  // (test/fixtures/runs/cases/apiserver-notices-etcd-late.jsonl.gz).
  return apiserver === undefined && damage.impairment(host) === undefined && !topology.cluster.balancer
    ? {
        kind,
        noticeMs: ETCD_RESULT_KEPT_MS + ms,
        noticedBy: `the apiserver's last check of etcd, and ${name}`,
      }
    : { kind, noticeMs: ms, noticedBy: name };
}

/**
 * Returns the longest time until the check scripts change their state. In the worst case, the host's health changes right after a check,
 * `fall` or `rise` further checks must agree, and the last check takes its whole timeout (keepalived.conf(5), vrrp_script). keepalived
 * starts a check every interval, but skips it while the previous check still runs (vrrp_script_thread; some releases, such as 2.2.7, only
 * log that they skip it).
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

/** Returns the longest time from the injection to the takeover, over all hosts that may take over. */
export function latestTakeover(departure: Departure): Terms {
  return slowest(...departure.takers.map((taker) => departureBudget({ ...departure, taker }).terms));
}

/** Returns a clause that can follow "the VIP moves to m2", such as "after 3 missed adverts". */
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
 * A takeover before this time cannot have been caused by the fault. The last advert may have been one interval old at the injection, so the
 * backup's timer may already have run for that long.
 */
export function earliestTakeoverMs({ announced, timerMs, intervalMs }: Departure): number {
  return announced ? 0 : timerMs - intervalMs;
}

/** Returns the longest time from the holder's last relevant advert to the takeover. A preempt_delay starts only at the next advert. */
export function latestTimerMs({ kind, timerMs, intervalMs, taker }: Departure): number {
  return timerMs + (preemptDelayMs(kind, taker) > 0 ? intervalMs : 0);
}

/**
 * Returns the time limit for a returning host to take the VIP back, counted from when its check can succeed.
 * @param byGuard whether the guard must start keepalived first
 * @returns undefined if the host does not preempt, or if another host has at least its priority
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
  // The returning host adopts a lower-priority master's interval only while it accepts that master's adverts, which it does during
  // preempt_delay.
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

/** Returns the time until a backup starts to discard adverts with a lower priority. The list is empty without preempt_delay. */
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
