// Generates the design document's configuration files with the topology's names and addresses. For the topology `seed`, the files are
// identical to those in the document.
import { type HostPlan, hostsWithRole } from '../../../domain/description.ts';
import { preferredVipHolder } from '../../../domain/facts.ts';
import type { DescribedTopology } from '../../../domain/topology/topology.ts';
import type { GeneratedFileName } from './row.ts';

/** The name of the hosts' network interface in the design document. */
export const DEFAULT_INTERFACE = 'eth0';

/** holdfast's own manifests, converted to the API groups of Kubernetes v1.4. */
export type V14Manifests = Readonly<Record<'logapi.yaml' | 'probe-pods.yaml', string>>;

export interface ConfigFileContext {
  readonly topology: DescribedTopology;
  readonly host: HostPlan;
  readonly manifests: V14Manifests;
  /** The name of the host's network interface, such as "eth0". */
  readonly device: string;
}

export function generateConfigFile(name: GeneratedFileName, context: ConfigFileContext): string {
  switch (name) {
    case 'etcd.conf':
      return etcdConf(context);
    case 'keepalived.conf':
      return keepalivedConf(context);
    case 'keepalived-syslog.conf':
      return '# keepalived -S 0\nlocal0.* /var/log/keepalived.log\n';
    case 'logapi.yaml':
    case 'probe-pods.yaml':
      return context.manifests[name];
  }
}

function etcdConf({ topology, host }: ConfigFileContext): string {
  const members = hostsWithRole(topology, 'etcd')
    .map(({ etcdName = '', address }) => `${etcdName}=http://${address}:2380`)
    .join(',');
  const { address, etcdName = '', etcdDataDir = '' } = host;
  return `ETCD_NAME="${etcdName}"
ETCD_DATA_DIR="${etcdDataDir}"
ETCD_LISTEN_PEER_URLS="http://${address}:2380"
ETCD_LISTEN_CLIENT_URLS="http://${address}:2379,http://127.0.0.1:2379"
ETCD_INITIAL_ADVERTISE_PEER_URLS="http://${address}:2380"
ETCD_ADVERTISE_CLIENT_URLS="http://${address}:2379"
ETCD_INITIAL_CLUSTER_STATE="new"
ETCD_INITIAL_CLUSTER_TOKEN="huan-etcd-cluster"
ETCD_INITIAL_CLUSTER="${members}"
`;
}

/** Returns keepalived.conf as the design document has it, including its comments and its flawed health check. */
function keepalivedConf({ topology, host, device }: ConfigFileContext): string {
  const { keepalived, vip } = topology;
  const state = host.name === preferredVipHolder(topology).name ? 'MASTER' : 'BACKUP';
  return `! Configuration File for keepalived

global_defs {
  # notification_email {
   #  ops@example.com
   #}
   #notification_email_from ops@example.com
   #smtp_server 192.168.200.1
   #smtp_connect_timeout 30

   router_id LVS_K8S
   #vrrp_skip_check_adv_addr
   #vrrp_strict
   #vrrp_garp_interval 0
   #vrrp_gna_interval 0
}

vrrp_script check_k8s_master {
    script "curl -k http://127.0.0.1:8080/healthz"
    interval ${keepalived.check.intervalS}
    weight ${keepalived.check.weight}
}

vrrp_instance VI_1 {
    state ${state}
    interface ${device}
    virtual_router_id ${keepalived.virtualRouterId}
    #mcast_src_ip ${host.address}
    priority ${host.priority ?? 0}
    advert_int ${keepalived.advertIntervalS}
    authentication {
        auth_type PASS
        auth_pass ${keepalived.authPass}
    }
    track_script {
        check_k8s_master
    }
    virtual_ipaddress {
        ${vip.address}/${vip.prefixLength}
    }
}
`;
}
