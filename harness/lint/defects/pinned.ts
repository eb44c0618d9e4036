// Finds clients that depend on a single host to reach the API, etcd or other networks.
import { hasUserPodNetwork } from '../../domain/topology/user-files.ts';
import type { Defect } from '../../domain/finding.ts';
import type { ApiClientConfig } from '../../domain/inspection.ts';
import { bracketIfIpv6 } from '../../domain/facts.ts';
import { ETCD_PORT } from '../../domain/ports.ts';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { noteRule, defineRuleSet, weaknessRule } from '../rule.ts';
import { hostFactsOfKind, type InspectedCluster, inspectedClusterOf } from './inspected.ts';

export const SINGLE_HOST_DEPENDENCY_RULES = defineRuleSet({
  subject: 'Dependencies on one host',
  needs: [],
  uses: ['clients', 'programs', 'hosts'],
  rules: {
    'pinned-to-one-apiserver': weaknessRule(
      'A kubelet, add-on, proxy, route or setting leads to one control-plane node only.',
      'Let it use the address that leads to all apiservers.',
    ),
    'pinned-kubeconfig': noteRule(
      'Your kubeconfig names one control-plane node.',
      'Use the address that leads to all apiservers.',
    ),
    'pinned-to-one-member': weaknessRule(
      'An apiserver uses only the etcd member on another host.',
      'List all members in --etcd-servers.',
    ),
    'pinned-to-one-gateway': weaknessRule(
      'A host reaches pods, DNS or other networks only through another host of the cluster.',
      'Give it a route that does not need that host.',
    ),
  },
  check: (snapshot) => singleHostDependencyDefects(inspectedClusterOf(snapshot)),
});

/** What happens when a client loses the API. */
const API_LOSS_EFFECT_BY_CLIENT: ReadonlyMap<string, string> = new Map([
  ['kubelet', 'other nodes become NotReady'],
  ['kube-proxy', 'Services are no longer updated'],
  ['cluster-info', 'no node can join'],
  ['kubeadm-config', 'kubeadm can neither join nor upgrade nodes'],
  ['keepalived', 'the check of a healthy standby fails'],
]);
const LIST_ALL_APISERVERS_REMEDY = 'list all apiservers there, and reload it';
/** The remedies for clients that must not use the VIP. All other clients are advised to use the cluster's endpoint. */
const REMEDY_BY_CLIENT: ReadonlyMap<string, string> = new Map([
  ['haproxy', LIST_ALL_APISERVERS_REMEDY],
  ['nginx', LIST_ALL_APISERVERS_REMEDY],
  ['keepalived', 'let the check ask the apiserver of its own host'],
]);

function singleHostDependencyDefects(inspected: InspectedCluster): readonly Defect[] {
  const clients =
    inspected.apiservers.length > 1 ? [...inspected.users, ...apiClientsOnHosts(inspected)] : [];
  return [
    ...clients.flatMap((user) => pinnedClientDefects(inspected, user)),
    ...pinnedVipRouteDefects(inspected),
    ...singleGatewayDefects(inspected),
    ...pinnedKubeconfigDefects(inspected),
    ...pinnedEtcdMemberDefects(inspected),
  ];
}

function apiClientsOnHosts(inspected: InspectedCluster): readonly ApiClientConfig[] {
  const userOf = (host: string, program: string, path: string, servers: string): ApiClientConfig => ({
    who: program,
    where: `${host}:${path}`,
    host,
    servers: servers.split(' '),
  });
  return [
    // A server's name is replaced by the addresses that it resolves to on that host.
    ...hostFactsOfKind(inspected, 'server').map(([host, program = '', path = '', url = '', addresses]) =>
      userOf(host, program, path, addresses || url.replace(/^.*\/\//, '')),
    ),
    ...hostFactsOfKind(inspected, 'proxy').map(([host, program = '', path = '', servers = '']) =>
      userOf(host, program, path, servers),
    ),
  ];
}

/** Returns a host's name and its own addresses. The VIP is left out, although the kubelet may report it as an address of its node. */
function namesAndAddressesOf(
  { nodes, apiservers, topology, endpoint }: InspectedCluster,
  host: string,
): readonly string[] {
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
function soleApiserverAmong(
  inspected: InspectedCluster,
  servers: readonly string[],
): { readonly host: string; readonly server: string } | undefined {
  const { port: shared } = new URL(inspected.endpoint);
  const [only, ...others] = inspected.apiservers.flatMap(({ host, port }) => {
    const forms = namesAndAddressesOf(inspected, host).flatMap((name) => [
      name,
      `${bracketIfIpv6(name)}:${port}`,
      `${bracketIfIpv6(name)}:${shared}`,
    ]);
    const server = servers.find((one) => forms.includes(one));
    return server === undefined ? [] : { host, server };
  });
  return others.length === 0 ? only : undefined;
}

function pinnedClientDefects(
  inspected: InspectedCluster,
  { who, where, host, servers }: ApiClientConfig,
): Defect[] {
  const only = soleApiserverAmong(inspected, servers);
  if (!only || only.host === host) return [];
  const client = host === undefined ? who : `${who} on ${host}`;
  // A name that is meant for all apiservers may lead to one.
  const name = hostFactsOfKind(inspected, 'server')
    .filter(([on, , path]) => `${on}:${path}` === where)
    .map(([, , , url = '']) => url.replace(/^.*\/\/|[:/].*$/g, ''))
    .find((one) => /^[a-z]/i.test(one) && !namesAndAddressesOf(inspected, only.host).includes(one));
  const ofName = `let ${name} lead to this host or to a balancer in /etc/hosts, then restart ${who}; a pod must be created anew, because it keeps its copy of that file`;
  const address =
    pinnedKubeconfigDefects(inspected).length > 0
      ? 'an address that leads to all apiservers, and is in their certificates'
      : inspected.endpoint;
  const restart = ['cluster-info', 'kubeadm-config', 'kubectl'].includes(who)
    ? ''
    : ', then restart what reads it';
  return [
    {
      ...{ id: 'pinned-to-one-apiserver', severity: 'weakness', where },
      about: originOfPinnedServer(inspected, who, only.server),
      what: `${client} depends on ${only.host} alone`,
      consequence: API_LOSS_EFFECT_BY_CLIENT.get(who) ?? `${client} loses the API`,
      proof: `${where} leads to ${only.server}`,
      remedy: REMEDY_BY_CLIENT.get(who) ?? (name ? ofName : `let it use ${address}${restart}`),
      shows: { when: 'loss', hosts: [only.host], program: 'kube-apiserver' },
    },
  ];
}

/** kubeadm copies controlPlaneEndpoint into the cluster's kubeconfigs. Any other server comes from the client's files, or from /etc/hosts. */
function originOfPinnedServer(
  inspected: InspectedCluster,
  who: string,
  server: string,
): NonNullable<Defect['about']> {
  const isEndpoint = inspected.users.some(
    (user) => user.who === 'kubeadm-config' && soleApiserverAmong(inspected, user.servers),
  );
  return isEndpoint && !REMEDY_BY_CLIENT.has(who)
    ? { programs: ['kubeadm'], text: 'controlPlaneEndpoint' }
    : { programs: [who, '/etc/hosts'], text: server.replace(/:\d+$/, '') };
}

function pinnedVipRouteDefects(inspected: InspectedCluster): Defect[] {
  return hostFactsOfKind(inspected, 'way').flatMap(([host, way = '', addresses = '']): Defect[] => {
    const only = inspected.apiservers.length > 1 && soleApiserverAmong(inspected, addresses.split(' '));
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
function singleGatewayDefects(inspected: InspectedCluster): Defect[] {
  const { topology } = inspected;
  const ownerOf = (address: string): string | undefined =>
    topology?.hosts.find((one) => one.address === address)?.name;
  // holdfast's pod network ignores the subnets that Kubernetes assigns in the order of joining.
  const nodes = topology?.cluster.isLab && !hasUserPodNetwork(topology) ? [] : inspected.nodes;
  return hostFactsOfKind(inspected, 'gateway').flatMap(([host, target = '', addresses = '']): Defect[] => {
    const through = ownerOf(addresses);
    const node = nodes.find(({ podNetwork }) => podNetwork === target)?.name;
    const other = node ?? ownerOf(target);
    const goal =
      other === undefined
        ? { default: 'other networks', DNS: 'DNS' }[target]
        : `${node ? 'the pods of ' : ''}${other}`;
    if (
      !through ||
      !goal ||
      through === host ||
      (other && namesAndAddressesOf(inspected, other).includes(addresses))
    )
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

function pinnedKubeconfigDefects(inspected: InspectedCluster): Defect[] {
  const { endpoint, apiservers } = inspected;
  const only = apiservers.length > 1 && soleApiserverAmong(inspected, [new URL(endpoint).hostname]);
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

function pinnedEtcdMemberDefects(inspected: InspectedCluster): Defect[] {
  const { programs, etcdHosts } = inspected;
  return programs.flatMap(({ name, host, flags: { 'etcd-servers': servers = '' } }) => {
    const urls = servers.split(',');
    if (name !== 'kube-apiserver' || etcdHosts.length < 2 || !urls.every((url) => URL.canParse(url)))
      return [];
    const behind = urls.map((url) => [...etcdHostsBehindLocalProxy(inspected, host, new URL(url))]);
    const targets = urls.flatMap((url, at) =>
      behind[at]?.length ? behind[at] : hostnameOfUrl(new URL(url)),
    );
    const [member, ...others] = new Set(
      targets.map((target) => etcdHosts.find((one) => namesAndAddressesOf(inspected, one).includes(target))),
    );
    if (member === undefined || others.length > 0 || member === host) return [];
    return {
      ...({
        id: 'pinned-to-one-member',
        severity: 'weakness',
        where: host,
        proof: `--etcd-servers=${servers}${behind.flat().length > 0 ? `, and a proxy there knows only ${behind.flat().join(', ')}` : ''}`,
      } as const),
      what: `the apiserver on ${host} depends on the etcd member on ${member} alone`,
      consequence: `the apiserver on ${host} fails too`,
      remedy: `list all members in --etcd-servers${etcdHosts.includes(host) ? ', or only its own' : ''}`,
      shows: { when: 'loss', hosts: [member], program: 'etcd' },
    };
  });
}

/** If the URL points to a proxy on this host rather than to a local etcd member, returns the etcd hosts that the proxy forwards to. */
function etcdHostsBehindLocalProxy(inspected: InspectedCluster, host: string, url: URL): ReadonlySet<string> {
  const isLocal = ['127.0.0.1', 'localhost', ...namesAndAddressesOf(inspected, host)].includes(url.hostname);
  const isMember = inspected.etcdHosts.includes(host) && Number(url.port) === ETCD_PORT;
  const servers = hostFactsOfKind(inspected, 'proxy')
    .filter(([on]) => on === host && isLocal && !isMember)
    .flatMap(([, , , listed = '']) => listed.split(' ').map((server) => server.split(':')));
  return new Set(servers.flatMap(([name = '', port]) => (Number(port) === ETCD_PORT ? name : [])));
}
