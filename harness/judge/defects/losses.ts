// The answer for each host: what its loss would cost.
import type { Defect } from '../../model/finding.ts';
import { rowOf } from '../../model/facts.ts';
import { toleratedFailures } from '../../model/quorum.ts';
import { groupedBy } from '../../util/grouped.ts';
import { readableTime } from '../../util/text.ts';
import { designResult } from '../results/design.ts';
import { askedHosts } from './answers.ts';
import { type Inspected, named } from './inspected.ts';

export interface HostLoss {
  readonly host: string;
  /** Absent: unknown, because no other apiserver could be asked. */
  readonly survives: boolean | undefined;
  /** From a reboot. Absent: not checked. */
  readonly comesBack: boolean | undefined;
  readonly sentence: string;
}

/** Of the control plane, of every host that was read, and of those that something depends on. */
export function lossesOf(inspected: Inspected, defects: readonly Defect[]): readonly HostLoss[] {
  const { apiservers, etcdHosts, hosts, topology, instances = [] } = inspected;
  const masters = apiservers.length > 1 || topology ? apiservers.map(({ host }) => host) : [];
  const names = new Set([
    ...masters,
    ...etcdHosts,
    ...hosts.map(({ host }) => host),
    ...defects.flatMap(({ shows }) => shows?.hosts ?? []),
  ]);
  const designed = (topology && designResult(topology, instances)) ?? [];
  return [...names].map((host) => {
    const design = designed.find((one) => one.lost === 'host' && one.host === host);
    const isQuorumLost = etcdHosts.includes(host) && toleratedFailures(etcdHosts.length) === 0;
    const byDesign = isQuorumLost
      ? ['etcd has no quorum']
      : design && design.withinMs === undefined
        ? ['the API fails']
        : [];
    const byCondition = groupedBy(defects, (one) => conditionOf(inspected, one, host));
    const costs = [
      ...byDesign,
      ...[...byCondition]
        .flatMap(([condition, same]) =>
          condition === undefined ? [] : `${condition}${named(same.map(({ consequence }) => consequence))}`,
        )
        .sort((one, other) => Number(one.startsWith('if ')) - Number(other.startsWith('if '))),
    ];
    const afterBoot = defects.filter(({ shows }) => shows?.when === 'boot' && shows.hosts.includes(host));
    const isKnown =
      !masters.includes(host) ||
      masters.every((other) => other === host || askedHosts(apiservers).includes(other));
    const usual = design?.withinMs
      ? `up to ${readableTime(design.withinMs)} without API`
      : 'no harm to the control plane was found';
    const cost =
      costs.join('; ') || (isKnown ? usual : 'unknown, because not all other apiservers could be asked');
    const boot =
      afterBoot.length > 0
        ? ` After a reboot, ${named(afterBoot.map(({ consequence }) => consequence))}.`
        : '';
    const isRead =
      hosts.some((one) => one.host === host) && !(topology && rowOf(topology).configuresEachBoot);
    return {
      host,
      survives: costs.length > 0 ? false : isKnown || undefined,
      comesBack: afterBoot.length > 0 ? false : isRead || undefined,
      sentence: `Without ${host}: ${cost}.${boot}`,
    };
  });
}

/** Under which the loss of a host brings a defect out; undefined if it does not. */
function conditionOf({ holder, apiservers }: Inspected, { shows }: Defect, lost: string): string | undefined {
  if (!shows || shows.when === 'boot') return undefined;
  if (shows.when === 'loss') return shows.hosts.includes(lost) ? '' : undefined;
  // Any host may be the leader of an election.
  const isServing =
    holder === undefined || isElected(shows.program)
      ? apiservers.some(({ host }) => host === lost)
      : lost === holder;
  const takers = shows.hosts.filter((host) => host !== lost);
  return isServing && takers.length > 0 ? `if ${takers.join(' or ')} takes over, ` : undefined;
}

export function isElected(program: string | undefined): boolean {
  return program === 'kube-controller-manager' || program === 'kube-scheduler';
}
