// Configures the pod network: the standard CNI plugins `bridge` and `host-local` on every host, and static routes to the pods of the other
// hosts. Because the routes are static, the network works again after a power cycle without any other component.
import ipaddr from 'ipaddr.js';
import type { HostPlan } from '../../domain/description.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';

export const POD_ROUTES_UNIT_NAME = 'holdfast-pod-routes.service';
const POD_SUBNET_PREFIX_LENGTH = 24;

/** Returns the host's pod subnet. The n-th host of the topology gets the n-th /24 of the pod network. */
export function podSubnet(topology: DescribedTopology, host: HostPlan): string {
  const index = topology.hosts.indexOf(host);
  if (index < 0) throw new Error(`${host.name} is not in topology ${topology.name}`);
  const [base] = ipaddr.IPv4.parseCIDR(topology.podNetwork);
  const octets = base.octets;
  const third = (octets[2] ?? 0) + index;
  if (third > 255) throw new Error(`pod network ${topology.podNetwork} has no room for ${host.name}`);
  return `${octets[0]}.${octets[1]}.${third}.0/${POD_SUBNET_PREFIX_LENGTH}`;
}

export function cniConfiguration(topology: DescribedTopology, host: HostPlan): string {
  const configuration = {
    cniVersion: '0.4.0',
    name: 'holdfast',
    plugins: [
      {
        type: 'bridge',
        bridge: 'cni0',
        isGateway: true,
        ipMasq: false,
        hairpinMode: true,
        ipam: {
          type: 'host-local',
          ranges: [[{ subnet: podSubnet(topology, host) }]],
          routes: [{ dst: '0.0.0.0/0' }],
          // /run is empty after a reboot, which frees the addresses of the pods that ran before.
          dataDir: '/run/cni-addresses',
        },
      },
      { type: 'portmap', capabilities: { portMappings: true } },
    ],
  };
  return `${JSON.stringify(configuration, undefined, 2)}\n`;
}

/**
 * Returns a oneshot systemd unit that adds the routes to the other hosts' pods at every boot. The unit waits for the host's address,
 * because NetworkManager sets it after network.target.
 */
export function podRoutesUnit(topology: DescribedTopology, host: HostPlan): string {
  const routes = topology.hosts
    .filter((other) => other !== host)
    .map((other) => `ExecStart=/sbin/ip route replace ${podSubnet(topology, other)} via ${other.address}`);
  // Like Flannel, the pod network opens its own way through a firewall that the user's commands set up, such as ufw.
  const rules = ['-s', '-d'].map(
    (side) => `ExecStart=/usr/sbin/iptables -w -A FORWARD ${side} ${topology.podNetwork} -j ACCEPT`,
  );
  return `[Unit]
Description=Routes to the pods of the other hosts
After=network.target
Before=kubelet.service etcd.service keepalived.service

[Service]
Type=oneshot
RemainAfterExit=yes
TimeoutStartSec=300
ExecStart=/bin/sh -c 'until /sbin/ip -4 address show to ${host.address}/32 | grep -q inet; do sleep 0.2; done'
${[...routes, ...(topology.provision ? rules : [])].join('\n')}

[Install]
WantedBy=multi-user.target
`;
}
