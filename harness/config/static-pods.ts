// Generates POSIX sh code that finds and restarts the static pods of a host.
import type { BalancerProgram, ProcessName } from '../domain/description.ts';
import { STATIC_POD_FOLDERS } from '../domain/distributions.ts';

/** kubelet's configuration file in a kubeadm cluster. Its `staticPodPath` may name a non-default manifest folder. */
const KUBELET_CONFIG_PATH = '/var/lib/kubelet/config.yaml';

/**
 * Returns shell code that prints the PIDs of a static pod or of a program without its own unit, one per line, and fails if there are none.
 * There may be several, as with keepalived. Processes in another network namespace are skipped, because control-plane pods use the host
 * network. So is the etcd binary when it runs a subcommand such as a proxy, as on OpenShift.
 */
export function staticPodPidsScript(process: string): string {
  return `own=$(readlink /proc/1/ns/net)
for pid in $(pgrep -f '^([^ ]*/)?${process}${process === 'etcd' ? '( -|$)' : '( |$)'}'); do
  [ "$(readlink /proc/$pid/ns/net)" != "$own" ] || echo $pid
done | grep .`;
}

/** Matches the control group of a pod that is not static. The UID of a static pod is a hash without dashes. */
export const ORDINARY_POD_CGROUP_PATTERN = 'pod[0-9a-f]{8}[-_]';

/**
 * Returns shell code that prints the PIDs of the master and the workers of HAProxy or nginx, and fails if there are none. Processes are
 * found by their name, because nginx rewrites its command line. Ingress controllers and applications run the same programs, so ordinary
 * pods are skipped.
 * @param isPod whether the program runs in a static pod, so that a web server on the host itself is skipped too
 */
export function balancerPidsScript(program: BalancerProgram, isPod: boolean): string {
  return `own=$(readlink /proc/1/ns/net)
for pid in $(pgrep -x ${program}); do
  [ "$(readlink /proc/$pid/ns/net)" != "$own" ] || grep -qsE '${ORDINARY_POD_CGROUP_PATTERN}' /proc/$pid/cgroup ||${isPod ? " ! grep -qsE '[0-9a-f]{64}' /proc/$pid/cgroup ||" : ''} echo $pid
done | grep .`;
}

/**
 * Returns shell code that kills the programs, so that kubelet restarts them. SIGKILL follows SIGTERM, because a terminating apiserver
 * refuses clients immediately but waits for open watches, which takes 65 s in a lab.
 */
export function restartStaticPodsScript(programs: readonly ProcessName[]): string {
  const pids = programs.map((one) => `{ ${staticPodPidsScript(one)}; } || true`).join('; ');
  return `pids=$(${pids})
[ -z "$pids" ] || { kill $pids; sleep 2; kill -KILL $pids; } 2> /dev/null || true`;
}

/**
 * Returns shell code that prints the path of the pod's manifest, or nothing. The file may have any name, so it is also searched by the name
 * of its pod, container or image. Like kubelet, the code ignores files that start with a dot.
 */
export function findManifestScript(process: string): string {
  const named = `(name|image)[^[:alnum:]]?:[[:space:]]*[^[:alnum:]]?([^[:space:]]*/)?${process}([^-._/[:alnum:]]|$)`;
  return `folder=$(sed -n 's/^staticPodPath: *"*\\([^"]*[^" ]\\)"* *$/\\1/p' ${KUBELET_CONFIG_PATH} 2> /dev/null || true)
[ -n "$folder" ] || for folder in ${STATIC_POD_FOLDERS.join(' ')}; do [ ! -d $folder ] || break; done
if [ -e "$folder/${process}.yaml" ]; then echo "$folder/${process}.yaml"
else grep -lE '${named}' "$folder"/* 2> /dev/null | head -n 1
fi`;
}
