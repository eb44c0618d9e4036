// Finds keepalived checks whose failure would not move the VIP.
import type { LintFinding } from '../../domain/finding.ts';
import {
  electVrrpMaster,
  type IgnoredCheck,
  ADDRESS_OWNER_PRIORITY,
  priorityForCheckResults,
  type VrrpInstance,
} from '../../domain/vrrp.ts';
import { type VrrpCandidate, simulateVrrpElection } from '../../model/election.ts';
import { groupByVirtualRouter } from './peers.ts';
import type { VrrpLocator } from './places.ts';

const IGNORED_CHECK_TEXTS: Readonly<Record<IgnoredCheck['reason'], { because: string; remedy: string }>> = {
  undefined: {
    because: 'the file does not define it',
    remedy: 'define the check in front of the vrrp_instance, or correct its name',
  },
  'defined later': {
    because: 'the file defines it after the vrrp_instance',
    remedy: 'move the definition of the check in front of the vrrp_instance',
  },
  option: {
    because: 'it does not know the option after its name',
    remedy: 'write the weight as "weight -20"',
  },
  'sync group': {
    because: 'it has a weight and the instance is in a vrrp_sync_group',
    remedy: 'remove the weight, or add sync_group_tracking_weight to the vrrp_sync_group',
  },
};

/** Finds checks that an instance lists but that keepalived ignores. */
export function lintIgnoredChecks(instance: VrrpInstance, where: string): LintFinding[] {
  const { name, priority, trackScripts, otherChecks = [], ignoredChecks = [], incomplete = false } = instance;
  const ignored = ignoredChecks.filter(({ reason }) => !incomplete || reason !== 'undefined');
  const findings = ignored.map((check): LintFinding => {
    const { because, remedy } = IGNORED_CHECK_TEXTS[check.reason];
    return {
      id: 'check-ignored',
      severity: 'mistake',
      where,
      what: `keepalived ignores the check ${check.name} of vrrp_instance ${name}, because ${because}`,
      consequence: 'the VIP stays on a host where the check fails',
      remedy,
    };
  });
  const weighted = [...trackScripts, ...otherChecks].filter(({ weight }) => weight !== 0);
  if (priority !== ADDRESS_OWNER_PRIORITY || weighted.length === 0) return findings;
  const names = weighted.map((check) => check.name).join(' and ');
  return [
    ...findings,
    {
      id: 'owner-ignores-checks',
      severity: 'mistake',
      where,
      what: `vrrp_instance ${name} has priority 255, with which keepalived ignores checks with a weight (${names})`,
      consequence: 'the VIP stays on the host when the check fails',
      remedy: 'set a priority below 255; without a priority, state MASTER means 255',
    },
  ];
}

export function lintCheckWeights(instances: readonly VrrpInstance[], placeOf: VrrpLocator): LintFinding[] {
  return groupByVirtualRouter(instances.filter(areElectionSettingsKnown)).flatMap((peers) =>
    lintVirtualRouterWeights(peers, placeOf),
  );
}

function areElectionSettingsKnown({ incomplete = false, placeholders = [] }: VrrpInstance): boolean {
  return (
    !incomplete && !['priority', 'weight', 'virtual_router_id'].some((one) => placeholders.includes(one))
  );
}

/** Reports weights that are too small to make the next host take over, as the check fails on one holder after another. */
function lintVirtualRouterWeights(given: readonly VrrpInstance[], placeOf: VrrpLocator): LintFinding[] {
  // Assume preemption. nopreempt has its own finding, and fixing that should not reveal a weight problem that went unreported.
  let peers = given.map((one): VrrpInstance => ({ ...one, preempt: true }));
  if (new Set(peers.map(({ host }) => host)).size < peers.length) return [];
  const former: VrrpInstance[] = [];
  while (peers.length > 1) {
    const holder = electVrrpMaster(peers);
    if (!holder || holder.priority === ADDRESS_OWNER_PRIORITY) break;
    const findings = lintWeightsOfHolder(holder, peers, former, placeOf);
    if (findings.length > 0) return findings;
    former.push(holder);
    peers = peers.filter((one) => one !== holder);
  }
  return [];
}

/** @param former the hosts that held the VIP before, and have failed */
function lintWeightsOfHolder(
  holder: VrrpInstance,
  peers: readonly VrrpInstance[],
  former: readonly VrrpInstance[],
  placeOf: VrrpLocator,
): LintFinding[] {
  const { trackScripts, otherChecks = [] } = holder;
  const others = otherChecks.filter(({ kind }) => kind !== 'file');
  return [...trackScripts, ...others].flatMap((check): LintFinding[] => {
    if (check.weight === 0 || check.reverse) return [];
    const candidates = peers.map((instance): VrrpCandidate => {
      return {
        instance,
        priority: priorityForCheckResults(instance, (one) => instance !== holder || one !== check),
      };
    });
    if (!simulateVrrpElection(candidates, () => true, holder.host).includes(holder.host)) return [];
    const lowered = priorityForCheckResults(holder, (one) => one !== check);
    const next = Math.max(...candidates.flatMap((one) => (one.instance === holder ? [] : [one.priority])));
    const left = `${holder.host} still has priority ${lowered} when ${check.name} fails`;
    const how = lowered === next ? `the same as the next host` : `while the next host has ${next}`;
    // The last host must also outrank the first when the checks of all others fail.
    const priorities = [...former, ...peers].map((one) => priorityForCheckResults(one, () => true));
    const missing = Math.max(...priorities) - Math.min(...priorities) + 1 - Math.abs(check.weight);
    const enough = check.weight < 0 ? check.weight - missing : check.weight + missing;
    return [
      {
        id: lowered === next ? 'weight-makes-equal' : 'weight-too-small',
        severity: 'mistake',
        where: placeOf(holder, 'command' in check ? check : undefined),
        what: `${left}, ${how}`,
        consequence: `${former.length > 0 ? `after ${holder.host} has taken over, ` : ''}a failed check does not move the VIP`,
        remedy: `make the weight at least ${missing} larger (${enough}) on every host, or the differences between the priorities smaller`,
      },
    ];
  });
}
