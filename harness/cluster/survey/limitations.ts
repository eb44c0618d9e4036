// Lists the features of holdfast that are unavailable on an attached cluster, and why.
import { hostsWithRole } from '../../domain/description.ts';
import { minorVersionOf } from '../../domain/versions.ts';
import type { DiscoveredCluster } from './discover.ts';
import { type HostSurvey, MIN_SYSTEMD_VERSION } from './host-survey.ts';

/** Older Kubernetes versions use different leader-election locks and node heartbeats. */
const MIN_TESTED_MINOR_VERSION = 20;

/** Returns one sentence for each limitation that applies. */
export function describeClusterLimitations(discovery: DiscoveredCluster): readonly string[] {
  const { topology, kubernetes, surveys, vip } = discovery;
  const { protect: protectedHosts = [] } = topology;
  const withoutPower = joinHostNames(
    topology.hosts.filter(({ name, power }) => !power && !protectedHosts.includes(name)),
  );
  const others = joinHostNames(
    kubernetes.nodes.filter(({ name }) => !topology.hosts.some((host) => host.name === name)),
  );
  const withoutLease = kubernetes.electionsWithoutLease.join(', ');
  const onHosts = findHostLimitations(surveys);
  // The limitations that rule out the most scenarios come first, because the terminal shows only a few.
  const limits: readonly ClusterLimitation[] = [
    onHosts.access,
    onHosts.timers,
    [
      hostsWithRole(topology, 'etcd').length === 0,
      'No host in the inventory runs etcd: etcd faults are unavailable, and quorum cannot be checked.',
    ],
    [
      withoutPower,
      `No power commands configured for ${withoutPower} (power: in the inventory): power-off, reboot and scenarios that use them are unavailable there.`,
    ],
    endpointLimitation(vip),
    [
      !kubernetes.hasWorkload,
      'No deployment logapi in namespace default: workload scenarios and series are unavailable.',
    ],
    [withoutLease, `No lease found for ${withoutLease}: scenarios that target its leader are unavailable.`],
    ...onHosts.programs,
    ...topology.cluster.unknown.map((one) => [true, `Unknown, so nothing is judged by it: ${one}.`] as const),
    [others, `Nodes that are not in the inventory are left alone: ${others}.`],
    [kubernetes.hasWorkload, 'Services and DNS are not measured from inside pods.'],
    [
      !discovery.isHealthPublic,
      'The API’s health endpoints require authentication: the probes use the administrator’s certificate.',
    ],
    onHosts.containers,
    [
      minorVersionOf(kubernetes.version) < MIN_TESTED_MINOR_VERSION,
      `Kubernetes ${kubernetes.version} is older than v1.${MIN_TESTED_MINOR_VERSION}: holdfast is not tested with it.`,
    ],
  ];
  return limits.filter(([applies]) => applies).map(([, sentence]) => sentence);
}

type ClusterLimitation = readonly [applies: string | boolean, sentence: string];

interface HostLimitations {
  readonly access: ClusterLimitation;
  readonly timers: ClusterLimitation;
  readonly containers: ClusterLimitation;
  readonly programs: readonly ClusterLimitation[];
}

function findHostLimitations(surveys: readonly HostSurvey[]): HostLimitations {
  const without = (fact: 'isRoot' | 'hasTimers'): string =>
    joinHostNames(surveys.filter((survey) => !survey[fact]));
  const containers = joinHostNames(surveys.filter(({ isContainer }) => isContainer));
  const lacking = [...new Set(surveys.map(({ missing }) => missing.join(', ')))].filter(Boolean);
  return {
    access: [
      without('isRoot'),
      `No root access on ${without('isRoot')} (set ssh: { sudo: true } in the inventory): faults are unavailable there.`,
    ],
    timers: [
      without('hasTimers'),
      `No timers of systemd ${MIN_SYSTEMD_VERSION} or newer on ${without('hasTimers')}, which heal faults when holdfast cannot: faults are unavailable there.`,
    ],
    containers: [
      containers,
      `Containers, which share their machine’s clock and cannot be frozen: ${containers}.`,
    ],
    // Hosts that lack the same programs share one sentence, because hosts are often installed identically.
    programs: lacking.map((programs) => {
      const hosts = joinHostNames(surveys.filter(({ missing }) => missing.join(', ') === programs));
      return [
        true,
        `Missing programs on ${hosts}: ${programs}. Faults and checks that need them are unavailable there.`,
      ];
    }),
  };
}

function endpointLimitation({
  address,
  facts,
}: DiscoveredCluster['vip']): readonly [applies: boolean, sentence: string] {
  return address.includes(':')
    ? [
        true,
        `Clients use the IPv6 address ${address}: its holder is not watched, and faults that cut single links drop only IPv4 packets.`,
      ]
    : facts.bgp
      ? [
          true,
          `${facts.bgp === 'all' ? 'Every control-plane node announces' : 'One control-plane node at a time announces'} the API's address ${address} to routers (BGP), which decide where clients get: scenarios about its holder are unavailable${facts.bgp === 'all' ? '' : ', and no failover time is promised'}.`,
        ]
      : [
          facts.by === 'other',
          `No control-plane node holds the API's address ${address}: scenarios about its holder are unavailable, and no failover time is promised.`,
        ];
}

function joinHostNames(hosts: readonly { readonly name: string }[]): string {
  return hosts.map(({ name }) => name).join(', ');
}
