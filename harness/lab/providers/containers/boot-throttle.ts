// Unlike real machines, a lab's hosts share their CPUs, so the boot of one would make requests to the others time out. A booting host
// therefore gets an eighth of its CPU share, for at most a minute.
import type { HostRole } from '../../../domain/description.ts';
import { API_PORT } from '../../../domain/ports.ts';
import { setCgroupLimitCommand } from '../../../hosts/cgroup-limits.ts';

const APISERVER_MANIFEST = '/etc/kubernetes/manifests/kube-apiserver*';

/** Clients may use an apiserver as soon as it is ready. */
const UNTIL_APISERVER_IS_READY = `ls ${APISERVER_MANIFEST} > /dev/null 2>&1 || exit 0
port=$(sed -n 's/.*--secure-port=\\([0-9]*\\).*/\\1/p' ${APISERVER_MANIFEST} | head -n 1)
has_booted() {
  case $(curl -sk -m 1 -o /dev/null -w '%{http_code}' https://127.0.0.1:\${port:-${API_PORT}}/healthz) in 200 | 401) return 0 ;; esac
  sleep 1
  return 1
}`;

/** A worker's pods start in waves, so the machine must have half a core to spare for four seconds. /proc/stat counts in hundredths. */
const UNTIL_MACHINE_IS_CALM = `idle_ticks() { read -r _ _ _ _ idle _ < /proc/stat && echo "$idle"; }
has_booted() {
  before=$(idle_ticks)
  sleep 4
  [ $(($(idle_ticks) - before)) -ge 200 ]
}`;

/** Returns a script for the host. A host that serves the API's clients without an apiserver, such as a member of etcd, keeps its share. */
export function bootThrottleScript(roles: readonly HostRole[]): string {
  const isOnlyWorker = roles.length === 1 && roles.includes('node');
  return `${isOnlyWorker ? UNTIL_MACHINE_IS_CALM : UNTIL_APISERVER_IS_READY}
mkdir /run/holdfast-starting || exit 0
trap 'rmdir /run/holdfast-starting' EXIT
file=/sys/fs/cgroup/cpu/cpu.shares
[ -e $file ] || file=/sys/fs/cgroup/cpu.weight
share=$(cat $file) || exit 0
${setCgroupLimitCommand('$file', '$((share / 8 + 1))')} || exit 0
end=$(($(date +%s) + 60))
until [ "$(date +%s)" -ge "$end" ] || has_booted; do :; done
${setCgroupLimitCommand('$file', '"$share"')}`;
}
