// Finds programs on standby hosts that could not take over.
import { CONTROL_PLANE_PROGRAMS } from '../../domain/control-plane-pods.ts';
import { BALANCER_PROGRAMS, vipCandidateHosts } from '../../domain/description.ts';
import { balancerProgramOf, hasVrrp } from '../../domain/facts.ts';
import type { Defect } from '../../domain/finding.ts';
import type { ProgramFacts } from '../../domain/inspection.ts';
import { formatNameList } from '../../util/text.ts';
import { mistakeRule, defineRuleSet, weaknessRule } from '../rule.ts';
import { hostFactsOfKind, type InspectedCluster, inspectedClusterOf } from './inspected.ts';

export const STANDBY_RULES = defineRuleSet({
  subject: 'Standbys',
  needs: [],
  uses: ['programs', 'hosts'],
  rules: {
    'standby-unfit': weaknessRule(
      'A program on a standby does not run, cannot log in, or fails its check.',
      'Configure and start it as on the other hosts.',
      { followsFrom: ['apiserver-not-ready'] },
    ),
    'no-leader-election': mistakeRule(
      'Several schedulers or controller-managers act without an election.',
      'Set --leader-elect=true on all of them.',
    ),
    'apiserver-address': mistakeRule(
      'An apiserver advertises an address that is not its own, or does not listen on the VIP.',
      'Advertise the address of its host, and listen on all addresses.',
    ),
    'vip-on-other-interface': weaknessRule(
      'A standby would put the VIP on an interface that clients do not reach.',
      'Name the right interface in keepalived.conf.',
    ),
    'vip-blocked': weaknessRule(
      'The firewall of a standby rejects clients of the VIP.',
      'Allow the port of the API for the VIP.',
    ),
  },
  check: (snapshot) => standbyDefects(inspectedClusterOf(snapshot)),
});

function standbyDefects(inspected: InspectedCluster): readonly Defect[] {
  return [
    ...[...CONTROL_PLANE_PROGRAMS, 'kube-vip', 'keepalived', ...BALANCER_PROGRAMS].flatMap((program) =>
      unfitStandbyDefects(inspected, program),
    ),
    ...noLeaderElectionDefects(inspected),
    ...apiserverAddressDefects(inspected),
    ...hostFactsOfKind(inspected, 'vip-device').map(([host, device = '', used = '']): Defect => ({
      ...{ id: 'vip-on-other-interface', severity: 'weakness', where: host },
      what: `keepalived on ${host} would put the VIP on ${device}`,
      consequence: 'clients do not learn where the VIP is',
      proof: `the network of the VIP is on ${used}`,
      remedy: `name ${used} for the VIP in keepalived.conf, and reload it`,
      shows: { when: 'takeover', hosts: [host] },
    })),
    ...hostFactsOfKind(inspected, 'vip-rule').map(([host, rule = '']): Defect => ({
      ...{ id: 'vip-blocked', severity: 'weakness', where: host, proof: `iptables ${rule}` },
      what: `the firewall of ${host} rejects clients of the VIP`,
      consequence: 'clients cannot connect',
      remedy: `allow the port of the API for the VIP on ${host}`,
      shows: { when: 'takeover', hosts: [host] },
    })),
  ];
}

/** Maps each host that should run the program to the reason why it could not take over there, or to undefined if it could. */
function takeoverProblemsByHost(
  inspected: InspectedCluster,
  program: string,
): ReadonlyMap<string, string | undefined> {
  const { topology, hosts, programs, apiservers, instances } = inspected;
  const own = programs.filter(({ name }) => name === program);
  const running = topology
    ? hostFactsOfKind(inspected, 'runs')
        .filter(([, name]) => name === program)
        .map(([host]) => host)
    : own.filter(({ isRunning }) => isRunning).map(({ host }) => host);
  const isUsed = {
    keepalived: topology && hasVrrp(topology),
    haproxy: topology && balancerProgramOf(topology) === 'haproxy',
    nginx: topology && balancerProgramOf(topology) === 'nginx',
    'kube-vip': topology?.cluster.vip.by === 'kube-vip',
  };
  const isForVip = program in isUsed;
  if (isForVip && !Reflect.get(isUsed, program)) return new Map();
  const expected =
    topology && isForVip
      ? vipCandidateHosts(topology).map(({ name }) => name)
      : [...apiservers, ...own].map(({ host }) => host);
  const inspectedHosts = expected.filter((host) =>
    (topology ? hosts : programs).some((one) => one.host === host),
  );
  // If the program runs on no host, it is probably built into another process.
  if (!inspectedHosts.some((host) => running.includes(host))) return new Map();
  const problemOn = (host: string): string | undefined => {
    if (!running.includes(host)) return topology ? 'it does not run' : 'it has no pod that is ready';
    const [, , path, reason] =
      hostFactsOfKind(inspected, 'login').find(([on, name]) => on === host && name === program) ?? [];
    if (reason !== undefined) return `it cannot log in with ${path ?? ''}, because ${reason}`;
    // If the program lacks its rights on every host, the cluster just uses other RBAC roles, so that is not reported.
    const forbidden = hostFactsOfKind(inspected, 'forbidden').filter(([, name]) => name === program);
    const [, , conf] = forbidden.find(([on]) => on === host) ?? [];
    if (conf !== undefined && forbidden.length < running.length)
      return `the user in ${conf} lacks the rights of this program`;
    if (program !== 'keepalived') return undefined;
    if (instances?.every((one) => one.host !== host)) return 'its configuration does not have the VIP';
    return hostFactsOfKind(inspected, 'vrrp').find(([on]) => on === host)?.[1];
  };
  return new Map(inspectedHosts.map((host) => [host, problemOn(host)]));
}

function unfitStandbyDefects(inspected: InspectedCluster, program: string): Defect[] {
  // With access to the hosts, every apiserver has been tested directly, and other rules report the results.
  if (program === 'kube-apiserver' && inspected.topology) return [];
  const problems = [...takeoverProblemsByHost(inspected, program)];
  const fit = problems.filter(([, problem]) => problem === undefined).map(([host]) => host);
  const isLast = fit.length === 1;
  return problems.flatMap(([host, problem]) =>
    problem === undefined
      ? []
      : {
          ...({ id: 'standby-unfit', severity: 'weakness', where: host } as const),
          about: { programs: [program] },
          what: `${program} on ${host} could not take over: ${problem}`,
          consequence: isLast ? `no ${program} is left` : `one ${program} fewer can take over`,
          proof: `${program} works on ${formatNameList(fit) || 'no host'}`,
          remedy: `configure and start ${program} on ${host} as on the other hosts`,
          shows: isLast ? { when: 'loss', hosts: fit, program } : undefined,
        },
  );
}

/** Reports only a program whose leader election is off on all hosts. If it is off on some hosts, the rule settings-differ reports that. */
function noLeaderElectionDefects({ programs }: InspectedCluster): Defect[] {
  return CONTROL_PLANE_PROGRAMS.flatMap((program) => {
    const own = programs.filter(({ name }) => name === program);
    if (own.length < 2 || own.some(({ flags }) => flags['leader-elect'] !== 'false')) return [];
    return {
      ...({ id: 'no-leader-election', severity: 'mistake', where: program } as const),
      about: { programs: [program], text: 'leader-elect' },
      what: `${program} runs on ${own.length} hosts without leader election`,
      consequence: 'all of them act at the same time',
      proof: `--leader-elect=false on ${formatNameList(own.map(({ host }) => host))}`,
      remedy: 'set --leader-elect=true on all of them',
    };
  });
}

/**
 * Checks each apiserver's addresses by themselves: they must differ between hosts, so comparing the hosts cannot reveal a wrong address.
 */
function apiserverAddressDefects({
  programs,
  apiservers,
  topology,
  holder,
  nodes,
}: InspectedCluster): Defect[] {
  const all = programs.filter(({ name }) => name === 'kube-apiserver');
  const isOwn = (host: string, address = ''): boolean =>
    address !== topology?.vip.address &&
    (nodes.some(({ name, addresses }) => name === host && addresses.includes(address)) ||
      apiservers.some((one) => one.host === host && one.address === address));
  const listensEverywhere = ({ flags }: ProgramFacts): boolean =>
    ['0.0.0.0', '::', undefined].includes(flags['bind-address']);
  const advertisesItself = ({ host, flags }: ProgramFacts): boolean =>
    isOwn(host, flags['advertise-address']);
  const isDirect =
    !topology?.cluster.balancer && all.some((one) => one.host === holder && listensEverywhere(one));
  return all.flatMap((one): Defect[] => {
    const {
      host,
      flags: { 'bind-address': bound = '', 'advertise-address': advertised },
    } = one;
    const about = { id: 'apiserver-address', severity: 'weakness', where: host } as const;
    if (isDirect && !listensEverywhere(one))
      return [
        {
          ...about,
          what: `the apiserver on ${host} does not listen on the VIP`,
          consequence: 'clients cannot connect',
          proof: `--bind-address=${bound}`,
          remedy: 'remove that flag, as on the present holder',
          shows: { when: 'takeover', hosts: [host] },
        },
      ];
    if (advertised === undefined || advertisesItself(one) || !all.some(advertisesItself)) return [];
    return [
      {
        ...about,
        what: `the apiserver on ${host} advertises an address that is not its own`,
        consequence: 'the Service kubernetes does not lead pods to it',
        proof: `--advertise-address=${advertised}`,
        remedy: `set that flag to the address of ${host}`,
      },
    ];
  });
}
