// Finds contradictions between the keepalived instances of different hosts.
import ipaddr from 'ipaddr.js';
import { atLocations, type LintFinding } from '../../domain/finding.ts';
import { effectivePriority, isIpv6, type VrrpInstance } from '../../domain/vrrp.ts';
import { fatalRule, mistakeRule, noteRule, defineRuleSet } from '../rule.ts';
import { createVrrpLocator } from './places.ts';

export const VRRP_PEER_RULES = defineRuleSet({
  subject: 'keepalived on several hosts',
  needs: ['vrrp'],
  rules: {
    'router-ids-differ': fatalRule(
      'One VIP belongs to different virtual routers.',
      'Set the same virtual_router_id on every host.',
    ),
    'router-id-twice': fatalRule(
      'Two instances on one interface have the same virtual_router_id.',
      'Give each instance a different virtual_router_id.',
    ),
    'versions-differ': mistakeRule('The hosts use different versions of VRRP.', 'Set the same vrrp_version.'),
    'advert-intervals-differ': mistakeRule(
      'The hosts advertise at different intervals.',
      'Set the same advert_int.',
    ),
    'passwords-differ': fatalRule('The hosts have different passwords.', 'Set the same authentication.'),
    'addresses-differ': fatalRule('The hosts have different VIPs.', 'Set the same address on every host.'),
    'unicast-and-multicast': fatalRule(
      'Only some hosts send their adverts by unicast.',
      'List the other hosts in unicast_peer everywhere.',
    ),
    'unicast-peer-missing': fatalRule(
      'A host sends no adverts to another.',
      'List all other hosts in unicast_peer.',
    ),
    'prefixes-differ': noteRule(
      'The hosts have the VIP with different prefix lengths.',
      'Set the same virtual_ipaddress.',
    ),
    'equal-priorities': noteRule('Two hosts have the same priority.', 'Give each host a different priority.'),
    'several-masters': noteRule('Several hosts start with state MASTER.', 'Set state BACKUP on the others.'),
  },
  check: (snapshot) => lintVrrpPeers(snapshot.vrrp, createVrrpLocator(snapshot)),
});

type VrrpPeers = readonly VrrpInstance[];
type ReportPeerFinding = (peers: VrrpPeers, finding: Omit<LintFinding, 'where'>) => void;

const KEEPALIVED_SETTING_NAMES = {
  routerId: 'virtual_router_id',
  advertInterval: 'advert_int',
  password: 'authentication',
  addresses: 'virtual_ipaddress',
  unicastPeers: 'unicast_peer',
  unicastSource: 'unicast_src_ip',
};
/** The names that remedies use for VRRP settings, which depend on the file that the user has to edit. */
export type VrrpSettingNames = Readonly<typeof KEEPALIVED_SETTING_NAMES>;

const SEVERAL_HOLDERS_CONSEQUENCE = 'hosts ignore the adverts of the others, so several hold the VIP';
/** In this incident, a host whose adverts did not reach the other hosts claimed the VIP as well. */
const SPLIT_BRAIN_INCIDENT_URLS = ['https://github.com/openshift/machine-config-operator/pull/3342'];

/**
 * Groups the instances by virtual router. Router IDs are separate for IPv4 and IPv6, and for each interface. The same interface may have a
 * different name on each host, so interface names are compared only if a host uses the ID on several interfaces.
 */
export function groupByVirtualRouter(instances: VrrpPeers): readonly VrrpPeers[] {
  const routers = Map.groupBy(instances, (one) => `${isIpv6(one) ? 6 : 4} ${one.virtualRouterId}`);
  return [...routers.values()].flatMap((peers) => {
    const hosts = [...Map.groupBy(peers, ({ host }) => host).values()];
    const isSplit = hosts.some((own) => new Set(own.map((one) => one.interface)).size > 1);
    return isSplit ? [...Map.groupBy(peers, (one) => one.interface).values()] : [peers];
  });
}

export function lintVrrpPeers(
  all: VrrpPeers,
  placeOf: (instance: VrrpInstance) => string,
  names: VrrpSettingNames = KEEPALIVED_SETTING_NAMES,
): LintFinding[] {
  const instances = all.filter(({ incomplete = false, placeholders }) => !incomplete && !placeholders);
  const findings: LintFinding[] = [];
  const report: ReportPeerFinding = (peers, finding) => {
    findings.push({
      ...finding,
      ...atLocations(peers.map((peer) => placeOf(peer))),
      ...(finding.severity === 'mistake' && { seenIn: SPLIT_BRAIN_INCIDENT_URLS }),
    });
  };
  for (const peers of groupByVirtualRouter(instances)) {
    if (lintDuplicateRouterIds(peers, report, names)) continue;
    lintElectionTies(peers, report);
    lintAdvertCompatibility(peers, report, names);
    lintUnicast(peers, report, names);
  }
  for (const [addresses, peers] of Map.groupBy(instances, virtualAddressesText)) {
    const ids = [...new Set(peers.map(({ virtualRouterId }) => virtualRouterId))];
    if (ids.length < 2 || addresses === '') continue;
    report(peers, {
      id: 'router-ids-differ',
      severity: 'mistake',
      what: `${addresses} belongs to virtual routers ${ids.join(' and ')}`,
      consequence:
        'hosts of different virtual routers ignore each other, so each router elects its own holder of the VIP',
      remedy: `set the same ${names.routerId} on every host`,
    });
  }
  return findings;
}

/** @returns whether a host has several instances in the same virtual router */
function lintDuplicateRouterIds(
  peers: VrrpPeers,
  report: ReportPeerFinding,
  names: VrrpSettingNames,
): boolean {
  const hosts = [...Map.groupBy(peers, (peer) => peer.host)].filter(([, own]) => own.length > 1);
  for (const [host, own] of hosts) {
    report(own, {
      id: 'router-id-twice',
      severity: 'mistake',
      what: `${own.map(({ name }) => name).join(' and ')} of ${host} have the same virtual_router_id ${own[0]?.virtualRouterId ?? ''}`,
      consequence: 'keepalived does not start',
      remedy: `give each instance on an interface its own ${names.routerId}`,
    });
  }
  return hosts.length > 0;
}

/** Checks the settings that decide which host holds the VIP. Both findings are only notes, because the hosts agree after one advert. */
function lintElectionTies(peers: VrrpPeers, report: ReportPeerFinding): void {
  for (const [priority, equal] of Map.groupBy(peers, effectivePriority)) {
    if (distinctHostsOf(equal).length < 2) continue;
    report(equal, {
      id: 'equal-priorities',
      severity: 'note',
      what: `${distinctHostsOf(equal).join(' and ')} have the same priority ${priority}`,
      consequence:
        'both take over at the same moment until the one with the lower address steps down, and the holder depends on which host started first',
      remedy: 'give each host a different priority',
    });
  }
  const masters = peers.filter(({ state }) => state === 'MASTER');
  if (distinctHostsOf(masters).length > 1) {
    report(masters, {
      id: 'several-masters',
      severity: 'note',
      what: `${distinctHostsOf(masters).join(' and ')} have state MASTER`,
      consequence:
        'up to version 1.4, keepalived then takes the VIP when it starts, without checking whether another host holds it',
      remedy: 'set state MASTER only on the host with the highest priority, or set BACKUP on all hosts',
    });
  }
}

/** Finds settings that make a host discard another host's adverts (vrrp_check_packet in keepalived's vrrp.c; RFC 3768, section 7.1). */
function lintAdvertCompatibility(peers: VrrpPeers, report: ReportPeerFinding, names: VrrpSettingNames): void {
  const id = peers[0]?.virtualRouterId ?? 0;
  const differ = (findingId: string, values: readonly string[], what: string, setting: string): void => {
    if (new Set(values).size < 2) return;
    report(peers, {
      id: findingId,
      severity: 'mistake',
      what: `the hosts of virtual router ${id} ${what}`,
      consequence: SEVERAL_HOLDERS_CONSEQUENCE,
      remedy: `set the same ${setting} on every host`,
    });
  };
  const versions = peers.map(({ version = 2 }) => String(version));
  differ('versions-differ', versions, `use VRRP versions ${joinDistinctValues(versions)}`, 'vrrp_version');
  // Only version 2 is compared, because backups with version 3 adopt the master's interval.
  const ofVersion2 = peers.filter(({ version = 2 }) => version === 2);
  const intervals = ofVersion2.map(({ advertIntervalS }) => `${advertIntervalS} s`);
  differ(
    'advert-intervals-differ',
    intervals,
    `advertise every ${joinDistinctValues(intervals)}`,
    names.advertInterval,
  );
  const passwords = ofVersion2.map(({ authentication = '' }) => authentication);
  differ(
    'passwords-differ',
    passwords,
    'have different passwords or types of authentication',
    names.password,
  );
  const addresses = peers.map((peer) => virtualAddressesText(peer));
  differ(
    'addresses-differ',
    addresses,
    `have different addresses: ${joinDistinctValues(addresses)}`,
    names.addresses,
  );
  const masks = [
    ...new Set(peers.map(({ virtualAddresses }) => virtualAddresses.map(withPrefixLength).sort().join(', '))),
  ];
  if (new Set(addresses).size === 1 && masks.length > 1) {
    report(peers, {
      id: 'prefixes-differ',
      severity: 'note',
      what: `the hosts of virtual router ${id} have the VIP with different prefix lengths: ${masks.join(' and ')}`,
      consequence: 'the routes of the holder depend on which host it is',
      remedy: `set the same ${names.addresses} on every host`,
    });
  }
}

/** With unicast, adverts reach only the hosts in unicast_peer, so every host has to list all the others. */
function lintUnicast(peers: VrrpPeers, report: ReportPeerFinding, names: VrrpSettingNames): void {
  const unicast = peers.filter(({ unicastPeers }) => unicastPeers);
  if (unicast.length > 0 && unicast.length < peers.length) {
    report(peers, {
      id: 'unicast-and-multicast',
      severity: 'mistake',
      what: `${distinctHostsOf(unicast).join(' and ')} send adverts to unicast_peer only, the other hosts to all`,
      consequence: SEVERAL_HOLDERS_CONSEQUENCE,
      remedy: `list the other hosts in ${names.unicastPeers} on every host`,
    });
    return;
  }
  for (const sender of unicast) {
    const targets = (sender.unicastPeers ?? []).map(normalizeAddress);
    const missing = peers.filter(
      ({ host, sourceAddress }) =>
        host !== sender.host &&
        sourceAddress !== undefined &&
        !targets.includes(normalizeAddress(sourceAddress)),
    );
    if (missing.length === 0) continue;
    report([sender], {
      id: 'unicast-peer-missing',
      severity: 'mistake',
      what: `${sender.host} sends no adverts to ${missing.map(({ host, sourceAddress }) => `${host} (${sourceAddress ?? ''})`).join(' and ')}`,
      consequence: `that host takes the VIP while ${sender.host} holds it`,
      remedy: `list the ${names.unicastSource} of all other hosts in ${names.unicastPeers}`,
    });
  }
}

function virtualAddressesText({ virtualAddresses }: VrrpInstance): string {
  return virtualAddresses
    .map((address) => normalizeAddress(address.split('/')[0] ?? ''))
    .sort()
    .join(', ');
}

function withPrefixLength(address: string): string {
  return address.includes('/') ? address : `${address}/${address.includes(':') ? 128 : 32}`;
}

/** An IPv6 address can be written in several ways, so addresses are normalized before they are compared. */
function normalizeAddress(address: string): string {
  return ipaddr.isValid(address) ? ipaddr.parse(address).toString() : address;
}

function joinDistinctValues(values: readonly string[]): string {
  return [...new Set(values)].join(' and ');
}

function distinctHostsOf(peers: VrrpPeers): string[] {
  return [...new Set(peers.map(({ host }) => host))];
}
