// Checks the addresses in an installer's file: those of the node, of the API, and in its certificate.
import { bracketIfIpv6 } from '../../domain/facts.ts';
import type { LintFinding } from '../../domain/finding.ts';
import type { InstallerFile } from '../../domain/installer.ts';
import { API_PORT } from '../../domain/ports.ts';
import type { KnownClusterFacts } from '../../domain/snapshot.ts';

export type UnlocatedInstallerFinding = Omit<LintFinding, 'where'>;

export function lintAdvertisedAddress(
  installer: InstallerFile,
  vips: readonly string[],
): UnlocatedInstallerFinding[] {
  const { advertised, endpoint, joinAddress, ownAddresses } = installer;
  if (!advertised) return [];
  const { key, address, isForAll } = advertised;
  // The first node may use its own address as the endpoint. `lintControlPlaneEndpoint` reports that case.
  const isEndpoint =
    address === endpoint?.address && ownAddresses.length > 0 && !ownAddresses.includes(address);
  const isShared = vips.includes(address) || address === joinAddress || isEndpoint;
  if (!isForAll && !isShared) return [];
  return [
    {
      id: 'apiserver-address',
      severity: 'mistake',
      what: isForAll
        ? `${key} gives every control-plane node the address ${address}`
        : `${key} is ${address}, which is not the own address of this host`,
      consequence: 'the Service kubernetes and the agents of nodes find only one apiserver at a time',
      remedy: `remove ${key}, so that each apiserver advertises its own address`,
    },
  ];
}

export function lintControlPlaneEndpoint(
  { endpoint, advertised: ofFile }: InstallerFile,
  all: readonly InstallerFile[],
  vips: readonly string[],
  { balancerPort, apiserverAddresses = [] }: KnownClusterFacts,
): UnlocatedInstallerFinding[] {
  if (!endpoint) return [];
  const { key, address } = endpoint;
  const own = all.flatMap(({ ownAddresses, advertised }) => [
    ...ownAddresses,
    ...(advertised ? [advertised.address] : []),
  ]);
  if (address !== undefined && (![...own, ...apiserverAddresses].includes(address) || vips.includes(address)))
    return [];
  const [vip] = vips;
  const port = balancerPort ?? endpoint.port;
  const shared =
    vip === undefined ? 'a VIP or a load balancer' : port ? `${bracketIfIpv6(vip)}:${port}` : vip;
  // The file does not show which of two equal values is the wrong one.
  const otherReading =
    ofFile && ofFile.address === address
      ? `; if ${address} already is one, set ${ofFile.key} to the host's own address instead`
      : '';
  return [
    {
      id: 'pinned-to-one-apiserver',
      severity: 'weakness',
      about: { programs: ['kubeadm'], text: key },
      what:
        address === undefined
          ? `${key} is not set`
          : `${key} is ${address}, ${otherReading ? 'which one control-plane node also advertises as its own' : 'the address of one control-plane node'}`,
      consequence: 'nodes and clients lose the API with that host',
      remedy: `set ${key} to ${shared}${otherReading}`,
    },
  ];
}

/** Without a load balancer among the files, only Talos is checked, because its VIP always leads straight to the apiserver. */
export function lintEndpointPort(
  { endpoint, placeholders }: InstallerFile,
  all: readonly InstallerFile[],
  { vips = [], balancerPorts, apiPort = API_PORT }: KnownClusterFacts,
): UnlocatedInstallerFinding[] {
  const { key = '', address = '', port } = endpoint ?? {};
  const isDirect = all.some(({ vip }) => vip === address);
  const served = isDirect
    ? [apiPort]
    : vips.includes(address) && balancerPorts
      ? [...balancerPorts, apiPort]
      : [];
  const isPortOpen = placeholders.some((one) => /(bind|localAPIServer)Port$/.test(one));
  if (port === undefined || served.length === 0 || served.includes(port) || isPortOpen) return [];
  return [
    {
      id: 'endpoint-wrong-port',
      severity: 'mistake',
      what: `${key} leads to port ${port} of the VIP, but the apiservers listen on ${apiPort}${isDirect ? '' : ', and no load balancer listens on that port'}`,
      consequence: 'nodes and clients cannot connect to the API',
      remedy: isDirect
        ? `set ${key} to https://${bracketIfIpv6(address)}:${apiPort}`
        : `use the port of the load balancer in ${key}, or let the load balancer listen on port ${port}`,
    },
  ];
}

/** Without a port, the endpoint has that of the apiservers. */
export function lintEndpointPastBalancer(
  { endpoint }: InstallerFile,
  { vips = [], balancerPort, apiPort = API_PORT, isApiserverUnchecked }: KnownClusterFacts,
): UnlocatedInstallerFinding[] {
  const { key = '', address = '', port = apiPort } = endpoint ?? {};
  const isPast = vips.includes(address) && port === apiPort && (balancerPort ?? apiPort) !== apiPort;
  if (!isPast || !isApiserverUnchecked) return [];
  return [
    {
      id: 'endpoint-passes-balancer-by',
      severity: 'weakness',
      about: { programs: ['kubeadm'], text: key },
      what: `${key} leads to port ${port} of the VIP, past the load balancer on port ${balancerPort}, and keepalived does not check the apiserver on its own host`,
      consequence: "if the holder's apiserver fails, the VIP stays there, and nodes and clients lose the API",
      remedy: `set ${key} to ${bracketIfIpv6(address)}:${balancerPort}`,
    },
  ];
}

/** This is only a note, because a node that has joined learns the addresses of all servers. */
export function lintJoinAddress(
  { joinAddress, ownAddresses }: InstallerFile,
  all: readonly InstallerFile[],
  vips: readonly string[],
): UnlocatedInstallerFinding[] {
  if (joinAddress === undefined || vips.includes(joinAddress) || ownAddresses.includes(joinAddress))
    return [];
  const servers = all.filter(({ isControlPlane }) => isControlPlane);
  const isOfServer = servers.some((one) => one.ownAddresses.includes(joinAddress));
  // If the endpoint has that address too, `lintControlPlaneEndpoint` reports it.
  if (servers.length < 2 || !isOfServer || all.some(({ endpoint }) => endpoint?.address === joinAddress))
    return [];
  return [
    {
      id: 'pinned-to-one-apiserver',
      severity: 'note',
      what: `nodes join through ${joinAddress}, the address of one server`,
      consequence: 'no node can join while that server is down',
      remedy: `let nodes join through ${vips[0] ?? 'a VIP or a load balancer'}`,
    },
  ];
}

export function lintNodeSpecificArgs({ nodeSpecificArgs = [] }: InstallerFile): UnlocatedInstallerFinding[] {
  return nodeSpecificArgs.map(({ key, flag, value }) => ({
    id: 'node-setting-for-all',
    severity: 'mistake',
    about: { programs: ['kubeadm'], text: flag },
    what: `${flag} in ${key} gives every control-plane node ${value}`,
    consequence: 'that program works on one node only; the other nodes fail when they join or are upgraded',
    remedy: `remove ${flag} from ${key}, or set it for each node with a patch`,
    seenIn: ['https://github.com/kubernetes/kubeadm/issues/3186'],
  }));
}

export function lintCertificateNames(
  { certifiedNames, isControlPlane, ownAddresses }: InstallerFile,
  all: readonly InstallerFile[],
  vips: readonly string[],
): UnlocatedInstallerFinding[] {
  if (!isControlPlane || certifiedNames === undefined) return [];
  // Any DNS name in the list is accepted, because clients may reach the VIP by that name.
  const hasVip = certifiedNames.some((name) => vips.includes(name) || /[a-z]/i.test(name));
  const hasOnlyOwn = certifiedNames.every((name) => ownAddresses.includes(name));
  const missing = vips.length > 0 ? !hasVip && vips[0] : hasOnlyOwn && sharedJoinAddress(all);
  if (!missing) return [];
  return [
    {
      id: 'certificate-not-for-clients',
      severity: 'weakness',
      what: `tls-san lacks ${vips.length > 0 ? `the VIP ${missing}` : `${missing}, through which nodes join`}`,
      consequence: 'clients of that address may refuse the certificate of this server',
      remedy: `add ${missing} to tls-san`,
    },
  ];
}

/** An address through which nodes join stands for the whole cluster if a server has it in tls-san, and it is the address of no node. */
function sharedJoinAddress(all: readonly InstallerFile[]): string | undefined {
  return all
    .flatMap(({ joinAddress }) => joinAddress ?? [])
    .find(
      (address) =>
        all.some(({ certifiedNames }) => certifiedNames?.includes(address)) &&
        all.every(({ ownAddresses }) => !ownAddresses.includes(address)),
    );
}
