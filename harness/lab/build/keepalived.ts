// Generates keepalived.conf as in the design document (chapter 3.3.10). One host is MASTER, the others are BACKUP, and a failing health
// check lowers the priority.
import type { KeepalivedConfSource } from '../../config/keepalived/keepalived-conf.ts';
import { type HostPlan, vipCandidateHosts } from '../../domain/description.ts';
import { endpointPort, preferredVipHolder, hasVrrp } from '../../domain/facts.ts';
import type { KeepalivedPlan, DescribedTopology } from '../../domain/topology/topology.ts';
import { needsVrrpVersion3 } from '../../domain/vrrp.ts';
import type { KubernetesProfile } from '../images/profiles/profile.ts';

/** @param device the interface that carries the host's own address */
export function keepalivedConf(
  topology: DescribedTopology,
  host: HostPlan,
  profile: KubernetesProfile,
  device: string,
): string {
  const { keepalived, vip } = topology;
  const { check } = keepalived;
  const setting = (name: string, value?: number): string =>
    value === undefined ? '' : `\n    ${name} ${value}`;
  const state = host === preferredVipHolder(topology) ? 'MASTER' : 'BACKUP';
  const isVersion3 = needsVrrpVersion3(keepalived.advertIntervalS);
  return `! Configuration File for keepalived
global_defs {
    router_id LVS_K8S${isVersion3 ? '\n    vrrp_version 3' : ''}
    enable_script_security
    script_user root
}

vrrp_script check_k8s_master {
    script "${healthCheckCommand(topology, profile)}"
    interval ${check.intervalS}
    weight ${check.weight}${setting('fall', check.fall)}${setting('rise', check.rise)}
}

vrrp_instance VI_1 {
    state ${state}
    interface ${device}
    virtual_router_id ${keepalived.virtualRouterId}
    priority ${host.priority ?? ''}
    advert_int ${keepalived.advertIntervalS}${garpMasterRefreshLine(keepalived)}${isVersion3 ? '' : authenticationBlock(keepalived)}
    track_script {
        check_k8s_master
    }
    virtual_ipaddress {
        ${vip.address}/${vip.prefixLength}
    }
}
`;
}

/** Returns the keepalived.conf that `holdfast up` would write to each host. The list is empty if the lab has no keepalived. */
export function plannedKeepalivedConfs(
  topology: DescribedTopology,
  profile: KubernetesProfile,
): readonly (KeepalivedConfSource & { readonly text: string })[] {
  const hosts = hasVrrp(topology) ? vipCandidateHosts(topology) : [];
  return hosts.map((host) => ({
    text: keepalivedConf(topology, host, profile, 'eth0'),
    host: host.name,
    address: host.address,
    file: `${host.name}:/etc/keepalived/keepalived.conf`,
  }));
}

function authenticationBlock({ authPass }: KeepalivedPlan): string {
  return `
    authentication {
        auth_type PASS
        auth_pass ${authPass}
    }`;
}

function garpMasterRefreshLine({ garpMasterRefreshS = 0 }: KeepalivedPlan): string {
  return garpMasterRefreshS === 0 ? '' : `\n    garp_master_refresh ${garpMasterRefreshS}`;
}

/**
 * Corrects the design document's `curl -k http://127.0.0.1:8080/healthz`: v1.20 has no insecure port, without -f an
 * HTTP 500 counts as healthy, and without -m a hanging apiserver blocks the check.
 */
function healthCheckCommand(topology: DescribedTopology, { apiServer }: KubernetesProfile): string {
  return `/usr/bin/curl -fsk -m ${2 * (topology.slowness ?? 1)} -o /dev/null https://127.0.0.1:${endpointPort(topology)}${apiServer.healthPath}`;
}

/** As in the design document, keepalived logs to the syslog facility local0, which rsyslog writes to a separate file. */
export const KEEPALIVED_OPTIONS = '-D -d -S 0';
export const KEEPALIVED_ENVIRONMENT_FILE = `DAEMON_ARGS="${KEEPALIVED_OPTIONS}"\n`;
export const KEEPALIVED_RSYSLOG_RULE = 'local0.* /var/log/keepalived.log\n& stop\n';
