// Reads a host's keepalived.conf, and resolves its includes and "@ID" lines on the host.

import { readKeepalivedConf } from '../../config/keepalived/keepalived-conf.ts';
import type { Host } from '../../hosts/host.ts';
import type { Description } from '../../domain/description.ts';
import { keepalivedConfPath } from '../../domain/facts.ts';
import { type KeepalivedFile, type VrrpInstance, withoutPasswords } from '../../domain/vrrp.ts';
import { loadTrackScriptContents } from './check-scripts.ts';

/**
 * Defines the POSIX sh function `keepalived_conf <file>`, which prints the file with its includes expanded. "@ID" lines are matched against
 * keepalived's option --config-id, which defaults to the short host name (keepalived(8)). Most files use neither feature and are printed
 * unchanged.
 */
export const KEEPALIVED_CONF_SHELL_FUNCTION = `
keepalived_id() {
  { for pid in $(pgrep -x keepalived); do tr '\\0' '\\n' < "/proc/$pid/cmdline"; done |
    sed -n -e 's/^--config-id=//p' -e 's/^-i\\(.\\)/\\1/p' -e '/^-i$/{n;p;}' -e '/^--config-id$/{n;p;}'
    uname -n | cut -d . -f 1; } | head -n 1
}
keepalived_conf() (
  if ! grep -qE '^[[:space:]]*(include|@)' "$1"; then cat "$1"; exit; fi
  id=\${id:-$(keepalived_id)}; depth="$depth."
  cd "$(dirname "$1")" && [ "\${#depth}" -lt 10 ] || exit
  sed -e "s/^[[:space:]]*@\${id}[[:space:]]//" -e "s/^[[:space:]]*@^\${id}[[:space:]].*//" \\
    -e 's/^[[:space:]]*@^[^[:space:]]*[[:space:]]//' -e 's/^[[:space:]]*@.*//' "$(basename "$1")" |
    while IFS= read -r line || [ -n "$line" ]; do
      case $line in *include*)
        # The shell expands the pattern.
        set -- $line
        case $1 in include | include[rmwba])
          shift; for file; do if [ -f "$file" ]; then keepalived_conf "$file"; echo; fi; done; continue ;;
        esac ;;
      esac
      printf '%s\\n' "$line"
    done
)`;

/**
 * Returns the VRRP instances that carry the VIP, without their passwords.
 * @param known returns a host's keepalived.conf if it has already been read
 */
export async function readKeepalivedFromHosts(
  hosts: readonly Host[],
  topology: Description,
  known: (host: string) => string | undefined = () => undefined,
): Promise<{ readonly vrrp: readonly VrrpInstance[]; readonly keepalivedFiles: readonly KeepalivedFile[] }> {
  const file = keepalivedConfPath(topology);
  const reading = hosts.map(async (host) => {
    const text = known(host.name) || (await downloadKeepalivedConf(host, file));
    const { instances, findings } = readKeepalivedConf(text, {
      host: host.name,
      address: host.address,
      file,
    });
    // The line numbers are dropped, because expanded includes shift them.
    const remarks = findings.map((one) => ({ ...one, where: `${host.name}:${file}` }));
    return {
      instances: await loadTrackScriptContents(host, instances),
      file: { host: host.name, places: {}, remarks },
    };
  });
  const read = await Promise.all(reading);
  const carriesVip = ({ virtualAddresses }: VrrpInstance): boolean =>
    virtualAddresses.some((address) => address.split('/')[0] === topology.vip.address);
  return {
    vrrp: withoutPasswords(read.flatMap(({ instances }) => instances).filter(carriesVip)),
    keepalivedFiles: read.map((one) => one.file),
  };
}

export async function downloadKeepalivedConf(host: Host, file: string): Promise<string> {
  const stdin = `${KEEPALIVED_CONF_SHELL_FUNCTION}\nkeepalived_conf "$1"`;
  const { stdout } = await host.run(['sh', '-s', file], { stdin, timeoutMs: 10_000 });
  return stdout;
}
