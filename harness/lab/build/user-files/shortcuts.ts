// Removes what makes holdfast's host image kinder than the user's machines.
import { posix } from 'node:path';
import { userFilesOn, userStaticPodOf } from '../../../config/lab-files/host-files.ts';
import type { Description } from '../../../domain/description.ts';

const QUICK_RESTART_DROP_INS = '/etc/systemd/system/*.service.d/10-quick-restart.conf';
/** With this file, Debian's package creates /run/haproxy at each boot. The folder stays for the first start, as after an installer. */
const HAPROXY_PACKAGE_TMPFILES = '/usr/lib/tmpfiles.d/haproxy.conf';

/** Returns the shell commands for a host, which run before the user's files are laid. There are none for holdfast's own design. */
export function removeShortcutsCommands(topology: Description, host: string): readonly string[] {
  if (!topology.userFiles) return [];
  const hasOwnHaproxy =
    userStaticPodOf(topology, host, 'haproxy') !== undefined ||
    Object.keys(userFilesOn(topology, host)).some(
      (path) => posix.basename(path) === 'haproxy' && !path.startsWith('/etc/'),
    );
  const files = [QUICK_RESTART_DROP_INS, ...(hasOwnHaproxy ? [HAPROXY_PACKAGE_TMPFILES] : [])];
  return [`rm -f ${files.join(' ')}`, 'systemctl daemon-reload'];
}
