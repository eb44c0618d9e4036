// Files for firewalld, NetworkManager and keepalived's RPM. A host gets each only if it has its folder.
import type { Plan } from '../../domain/topology/topology.ts';
import { KEEPALIVED_OPTIONS } from './keepalived.ts';
import { ROUTES_UNIT } from './pod-network.ts';

export const FIREWALLD_ZONE = '/etc/firewalld/zones/holdfast.xml';
export const DISPATCHER_SCRIPT = '/etc/NetworkManager/dispatcher.d/50-holdfast';
/** The sources that holdfast has added to firewalld's zone `trusted`. */
const NEWLY_TRUSTED = '/run/holdfast-trusted';
/** The unit in keepalived's RPM reads it instead of /etc/default/keepalived. */
export const KEEPALIVED_SYSCONFIG = '/etc/sysconfig/keepalived';

/**
 * Shell, after the files are written. The zone applies from the next boot. Until then its sources are trusted ones, noted for restore.sh:
 * a reload would drop the rules that the owner has not saved, and all new connections if it fails.
 */
export function applyingFiles(topology: Plan): string {
  return `[ ! -e ${DISPATCHER_SCRIPT} ] || chmod 755 ${DISPATCHER_SCRIPT}
if systemctl is-active --quiet firewalld; then
  trusted=$(firewall-cmd --zone=trusted --list-sources)
  for source in ${sourcesOf(topology).join(' ')}; do
    case " $trusted " in *" $source "*) ;; *) echo "$source" >> ${NEWLY_TRUSTED} ;; esac
  done
  [ ! -e ${NEWLY_TRUSTED} ] || sed 's/^/--add-source=/' ${NEWLY_TRUSTED} | xargs firewall-cmd --zone=trusted > /dev/null
fi`;
}

/** Path → content. */
export function centosFiles(topology: Plan): Readonly<Record<string, string>> {
  return {
    [FIREWALLD_ZONE]: zoneOf(topology),
    // NetworkManager deletes all routes of an interface that has lost its link.
    [DISPATCHER_SCRIPT]: `#!/bin/sh\n[ "$2" != up ] || systemctl restart --no-block ${ROUTES_UNIT}\n`,
    [KEEPALIVED_SYSCONFIG]: `KEEPALIVED_OPTIONS="${KEEPALIVED_OPTIONS}"\n`,
  };
}

/** firewalld keeps running, and refuses everybody else as before. */
function zoneOf(topology: Plan): string {
  return `<?xml version="1.0" encoding="utf-8"?>
<zone target="ACCEPT">
  <description>The hosts and pods of a lab. holdfast down removes this zone.</description>
${sourcesOf(topology)
  .map((source) => `  <source address="${source}"/>`)
  .join('\n')}
</zone>
`;
}

function sourcesOf({ hosts, observer, vip, podNetwork }: Plan): readonly string[] {
  return [...[...hosts, observer, vip].map(({ address }) => address), podNetwork];
}
