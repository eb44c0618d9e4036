// Configuration files for CentOS hosts: for firewalld, NetworkManager and keepalived's RPM. Each file is written only if its folder exists
// on the host.
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import { KEEPALIVED_OPTIONS } from './keepalived.ts';
import { POD_ROUTES_UNIT_NAME } from './pod-network.ts';

export const FIREWALLD_ZONE_FILE = '/etc/firewalld/zones/holdfast.xml';
export const DISPATCHER_SCRIPT = '/etc/NetworkManager/dispatcher.d/50-holdfast';
/** This file lists the source addresses that holdfast has added to firewalld's zone `trusted`. */
const TRUSTED_SOURCES_FILE = '/run/holdfast-trusted';
/** The systemd unit in keepalived's RPM reads this file instead of /etc/default/keepalived. */
export const KEEPALIVED_SYSCONFIG = '/etc/sysconfig/keepalived';

/**
 * Returns the shell script that activates the files of `centosFiles`. The new firewalld zone applies only from the next boot, so the script
 * adds the lab's addresses to the zone `trusted`, and records them for restore.sh. The script does not reload firewalld: a reload would
 * drop the owner's unsaved rules, and a failed reload would block all new connections. Each source gets its own call, because
 * firewall-cmd exits with 0 if any one of several sources succeeds.
 */
export function centosActivationScript(topology: DescribedTopology): string {
  return `[ ! -e ${DISPATCHER_SCRIPT} ] || chmod 755 ${DISPATCHER_SCRIPT}
if systemctl is-active --quiet firewalld; then
  trusted=$(firewall-cmd --zone=trusted --list-sources)
  for source in ${labSourceAddresses(topology).join(' ')}; do
    case " $trusted " in *" $source "*) ;; *) echo "$source" >> ${TRUSTED_SOURCES_FILE} ;; esac
  done
  [ ! -e ${TRUSTED_SOURCES_FILE} ] || sed 's/^/--add-source=/' ${TRUSTED_SOURCES_FILE} | xargs -n 1 firewall-cmd --zone=trusted > /dev/null
fi`;
}

/** Returns the content of each file, keyed by its path. */
export function centosFiles(topology: DescribedTopology): Readonly<Record<string, string>> {
  return {
    [FIREWALLD_ZONE_FILE]: firewalldZoneXml(topology),
    // NetworkManager deletes all routes of an interface that has lost its link.
    [DISPATCHER_SCRIPT]: `#!/bin/sh\n[ "$2" != up ] || systemctl restart --no-block ${POD_ROUTES_UNIT_NAME}\n`,
    [KEEPALIVED_SYSCONFIG]: `KEEPALIVED_OPTIONS="${KEEPALIVED_OPTIONS}"\n`,
  };
}

/** Returns a firewalld zone that accepts all traffic from the lab. firewalld keeps running, and treats other sources as before. */
function firewalldZoneXml(topology: DescribedTopology): string {
  return `<?xml version="1.0" encoding="utf-8"?>
<zone target="ACCEPT">
  <description>The hosts and pods of a lab. holdfast down removes this zone.</description>
${labSourceAddresses(topology)
  .map((source) => `  <source address="${source}"/>`)
  .join('\n')}
</zone>
`;
}

function labSourceAddresses({ hosts, observer, vip, podNetwork }: DescribedTopology): readonly string[] {
  return [...[...hosts, observer, vip].map(({ address }) => address), podNetwork];
}
