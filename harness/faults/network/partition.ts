// This fault splits hosts into sides that cannot reach each other. A host that is on no side still reaches all other hosts.
import { resolveHostList } from '../../domain/topology/host-lists.ts';
import { UsageError } from '../../util/errors.ts';
import type { FaultPlan } from '../fault.ts';
import { type LinkCut, defineCutFault, cutsBetween, DIRECTION_PARAMETER } from './network-cuts.ts';

type PartitionHosts = readonly string[];

export const partition = defineCutFault({
  name: 'partition',
  summary: 'Splits the targets into sides that cannot reach each other.',
  parameters: {
    shape: {
      summary:
        'halves; minority: as many hosts as a quorum can lose, and the rest; bridge: halves, plus one host that reaches both; ' +
        'ring: every host receives from a different majority',
      default: 'halves',
      values: ['halves', 'minority', 'bridge', 'ring'],
    },
    sides: {
      summary:
        'explicit sides instead of a shape: comma-separated hosts, sides separated by | ("master1|masters")',
      default: '',
    },
    direction: {
      ...DIRECTION_PARAMETER,
      summary:
        'traffic to drop between two sides, as seen from the first: outgoing (out), incoming (in) or both',
    },
  },
  cuts: (plan) => {
    const { shape, direction, sides: text } = plan.params;
    if (shape === 'ring' && text === '') {
      if (direction !== 'both') throw new UsageError('partition: shape=ring does not support a direction');
      return ringCuts(requireMinHostCount(plan.targets, 3));
    }
    const sides =
      typeof text === 'string' && text !== '' ? parseExplicitSides(plan, text) : sidesForShape(plan);
    if (direction !== 'both' && sides.length !== 2) {
      throw new UsageError(`partition: a direction requires exactly two sides, not ${sides.length}`);
    }
    return sides.flatMap((side, index) =>
      sides.slice(index + 1).flatMap((other) => cutsBetween(side, other, direction)),
    );
  },
});

/**
 * Parses the `sides` parameter. A host that is named twice belongs to the first side, so "master1|masters" separates master1 from the other
 * control-plane nodes.
 */
function parseExplicitSides({ topology, targets }: FaultPlan, text: string): readonly PartitionHosts[] {
  const placed = new Set<string>();
  const sides = text.split('|').map((side) => {
    const hosts = resolveHostList(topology, side).filter((host) => !placed.has(host));
    for (const host of hosts) placed.add(host);
    return hosts;
  });
  if (placed.has(topology.observer.name)) {
    throw new UsageError('partition: the observer cannot be on a side', {
      hint: 'Use isolate-host to cut hosts off from the observer',
    });
  }
  const nonTargets = [...placed].filter((host) => !targets.includes(host));
  if (nonTargets.length > 0) {
    throw new UsageError(`partition: sides includes ${nonTargets.join(', ')}, which is not a target`);
  }
  if (sides.length < 2 || sides.some((side) => side.length === 0)) {
    throw new UsageError(
      `partition: invalid sides "${text}": expected at least two, each with at least one host`,
    );
  }
  return sides;
}

function sidesForShape({ targets, params }: FaultPlan): readonly PartitionHosts[] {
  const middle = Math.floor(targets.length / 2);
  if (params['shape'] === 'bridge') {
    const hosts = requireMinHostCount(targets, 3);
    return [hosts.slice(0, middle), hosts.slice(middle + 1)];
  }
  const minoritySize = Math.max(1, Math.ceil(targets.length / 2) - 1);
  const first = params['shape'] === 'minority' ? minoritySize : middle;
  const hosts = requireMinHostCount(targets, 2);
  return [hosts.slice(0, first), hosts.slice(first)];
}

/**
 * Returns cuts that let each host receive only from its nearest neighbours in a ring. Together with the host, those neighbours form a
 * majority.
 */
function ringCuts(hosts: PartitionHosts): readonly LinkCut[] {
  const majority = Math.floor(hosts.length / 2) + 1;
  return hosts.flatMap((to, place) =>
    hosts.flatMap((from, other) => {
      const behind = (other - place + Math.floor(majority / 2) + hosts.length) % hosts.length;
      return behind < majority ? [] : [{ from, to }];
    }),
  );
}

function requireMinHostCount(targets: PartitionHosts, least: number): PartitionHosts {
  if (targets.length >= least) return targets;
  throw new UsageError(
    `partition: this shape needs at least ${least} hosts, but the only targets are ${targets.join(', ')}`,
  );
}
