// Shell code for POSIX sh that finds the static pods of a host.
import type { ProcessName } from '../domain/description.ts';
import { MANIFEST_FOLDERS } from '../domain/distributions.ts';

/** Of kubeadm. It can name another folder (KubeletConfiguration, staticPodPath). */
const KUBELET_CONFIG = '/var/lib/kubelet/config.yaml';

/**
 * Shell: prints the process ids of a static pod, or of a program without a unit of its own, one per line, and fails if there are
 * none. keepalived, for example, has several. Processes of the same name in another network namespace belong to other pods: control-plane pods use the
 * host network. etcd's program can also be a proxy for a member, as on OpenShift.
 */
export function staticPodPids(process: string): string {
  return `own=$(readlink /proc/1/ns/net)
for pid in $(pgrep -f '^([^ ]*/)?${process}${process === 'etcd' ? '( -|$)' : '( |$)'}'); do
  [ "$(readlink /proc/$pid/ns/net)" != "$own" ] || echo $pid
done | grep .`;
}

/**
 * Shell: ends the programs, so that kubelet starts them again. An apiserver that is only asked to end refuses clients immediately, but waits
 * for open watches: in a lab for 65 s.
 */
export function restartStaticPods(programs: readonly ProcessName[]): string {
  const pids = programs.map((one) => `{ ${staticPodPids(one)}; } || true`).join('; ');
  return `pids=$(${pids})
[ -z "$pids" ] || { kill $pids; sleep 2; kill -KILL $pids; } 2> /dev/null || true`;
}

/**
 * Shell: prints the path of the pod's manifest, or nothing. The file may have any name, so it is also found by the name
 * of its pod, container or image. kubelet ignores files that start with a dot.
 */
export function manifestOf(process: ProcessName): string {
  const named = `(name|image)[^[:alnum:]]?:[[:space:]]*[^[:alnum:]]?([^[:space:]]*/)?${process}([^-._/[:alnum:]]|$)`;
  return `folder=$(sed -n 's/^staticPodPath: *"*\\([^"]*[^" ]\\)"* *$/\\1/p' ${KUBELET_CONFIG} 2> /dev/null || true)
[ -n "$folder" ] || for folder in ${MANIFEST_FOLDERS.join(' ')}; do [ ! -d $folder ] || break; done
if [ -e "$folder/${process}.yaml" ]; then echo "$folder/${process}.yaml"
else grep -lE '${named}' "$folder"/* 2> /dev/null | head -n 1
fi`;
}
