// Finds the VIP where it does not belong: on a second host, or in the place of a node's own address.
import { hasVipHolder, isVipRoutedByBgp } from '../../domain/facts.ts';
import { atLocations, type Defect } from '../../domain/finding.ts';
import type { PublishedAddress } from '../../domain/inspection.ts';
import { type Snapshot, valueIfRead } from '../../domain/snapshot.ts';
import { hostnameOfUrl } from '../../util/host-of-url.ts';
import { formatNameList } from '../../util/text.ts';
import { defineRuleSet, mistakeRule, weaknessRule } from '../rule.ts';
import { hostFactsOfKind, type InspectedCluster, inspectedClusterOf } from './inspected.ts';

export const VIP_ADDRESS_RULES = defineRuleSet({
  subject: 'Dependencies on one host',
  needs: [],
  uses: ['nodes', 'hosts'],
  rules: {
    'pod-network-uses-vip': weaknessRule(
      'The kubelet or the network plugin publishes the VIP as the address of a node.',
      "Configure the node's own address instead of letting the program detect one.",
    ),
    'vip-on-several-hosts': mistakeRule(
      'Several hosts answer for the VIP, for example because a standby has it on its loopback.',
      'Remove the VIP from all hosts but its holder.',
    ),
  },
  check: (snapshot) => {
    const inspected = inspectedClusterOf(snapshot);
    return [...publishedVipDefects(inspected), ...severalHostsDefects(inspected, snapshot)];
  },
});

const PUBLISHER_TEXTS: Readonly<Record<PublishedAddress['by'], Pick<Defect, 'remedy' | 'seenIn'>>> = {
  flannel: {
    remedy:
      'annotate the node with flannel.alpha.coreos.com/public-ip-overwrite=<its own address>, and restart flannel there',
    seenIn: ['https://github.com/kube-vip/kube-vip/issues/1385'],
  },
  Calico: {
    remedy:
      'set IP_AUTODETECTION_METHOD of calico-node to kubernetes-internal-ip, and restart calico-node there',
    seenIn: ['https://github.com/projectcalico/calico/issues/5094'],
  },
  kubelet: { remedy: "set --node-ip of its kubelet to the host's own address, and restart the kubelet" },
};

/** These programs detect the address of their node on its interface, and may pick the VIP. */
function publishedVipDefects({ nodes, endpoint, topology, apiservers }: InspectedCluster): Defect[] {
  if (apiservers.length < 2) return [];
  const vip = topology?.vip.address ?? hostnameOfUrl(new URL(endpoint));
  if (apiservers.some(({ address }) => address === vip)) return [];
  return nodes.flatMap(({ name, addresses, published = [] }) => {
    // A kubeconfig does not show whether its server is a VIP, or the fixed address of a node that runs a load balancer.
    const mayBeOwn = !topology && addresses.includes(vip) && apiservers.every(({ host }) => host !== name);
    return published
      .filter(
        ({ by, address }) =>
          address === vip && !mayBeOwn && (by !== 'kubelet' || (topology && hasVipHolder(topology))),
      )
      .map(({ by, source }): Defect => ({
        id: 'pod-network-uses-vip',
        severity: 'weakness',
        where: name,
        what: `other nodes reach the ${by === 'kubelet' ? 'kubelet' : 'pods'} of ${name} through the VIP`,
        consequence: `${by === 'kubelet' ? 'logs and exec for its pods fail' : 'these pods are unreachable'} once the VIP has moved`,
        proof: `its ${source} is ${vip}`,
        ...PUBLISHER_TEXTS[by],
      }));
  });
}

/** k0s keeps the VIP on this interface of every controller. */
const K0S_VIP_DEVICE = 'dummyvip0';
const isPassiveDevice = (device: string): boolean => /^(lo$|dummy|tunl|kube-ipvs)/.test(device);

function severalHostsDefects(inspected: InspectedCluster, { holders }: Snapshot): Defect[] {
  const { topology } = inspected;
  if (!topology || isVipRoutedByBgp(topology)) return [];
  // The holders were read at another moment than the facts. A host counts only if both have the VIP on it, which rules out a failover.
  const hadNoVip = (valueIfRead(holders) ?? []).flatMap(({ host, holds }) => (holds ? [] : host));
  const answering = hostFactsOfKind(inspected, 'vip-present')
    .map(([host, device = '', arp]) => ({ host, device, arp }))
    .filter(
      ({ host, device, arp }) => arp === 'answers' && device !== K0S_VIP_DEVICE && !hadNoVip.includes(host),
    );
  const active = new Set(answering.filter(({ device }) => !isPassiveDevice(device)).map(({ host }) => host));
  const passive = answering.filter(({ host }) => !active.has(host));
  if (active.size === 0 || active.size + passive.length < 2) return [];
  const hosts = [...new Set(answering.map(({ host }) => host))];
  return [
    {
      id: 'vip-on-several-hosts',
      severity: 'mistake',
      ...atLocations(active.size > 1 ? hosts : passive.map(({ host }) => host)),
      what: `${formatNameList(hosts)} each answer for the VIP`,
      consequence: 'clients may reach a host that is not the holder, and stay with it after it has failed',
      proof: `${topology.vip.address} is on ${formatNameList(answering.map(({ host, device }) => `${device} of ${host}`))}`,
      remedy:
        active.size > 1
          ? `delete the address where it was added by hand; otherwise find out why ${topology.cluster.vip.by} has elected several holders`
          : `delete the address from ${formatNameList(passive.map(({ host, device }) => `${device} of ${host}`))}; if direct routing needs it, set net.ipv4.conf.all.arp_ignore=1 there`,
    },
  ];
}
