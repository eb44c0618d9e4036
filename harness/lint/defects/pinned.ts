// Finds clients that depend on a single host to reach the API, etcd or other networks.
import type { Defect } from '../../domain/finding.ts';
import type { ApiUser } from '../../domain/inspection.ts';
import { inUrl } from '../../domain/facts.ts';
import { ETCD_PORT } from '../../domain/ports.ts';
import { hostOf } from '../../util/host-of-url.ts';
import { note, ruleSet, weakness } from '../rule.ts';
import { factsOf, type Inspected, inspectedIn } from './inspected.ts';

export const PINNED_RULES = ruleSet({
  subject: 'Dependencies on one host',
  needs: [],
  uses: ['clients', 'programs', 'hosts'],
  rules: {
    'pinned-to-one-apiserver': weakness(
      'A kubelet, add-on, proxy, route or setting leads to one control-plane node only.',
      'Let it use the address that leads to all apiservers.',
    ),
    'pinned-kubeconfig': note(
      'Your kubeconfig names one control-plane node.',
      'Use the address that leads to all apiservers.',
    ),
    'pinned-to-one-member': weakness(
      'An apiserver uses only the etcd member on another host.',
      'List all members in --etcd-servers.',
    ),
    'pinned-to-one-gateway': weakness(
      'A host reaches pods, DNS or other networks only through another host of the cluster.',
      'Give it a route that does not need that host.',
    ),
  },
  check: (snapshot) => pinnedDefects(inspectedIn(snapshot)),
});

/** What happens when a client loses the API, by the first word of the client's name. */
const CONSEQUENCES: Readonly<Record<string, string>> = {
  kubelet: 'other nodes become NotReady',
  'kube-proxy': 'Services are no longer updated',
  'cluster-info': 'no node can join',
  'kubeadm-config': 'kubeadm can neither join nor upgrade nodes',
  keepalived: 'the check of a healthy standby fails',
};
const LIST_ALL = 'list all apiservers there, and reload it';
/** The remedies for clients that must not use the VIP. All other clients are advised to use the cluster's endpoint. */
const REMEDIES: Readonly<Record<string, string>> = {
  haproxy: LIST_ALL,
  nginx: LIST_ALL,
  keepalived: 'let the check ask the apiserver of its own host',
};

function pinnedDefects(inspected: Inspected): readonly Defect[] {
  const clients = inspected.apiservers.length > 1 ? [...inspected.users, ...usersOnHosts(inspected)] : [];
  return [
    ...clients.flatMap((user) => pinnedClient(inspected, user)),
    ...pinnedWays(inspected),
    ...pinnedGateways(inspected),
    ...ownKubeconfig(inspected),
    ...pinnedToMember(inspected),
  ];
}

function usersOnHosts(inspected: Inspected): readonly ApiUser[] {
  const userOf = (host: string, program: string, path: string, servers: string): ApiUser => ({
    ...{ who: `${program} on ${host}`, where: `${host}:${path}`, host },
    servers: servers.split(' '),
  });
  return [
    // A server's name is replaced by the addresses that it resolves to on that host.
    ...factsOf(inspected, 'server').map(([host, program = '', path = '', url = '', addresses]) =>
      userOf(host, program, path, addresses || url.replace(/^.*\/\//, '')),
    ),
    ...factsOf(inspected, 'proxy').map(([host, program = '', path = '', servers = '']) =>
      userOf(host, program, path, servers),
    ),
  ];
}

/** Returns a host's name and its own addresses. The VIP is left out, although the kubelet may report it as an address of its node. */
function namesOf({ nodes, apiservers, topology, endpoint }: Inspected, host: string): readonly string[] {
  const shared = [topology?.vip.address, new URL(endpoint).hostname];
  return [
    host,
    ...apiservers.filter((one) => one.host === host).map(({ address }) => address),
    ...(topology?.hosts ?? []).filter(({ name }) => name === host).map(({ address }) => address),
    ...(nodes.find(({ name }) => name === host)?.addresses ?? []).filter(
      (address) => !shared.includes(address),
    ),
  ];
}

/** If the servers lead to exactly one control-plane node, returns that node and the server entry that names it. */
function onlyHostIn(
  inspected: Inspected,
  servers: readonly string[],
): { readonly host: string; readonly server: string } | undefined {
  const { port: shared } = new URL(inspected.endpoint);
  const [only, ...others] = inspected.apiservers.flatMap(({ host, port }) => {
    const forms = namesOf(inspected, host).flatMap((name) => [
      name,
      `${inUrl(name)}:${port}`,
      `${inUrl(name)}:${shared}`,
    ]);
    const server = servers.find((one) => forms.includes(one));
    return server === undefined ? [] : { host, server };
  });
  return others.length === 0 ? only : undefined;
}

function pinnedClient(inspected: Inspected, { who, where, host, servers }: ApiUser): Defect[] {
  const only = onlyHostIn(inspected, servers);
  if (!only || only.host === host) return [];
  const [program = ''] = who.split(' ');
  const address =
    ownKubeconfig(inspected).length > 0
      ? 'an address that leads to all apiservers, and is in their certificates'
      : inspected.endpoint;
  const restart = ['cluster-info', 'kubeadm-config', 'kubectl'].includes(program)
    ? ''
    : ', then restart what reads it';
  return [
    {
      ...{ id: 'pinned-to-one-apiserver', severity: 'weakness', where },
      what: `${who} depends on ${only.host} alone`,
      consequence: CONSEQUENCES[program] ?? `${who} loses the API`,
      proof: `${where} leads to ${only.server}`,
      remedy: REMEDIES[program] ?? `let it use ${address}${restart}`,
      shows: { when: 'loss', hosts: [only.host], program: 'kube-apiserver' },
    },
  ];
}

function pinnedWays(inspected: Inspected): Defect[] {
  return factsOf(inspected, 'way').flatMap(([host, way = '', addresses = '']): Defect[] => {
    const only = inspected.apiservers.length > 1 && onlyHostIn(inspected, addresses.split(' '));
    if (!only || only.host === host) return [];
    return [
      {
        ...{ id: 'pinned-to-one-apiserver', severity: 'weakness', where: host },
        what: `a ${way} on ${host} ties the VIP to ${only.host}`,
        consequence: `${host} does not follow the VIP`,
        proof: `it leads to ${only.server}`,
        remedy: `if ${host} reaches the VIP without that ${way}, delete it`,
        shows: { when: 'loss', hosts: [only.host], program: 'kube-apiserver' },
      },
    ];
  });
}

/** Finds hosts that reach pods, DNS or other networks only through another host of the cluster. */
function pinnedGateways(inspected: Inspected): Defect[] {
  const ownerOf = (address: string): string | undefined =>
    inspected.topology?.hosts.find((one) => one.address === address)?.name;
  return factsOf(inspected, 'gateway').flatMap(([host, target = '', addresses = '']): Defect[] => {
    const through = ownerOf(addresses);
    const node = inspected.nodes.find(({ podNetwork }) => podNetwork === target)?.name;
    const other = node ?? ownerOf(target);
    const goal =
      other === undefined
        ? { default: 'other networks', DNS: 'DNS' }[target]
        : `${node ? 'the pods of ' : ''}${other}`;
    if (!through || !goal || through === host || (other && namesOf(inspected, other).includes(addresses)))
      return [];
    return [
      {
        ...{ id: 'pinned-to-one-gateway', severity: 'weakness', where: host },
        what: `${host} reaches ${goal} only through ${through}`,
        consequence: `${host} loses ${goal}`,
        proof:
          target === 'DNS'
            ? `/etc/resolv.conf has only ${addresses}`
            : `ip route: ${target} via ${addresses}`,
        remedy: `give ${host} a way to ${goal} that does not need ${through}`,
        shows: { when: 'loss', hosts: [through] },
      },
    ];
  });
}

function ownKubeconfig(inspected: Inspected): Defect[] {
  const { endpoint, apiservers } = inspected;
  const only = apiservers.length > 1 && onlyHostIn(inspected, [new URL(endpoint).hostname]);
  if (!only) return [];
  return [
    {
      ...{
        id: 'pinned-kubeconfig',
        severity: 'note',
        where: 'kubeconfig',
        proof: `its server is ${endpoint}`,
      },
      what: `your kubeconfig depends on ${only.host} alone`,
      consequence: 'you lose the API with that host',
      remedy: 'use an address that leads to all apiservers, if the cluster has one',
    },
  ];
}

function pinnedToMember(inspected: Inspected): Defect[] {
  const { programs, etcdHosts } = inspected;
  return programs.flatMap(({ name, host, flags: { 'etcd-servers': url = '' } }) => {
    if (name !== 'kube-apiserver' || etcdHosts.length < 2 || url.includes(',') || !URL.canParse(url))
      return [];
    const behind = behindOwnProxy(inspected, host, new URL(url));
    const [target = hostOf(new URL(url)), ...others] = behind;
    const member = etcdHosts.find((one) => namesOf(inspected, one).includes(target));
    if (member === undefined || others.length > 0 || member === host) return [];
    return {
      ...({
        id: 'pinned-to-one-member',
        severity: 'weakness',
        where: host,
        proof: `--etcd-servers=${url}${behind.size > 0 ? `, and a proxy there knows only ${target}` : ''}`,
      } as const),
      what: `the apiserver on ${host} depends on the etcd member on ${member} alone`,
      consequence: `the apiserver on ${host} fails too`,
      remedy: `list all members in --etcd-servers${etcdHosts.includes(host) ? ', or only its own' : ''}`,
      shows: { when: 'loss', hosts: [member], program: 'etcd' },
    };
  });
}

/** If the URL points to a proxy on this host rather than to a local etcd member, returns the etcd hosts that the proxy forwards to. */
function behindOwnProxy(inspected: Inspected, host: string, url: URL): ReadonlySet<string> {
  const isLocal = ['127.0.0.1', 'localhost', ...namesOf(inspected, host)].includes(url.hostname);
  const isMember = inspected.etcdHosts.includes(host) && Number(url.port) === ETCD_PORT;
  const servers = factsOf(inspected, 'proxy')
    .filter(([on]) => on === host && isLocal && !isMember)
    .flatMap(([, , , listed = '']) => listed.split(' ').map((server) => server.split(':')));
  return new Set(servers.flatMap(([name = '', port]) => (Number(port) === ETCD_PORT ? name : [])));
}
