// Models keepalived's election: which hosts hold the VIP under a fault.
// RFC 3768 section 6.4; keepalived's vrrp.c (vrrp_state_backup_rx, vrrp_state_master_rx).
import {
  advertAddress,
  compareAddresses,
  priorityForScriptResults,
  hasCompatibleAdverts,
  type NonScriptCheck,
  type TrackScript,
  type VrrpInstance,
} from '../domain/vrrp.ts';
import type { ClusterDamage } from './damage.ts';

/** Returns whether a check succeeds on a host, or undefined if that cannot be told from its command. */
export type ScriptResultPredictor = (
  instance: VrrpInstance,
  check: TrackScript | NonScriptCheck,
) => boolean | undefined;

/** A host in the VRRP election, with the priority that it currently advertises. */
export interface VrrpCandidate {
  readonly instance: VrrpInstance;
  readonly priority: number;
}

/**
 * Simulates the election, starting from the current holder, until no host changes its state any more.
 *
 * A backup takes over when it hears no master, or, unless it has nopreempt, only masters of lower priority. A master steps down when it
 * hears a master of higher priority, or of equal priority with a higher address. Backup timers fire in order of priority, so changes are
 * applied one at a time, best candidate first.
 *
 * @param hears whether adverts from one host reach another
 * @param quickest the host whose timer fires first among hosts of equal priority. Default: the host with the highest address.
 */
export function simulateVrrpElection(
  candidates: readonly VrrpCandidate[],
  hears: (to: string, from: string) => boolean,
  holder: string | undefined,
  quickest?: string,
): readonly string[] {
  const lead = ({ instance }: VrrpCandidate): number => Number(instance.host === quickest);
  const ranked = candidates.toSorted(
    (one, other) => other.priority - one.priority || lead(other) - lead(one) || compareCandidates(one, other),
  );
  const masters = new Set(ranked.filter(({ instance }) => instance.host === holder));
  const heardBy = (one: VrrpCandidate): VrrpCandidate[] =>
    [...masters].filter((other) => other !== one && hears(one.instance.host, other.instance.host));
  const stepsDown = (one: VrrpCandidate): boolean =>
    heardBy(one).some((other) => compareCandidates(other, one) < 0);
  const takesOver = (one: VrrpCandidate): boolean => {
    const heard = heardBy(one);
    return (
      heard.length === 0 || (one.instance.preempt && heard.every(({ priority }) => priority < one.priority))
    );
  };
  // Every change leads to a better master, so the loop ends by itself. The bound is only a safeguard.
  for (let change = 0; change <= 4 * ranked.length * ranked.length; change += 1) {
    const lower = ranked.find((one) => masters.has(one) && stepsDown(one));
    const higher = lower ? undefined : ranked.find((one) => !masters.has(one) && takesOver(one));
    if (lower) masters.delete(lower);
    else if (higher) masters.add(higher);
    else break;
  }
  return ranked.filter((one) => masters.has(one)).map(({ instance }) => instance.host);
}

function compareCandidates(one: VrrpCandidate, other: VrrpCandidate): number {
  return (
    other.priority - one.priority ||
    compareAddresses(advertAddress(other.instance), advertAddress(one.instance))
  );
}

export interface VipElectionResult {
  /** The hosts that have the VIP: VRRP masters, and hosts whose keepalived could not remove the address. */
  readonly holders: readonly string[];
  /** The holders on which keepalived is in MASTER state. */
  readonly masters: readonly string[];
}

/**
 * Returns all possible results of the election. There are several if the result of a check script is uncertain, or if backups of equal
 * priority race. In a race, the first advert silences the other backups, so their addresses do not decide.
 * @param holder the VIP holder when the fault was injected
 */
export function possibleVrrpResults(
  instances: readonly VrrpInstance[],
  damage: ClusterDamage,
  holder: string | undefined,
  outcomeOf: ScriptResultPredictor,
): readonly VipElectionResult[] {
  const running = instances.filter(({ host }) => damage.runsProcess(host, 'keepalived'));
  const leftWithIt = holder !== undefined && isVipLeftOnHost(holder, damage, 'keepalived') ? [holder] : [];
  const hears = (to: string, from: string): boolean => hearsAdverts(running, damage, to, from);
  return possibleCandidateLists(running, outcomeOf).flatMap((candidates) => {
    const isRace = new Set(candidates.map(({ priority }) => priority)).size < candidates.length;
    const elections = [undefined, ...(isRace ? running.map(({ host }) => host) : [])].map((quickest) =>
      simulateVrrpElection(candidates, hears, holder, quickest),
    );
    const different = Map.groupBy(elections, (masters) => masters.toSorted().join());
    return [...different.values()].map(([masters = []]) => ({
      masters,
      holders: [...new Set([...masters, ...leftWithIt])],
    }));
  });
}

/** Whether one host's adverts arrive at another host and are not discarded there. */
export function hearsAdverts(
  instances: readonly VrrpInstance[],
  damage: ClusterDamage,
  to: string,
  from: string,
): boolean {
  const [one, other] = [to, from].map((name) => instances.find(({ host }) => host === name));
  return (
    damage.hears(to, from, 'vrrp') &&
    one !== undefined &&
    other !== undefined &&
    hasCompatibleAdverts(one, other)
  );
}

/**
 * Whether the VIP stays on the host after a fault. A killed or paused process does not remove the VIP, and a frozen host still answers for
 * it.
 */
export function isVipLeftOnHost(
  host: string,
  damage: ClusterDamage,
  process: 'keepalived' | 'kube-vip',
): boolean {
  if (damage.isFrozen(host)) return true;
  const lost = damage.lostProcess(host, process);
  return damage.runs(host) && lost !== undefined && lost.how !== 'stopped';
}

/** Returns the candidates with their priorities, once for every combination of uncertain script results. */
function possibleCandidateLists(
  instances: readonly VrrpInstance[],
  outcomeOf: ScriptResultPredictor,
): VrrpCandidate[][] {
  return instances.reduce<VrrpCandidate[][]>(
    (lists, instance) => {
      const options = possiblePriorities(instance, outcomeOf);
      return lists.flatMap((list) =>
        options.map((priority) => (priority === undefined ? list : [...list, { instance, priority }])),
      );
    },
    [[]],
  );
}

/** Returns the priorities that an instance may have, depending on its scripts. An undefined entry stands for the FAULT state. */
export function possiblePriorities(
  instance: VrrpInstance,
  outcomeOf: ScriptResultPredictor,
): readonly (number | undefined)[] {
  const results = new Map(instance.trackScripts.map((script) => [script, outcomeOf(instance, script)]));
  const processes = (instance.otherChecks ?? []).filter(({ kind }) => kind === 'process');
  const when = (unknown: boolean): number | undefined =>
    priorityForScriptResults(
      instance,
      (script) => results.get(script) ?? unknown,
      processes.filter((check) => !(outcomeOf(instance, check) ?? unknown)),
    );
  return [...new Set([when(true), when(false)])];
}

/**
 * Whether a check that requests the local apiserver over HTTP succeeds.
 * @param serving whether the apiserver responds with success, or undefined if that is uncertain
 * @param running whether the apiserver responds at all
 * @returns undefined if the script sends no curl request to the local host
 */
export function scriptSucceeds(
  script: Pick<TrackScript, 'command' | 'content'>,
  serving: boolean | undefined,
  running: boolean,
): boolean | undefined {
  const local = curlCommandsOf(script).filter((one) => /127\.0\.0\.1|localhost/.test(one));
  if (local.length === 0) return undefined;
  if (!running) return false;
  return local.some(curlFailsOnHttpError) ? serving : true;
}

export function curlCommandsOf({
  command,
  content,
}: Pick<TrackScript, 'command' | 'content'>): readonly string[] {
  const commands = content === undefined ? [command] : splitShellCommands(content);
  return commands.filter((one) => /\bcurl\b/.test(one));
}

/** Splits a script into commands, so that each option is attributed to the right command. */
export function splitShellCommands(script: string): readonly string[] {
  return script
    .replaceAll(/\\\n/g, ' ')
    .split('\n')
    .filter((line) => !/^\s*#/.test(line))
    .flatMap((line) => line.split(/\|\||&&|[|;]/));
}

/** Whether the curl command has -f, alone or combined with other letters. Without -f, an HTTP 500 counts as success. */
export function curlFailsOnHttpError(command: string): boolean {
  return /(^|\s)(--fail(-with-body|-early)?|-[A-Za-z]*f[A-Za-z]*)(\s|$)/.test(command);
}
