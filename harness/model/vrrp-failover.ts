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
import { GUARD_TIMING } from '../domain/guard-rounds.ts';
import type { FileSettingName } from '../domain/topology/file-settings.ts';
import {
  advertIntervalMs,
  withMasterAdvertInterval,
  effectivePriority,
  electVrrpMaster,
  masterDownMs,
  skewFormula,
  skewMs,
  TAKEOVER_ALLOWANCE_MS,
  type VrrpInstance,
} from '../domain/vrrp.ts';
import {
  limitTerm,
  timeLimitFromTerms,
  type TimeLimitTerm,
  slowestTerms,
  type TimeLimitTerms,
} from './time-limit.ts';
import { type ControlPlaneState, lostBalancerOn } from './control-plane.ts';
import { hearsAdverts, possiblePriorities } from './election.ts';
import { GUARD_STOP_DELAY_MS, GUARD_RESTART_DELAY_MS, whyGuardStopsKeepalived } from './guard.ts';
import type { TimeLimit } from './schema.ts';
import { ETCD_CHECK_CACHE_MS } from './timers.ts';

/**
 * How the holder loses the VIP:
 * - crash: the holder stopped advertising
 * - isolated: the holder advertises, but the other hosts do not receive its adverts
 * - clean-stop: keepalived was stopped and sent priority 0
 * - priority-drop: the holder's check failed, and it advertises a lower priority
 * - fault-state: a check without a weight failed, and the holder sent priority 0
 */
export type VrrpFailoverKind = 'crash' | 'isolated' | 'clean-stop' | 'priority-drop' | 'fault-state';

export interface VrrpFailover {
  readonly kind: VrrpFailoverKind;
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
export function predictVrrpFailover(plane: ControlPlaneState): VrrpFailover | undefined {
  const { instances, holder } = plane;
  const oldHolder = instances.find(({ host }) => host === holder);
  if (holder === undefined || !oldHolder) return undefined;
  const takers = instances
    .filter(({ host }) => host !== holder && plane.vip.some(({ masters }) => masters.includes(host)))
    .map((instance) => withMasterAdvertInterval(oldHolder, instance));
  const taker = electVrrpMaster(takers);
  if (!taker) return undefined;
  const { kind, noticeMs, noticedBy } = howHolderLosesVip(oldHolder, takers, plane);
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
    intervalMs: advertIntervalMs(oldHolder),
  };
}

/** Returns the host that takes over, and the hosts with the same priority, whose timers fire at the same time. */
export function firstHostsToTakeOver({ taker, takers }: VrrpFailover): readonly string[] {
  return takers.filter((one) => effectivePriority(one) === effectivePriority(taker)).map(({ host }) => host);
}

/** preempt_delay applies only if the holder keeps advertising, with a lower priority. */
function preemptDelayMs(kind: VrrpFailoverKind, { preemptDelayS = 0 }: VrrpInstance): number {
  return kind === 'priority-drop' ? 1000 * preemptDelayS : 0;
}

/** Returns how the holder loses the VIP, and the longest time from the injection to its last relevant advert. */
function howHolderLosesVip(
  oldHolder: VrrpInstance,
  takers: readonly VrrpInstance[],
  { damage, topology, instances, checkSucceeds }: ControlPlaneState,
): Pick<VrrpFailover, 'kind' | 'noticeMs' | 'noticedBy'> {
  const { host } = oldHolder;
  const isSilent = !damage.runsProcess(host, 'keepalived');
  if (!takers.every((taker) => hearsAdverts(instances, damage, taker.host, host))) {
    return { kind: isSilent ? 'crash' : 'isolated', noticeMs: 0 };
  }
  // This also applies if the host is down, because a clean shutdown stops keepalived first.
  if (damage.lostProcess(host, 'keepalived')?.how === 'stopped') return { kind: 'clean-stop', noticeMs: 0 };
  if (isSilent) return { kind: 'crash', noticeMs: 0 };
  if (whyGuardStopsKeepalived(topology, damage, host) !== undefined) {
    return {
      kind: 'clean-stop',
      noticeMs: GUARD_STOP_DELAY_MS,
      noticedBy: `guard (${GUARD_TIMING.fall} rounds)`,
    };
  }
  // If both the FAULT state and a lower priority are possible, assume the lower priority, because that takeover takes longer.
  const changed = possiblePriorities(oldHolder, checkSucceeds).filter(
    (one) => one !== effectivePriority(oldHolder),
  );
  const isFault = changed.length > 0 && changed.every((one) => one === undefined);
  // A check cannot hang if the process that it asks is gone, because connections are then refused immediately.
  const apiserver = damage.lostProcess(host, 'kube-apiserver');
  const balancer = lostBalancerOn(topology, damage, host);
  const gone = balancer ?? apiserver;
  const mayHang = gone === undefined || gone.how === 'paused';
  const { name, ms } = balancer
    ? lostBalancerTerm(oldHolder, checkSucceeds, mayHang)
    : checkScriptTerm(oldHolder, 'fall', mayHang);
  const kind = isFault ? 'fault-state' : 'priority-drop';
  // An apiserver that has lost etcd keeps reporting the cached result of its last etcd check for a while
  // (test/fixtures/runs/cases/apiserver-notices-etcd-late.jsonl.gz).
  return apiserver === undefined && damage.impairment(host) === undefined && !topology.cluster.balancer
    ? {
        kind,
        noticeMs: ETCD_CHECK_CACHE_MS + ms,
        noticedBy: `the apiserver's last check of etcd, and ${name}`,
      }
    : { kind, noticeMs: ms, noticedBy: name };
}

/** keepalived learns from the kernel that a process has ended, without polling. This allows for a busy host. */
const PROCESS_EVENT_ALLOWANCE_MS = 1_000;

/** Returns the longest time until the checks that notice the loss of the balancer have failed. */
function lostBalancerTerm(
  instance: VrrpInstance,
  checkSucceeds: ControlPlaneState['checkSucceeds'],
  mayHang: boolean,
): TimeLimitTerm {
  const mayFail = (check: Parameters<typeof checkSucceeds>[1]): boolean =>
    checkSucceeds(instance, check) !== true;
  const scripts = checkScriptTerm(
    { ...instance, trackScripts: instance.trackScripts.filter(mayFail) },
    'fall',
    mayHang,
  );
  return (instance.otherChecks ?? [])
    .filter((check) => check.kind === 'process' && mayFail(check))
    .map(({ delayS = 0 }) => ({
      name: 'tracked process (delay + 1 s)',
      ms: 1000 * delayS + PROCESS_EVENT_ALLOWANCE_MS,
    }))
    .reduce((slowest, term) => (term.ms > slowest.ms ? term : slowest), scripts);
}

/**
 * Returns the longest time until the check scripts change their state. In the worst case, the host's health changes right after a check,
 * `fall` or `rise` further checks must agree, and the last check takes its whole timeout (keepalived.conf(5), vrrp_script). keepalived
 * starts a check every interval, but skips it while the previous check still runs (vrrp_script_thread; some releases, such as 2.2.7, only
 * log that they skip it).
 * @param mayHang whether each check may take its whole timeout
 */
export function checkScriptTerm(
  { trackScripts }: VrrpInstance,
  agreeing: 'fall' | 'rise',
  mayHang: boolean,
): TimeLimitTerm {
  const terms = trackScripts.map((script): TimeLimitTerm => {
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
export function latestTakeoverTerms(failover: VrrpFailover): TimeLimitTerms {
  return slowestTerms(...failover.takers.map((taker) => vrrpFailoverLimit({ ...failover, taker }).terms));
}

/** Returns a clause that can follow "the VIP moves to m2", such as "after 3 missed adverts". */
export function describeTakeoverTrigger({ kind, noticeMs }: VrrpFailover): string {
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

export function vrrpFailoverLimit(failover: VrrpFailover): TimeLimit {
  const { kind, announced, noticeMs, noticedBy, taker, intervalMs } = failover;
  const byCheck = kind === 'priority-drop' || kind === 'fault-state';
  return timeLimitFromTerms([
    ...(noticedBy === undefined
      ? []
      : [{ name: noticedBy, ms: noticeMs, ...(byCheck && { setting: CHECK_SETTING }) }]),
    ...(kind === 'priority-drop' ? preemptDelayTerms(taker, intervalMs) : []),
    ...(announced ? [] : [missedAdvertsTerm(taker)]),
    skewTimeTerm(taker),
    TAKEOVER_ALLOWANCE_TERM,
  ]);
}

/**
 * A takeover before this time cannot have been caused by the fault. The last advert may have been one interval old at the injection, so the
 * backup's timer may already have run for that long.
 */
export function earliestTakeoverMs({ announced, timerMs, intervalMs }: VrrpFailover): number {
  return announced ? 0 : timerMs - intervalMs;
}

/** Returns the longest time from the holder's last relevant advert to the takeover. A preempt_delay starts only at the next advert. */
export function maxTakeoverTimerMs({ kind, timerMs, intervalMs, taker }: VrrpFailover): number {
  return timerMs + (preemptDelayMs(kind, taker) > 0 ? intervalMs : 0);
}

/**
 * Returns the time limit for a returning host to take the VIP back, counted from when its check can succeed.
 * @param byGuard whether the guard must start keepalived first
 * @returns undefined if the host does not preempt, or if another host has at least its priority
 */
export function vipFailbackLimit(
  instances: readonly VrrpInstance[],
  returning: string,
  byGuard = false,
): TimeLimit | undefined {
  const instance = instances.find(({ host }) => host === returning);
  const best = electVrrpMaster(instances);
  if (!instance || best !== instance) return undefined;
  const others = instances.filter((one) => one !== instance);
  const master = electVrrpMaster(others);
  // A backup with equal priority never preempts, because each advert restarts its timer.
  const isEqualled = others.some((one) => effectivePriority(one) === effectivePriority(instance));
  if (!instance.preempt || isEqualled) return undefined;
  // The returning host adopts a lower-priority master's interval only while it accepts that master's adverts, which it does during
  // preempt_delay.
  const timed = master && instance.preemptDelayS ? withMasterAdvertInterval(master, instance) : instance;
  return timeLimitFromTerms([
    ...(byGuard ? [{ name: `guard (${GUARD_TIMING.rise} rounds)`, ms: GUARD_RESTART_DELAY_MS }] : []),
    checkScriptTerm(instance, 'rise', false),
    ...(master ? preemptDelayTerms(instance, advertIntervalMs(master)) : []),
    missedAdvertsTerm(timed),
    skewTimeTerm(timed),
    TAKEOVER_ALLOWANCE_TERM,
  ]);
}

const CHECK_SETTING: FileSettingName = 'interval, fall and timeout of vrrp_script';
const TAKEOVER_ALLOWANCE_TERM: TimeLimitTerm = { name: 'takeover allowance', ms: TAKEOVER_ALLOWANCE_MS };

/** Returns the time until a backup starts to discard adverts with a lower priority. The list is empty without preempt_delay. */
function preemptDelayTerms({ preemptDelayS = 0 }: VrrpInstance, intervalMs: number): TimeLimitTerms {
  return preemptDelayS === 0
    ? []
    : limitTerm('preempt_delay from the next advert', 1000 * preemptDelayS + intervalMs, 'preempt_delay');
}

function missedAdvertsTerm(instance: VrrpInstance): TimeLimitTerm {
  return {
    name: 'missed adverts (3 × advert_int)',
    ms: 3 * advertIntervalMs(instance),
    setting: 'advert_int' satisfies FileSettingName,
  };
}

function skewTimeTerm(instance: VrrpInstance): TimeLimitTerm {
  return { name: `skew time (${skewFormula(instance)})`, ms: skewMs(instance) };
}
