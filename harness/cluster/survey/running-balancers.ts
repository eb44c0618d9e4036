// Finds the HAProxy and nginx processes of a host, what supervises them, and the files that they were started with.
import { posix } from 'node:path';
import { type BalancerConfigFile, readBalancerFiles } from '../../config/haproxy/balancer-files.ts';
import { ORDINARY_POD_CGROUP_PATTERN } from '../../config/static-pods.ts';
import type { BalancerFile } from '../../domain/balancer.ts';
import {
  BALANCER_PROGRAMS,
  type BalancerProgram,
  isBalancerProgram,
  type Supervisor,
} from '../../domain/description.ts';
import { findPodOfProgram, type StaticPod, toHostPath } from './manifests.ts';

export interface RunningBalancer {
  readonly program: BalancerProgram;
  /** Absent if faults cannot reach the process, because it runs in an ordinary pod or outside the host's network. */
  readonly supervisor?: Supervisor;
  /** The systemd unit, without ".service". */
  readonly unit?: string;
  /** Set if keepalived's unit depends on that unit. */
  readonly stopsKeepalived?: true;
  readonly pod?: StaticPod;
  /** The files in the order in which the program loads them. */
  readonly files: readonly (BalancerConfigFile & { readonly hostPath: string })[];
}

/**
 * A POSIX sh script that prints a section for each master process, and one for each of its files. The files are read through the root of
 * the process, so a pod's mounts apply. Without root access, they are read from the host. Pods with a network of their own are skipped,
 * because they are applications and ingress controllers. nginx joins its arguments into one, so all arguments are split at spaces.
 */
export const RUNNING_BALANCERS_SCRIPT = `balancer_file() { [ -f "$root$1" ] && [ -r "$root$1" ] || return 1
  echo "@@ balancer-file $pid $1"; cat "$root$1"; echo; }
nginx_files() (
  balancer_file "$1" && [ "\${#2}" -lt 5 ] || exit 0
  sed 's/#.*//' "$root$1" | grep -oE '(^|[[:space:]{};])include[[:space:]]+[^;]+' | tr -d "\\"'" | sed 's/.*include[[:space:]][[:space:]]*//' |
    while read -r pattern; do
      case $pattern in /*) ;; *) pattern=\${main%/*}/$pattern ;; esac
      for file in "$root"$pattern; do nginx_files "\${file#"$root"}" "$2."; done
    done
)
for program in ${BALANCER_PROGRAMS.join(' ')}; do for pid in $(pgrep -x $program); do
  parent=$(sed -n 's/^PPid:[[:space:]]*//p' /proc/$pid/status)
  [ -n "$parent" ] && [ "$(cat /proc/$parent/comm)" != $program ] || continue
  network=host; [ "$(readlink /proc/$pid/ns/net)" = "$(readlink /proc/1/ns/net)" ] || network=own
  place=host; ! grep -qE '[0-9a-f]{64}' /proc/$pid/cgroup || place=container
  ! grep -qE '${ORDINARY_POD_CGROUP_PATTERN}' /proc/$pid/cgroup || place=pod
  [ "$place $network" != 'pod own' ] || continue
  unit=$(sed -n 's|.*:/system.slice/\\([^/]*\\)\\.service$|\\1|p' /proc/$pid/cgroup | tail -n 1)
  case $unit in '' | *$program*) ;; *) systemctl show -p MainPID "$unit" | grep -qx "MainPID=$pid" || unit= ;; esac
  echo "@@ balancer $pid"; echo "$program $network $place $unit"
  [ -z "$unit" ] || systemctl show -p RequiredBy -p BoundBy -p ConsistsOf "$unit" | grep -oE '[= ]keepalived.service'
  root=/proc/$pid/root; [ -r "$root/" ] || root=
  named() { tr '\\0 ' '\\n\\n' < /proc/$pid/cmdline | awk -v flag="$1" 'rest || named { print } { named = $0 == flag } $0 == "--" { rest = 1 }'; }
  if [ $program = nginx ]; then
    main=$(named -c | tail -n 1)
    case $main in /*) ;; ?*) main=$(named -p | tail -n 1)/$main ;; *) main=/etc/nginx/nginx.conf; [ -e "$root$main" ] || main=/usr/local/nginx/conf/nginx.conf ;; esac
    nginx_files "$main" ''
  else
    for path in $(named -f | grep . || echo /etc/haproxy/haproxy.cfg); do
      case $path in /*) ;; *) path=$(readlink /proc/$pid/cwd)/$path ;; esac
      for file in "$root$path" "$root$path"/*.cfg; do balancer_file "\${file#"$root"}"; done
    done
  fi
done; done 2> /dev/null
echo '@@ enabled balancers'
for program in ${BALANCER_PROGRAMS.join(' ')}; do [ "$(systemctl is-enabled $program 2> /dev/null)" != enabled ] || echo $program; done`;

/** @param sections the output of `RUNNING_BALANCERS_SCRIPT` */
export function parseRunningBalancers(
  sections: ReadonlyMap<string, string>,
  pods: readonly StaticPod[],
): readonly RunningBalancer[] {
  return [...sections].flatMap(([title, text]) => {
    const [, pid] = /^balancer (\d+)$/.exec(title) ?? [];
    const [first = '', dependent = ''] = text.split('\n');
    const [program = '', network, place, unit = ''] = first.split(' ');
    if (pid === undefined || !isBalancerProgram(program)) return [];
    const pod = place === 'container' ? findPodOfProgram(pods, program) : undefined;
    const prefix = `balancer-file ${pid} `;
    const files = [...sections].flatMap(([name, content]) => {
      const path = posix.normalize(name.slice(prefix.length));
      // The script adds a line break, in case the file ends without one.
      return name.startsWith(prefix)
        ? { path, hostPath: toHostPath(pod ?? {}, path), text: content.slice(0, -1) }
        : [];
    });
    const supervisor: Supervisor = unit ? 'systemd' : pod ? 'static-pod' : 'parent';
    return {
      program,
      ...(network === 'host' && place !== 'pod' && { supervisor }),
      ...(unit !== '' && { unit }),
      ...(dependent !== '' && { stopsKeepalived: true as const }),
      ...(pod && { pod }),
      files,
    };
  });
}

/** Reads the configuration of a balancer. The file is named "host:path", with the path on the host. */
export function configOfBalancer(host: string, { program, files }: RunningBalancer): BalancerFile {
  const hostPathOf = (path: string): string => files.find((file) => file.path === path)?.hostPath ?? path;
  return readBalancerFiles(program, files, (path) => `${host}:${hostPathOf(path)}`);
}
