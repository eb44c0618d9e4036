// Lists the features of holdfast that are unavailable on an attached cluster, and why.
import { hostsWithRole } from '../../domain/description.ts';
import { minorOf } from '../../domain/versions.ts';
import type { Discovery } from './discover.ts';
import { type HostSurvey, SYSTEMD_MIN } from './host-survey.ts';

/** Older Kubernetes versions use different leader-election locks and node heartbeats. */
const MINOR_MIN = 20;

/** Returns one sentence for each limitation that applies. */
export function limitsOf(discovery: Discovery): readonly string[] {
  const { topology, kubernetes, surveys, vip } = discovery;
  const { protect: protectedHosts = [] } = topology;
  const withoutPower = namesOf(
    topology.hosts.filter(({ name, power }) => !power && !protectedHosts.includes(name)),
  );
  const others = namesOf(
    kubernetes.nodes.filter(({ name }) => !topology.hosts.some((host) => host.name === name)),
  );
  const withoutLease = kubernetes.electionsWithoutLease.join(', ');
  const ofHosts = hostLimits(surveys);
  // The limitations that rule out the most scenarios come first, because the terminal shows only a few.
  const limits: readonly Limit[] = [
    ofHosts.access,
    ofHosts.timers,
    [
      hostsWithRole(topology, 'etcd').length === 0,
      'No host in the inventory runs etcd: etcd faults are unavailable, and quorum cannot be checked.',
    ],
    [
      withoutPower,
      `No power commands configured for ${withoutPower} (power: in the inventory): power-off, reboot and scenarios that use them are unavailable there.`,
    ],
    endpointLimit(vip),
    [
      !kubernetes.hasWorkload,
      'No deployment logapi in namespace default: workload scenarios and series are unavailable.',
    ],
    [withoutLease, `No lease found for ${withoutLease}: scenarios that target its leader are unavailable.`],
    ...ofHosts.programs,
    ...topology.cluster.unknown.map((one) => [true, `Unknown, so nothing is judged by it: ${one}.`] as const),
    [others, `Nodes that are not in the inventory are left alone: ${others}.`],
    [kubernetes.hasWorkload, 'Services and DNS are not measured from inside pods.'],
    [
      !discovery.isHealthPublic,
      'The API’s health endpoints require authentication: the probes use the administrator’s certificate.',
    ],
    ofHosts.containers,
    [
      minorOf(kubernetes.version) < MINOR_MIN,
      `Kubernetes ${kubernetes.version} is older than v1.${MINOR_MIN}: holdfast is not tested with it.`,
    ],
  ];
  return limits.filter(([applies]) => applies).map(([, sentence]) => sentence);
}

type Limit = readonly [applies: string | boolean, sentence: string];

interface HostLimits {
  readonly access: Limit;
  readonly timers: Limit;
  readonly containers: Limit;
  readonly programs: readonly Limit[];
}

function hostLimits(surveys: readonly HostSurvey[]): HostLimits {
  const without = (fact: 'isRoot' | 'hasTimers'): string =>
    namesOf(surveys.filter((survey) => !survey[fact]));
  const containers = namesOf(surveys.filter(({ isContainer }) => isContainer));
  const lacking = [...new Set(surveys.map(({ missing }) => missing.join(', ')))].filter(Boolean);
  return {
    access: [
      without('isRoot'),
      `No root access on ${without('isRoot')} (set ssh: { sudo: true } in the inventory): faults are unavailable there.`,
    ],
    timers: [
      without('hasTimers'),
      `No timers of systemd ${SYSTEMD_MIN} or newer on ${without('hasTimers')}, which heal faults when holdfast cannot: faults are unavailable there.`,
    ],
    containers: [
      containers,
      `Containers, which share their machine’s clock and cannot be frozen: ${containers}.`,
    ],
    // Hosts that lack the same programs share one sentence, because hosts are often installed identically.
    programs: lacking.map((programs) => {
      const hosts = namesOf(surveys.filter(({ missing }) => missing.join(', ') === programs));
      return [
        true,
        `Missing programs on ${hosts}: ${programs}. Faults and checks that need them are unavailable there.`,
      ];
    }),
  };
}

function endpointLimit({ address, facts }: Discovery['vip']): readonly [applies: boolean, sentence: string] {
  return address.includes(':')
    ? [
        true,
        `Clients use the IPv6 address ${address}: its holder is not watched, and faults that cut single links drop only IPv4 packets.`,
      ]
    : facts.bgp
      ? [
          true,
          `${facts.bgp === 'all' ? 'Every control-plane node announces' : 'One control-plane node at a time announces'} the API's address ${address} to routers (BGP), which decide where clients get: scenarios about its holder are unavailable${facts.bgp === 'all' ? '' : ', and no failover limit is computed'}.`,
        ]
      : [
          facts.by === 'other',
          `No control-plane node holds the API's address ${address}: scenarios about its holder are unavailable, and no failover limit is computed.`,
        ];
}

function namesOf(hosts: readonly { readonly name: string }[]): string {
  return hosts.map(({ name }) => name).join(', ');
}
