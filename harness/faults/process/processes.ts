// Faults on one process of each target, and the shell to find, stop and start it.
import { manifestOf, staticPodPids } from '../../config/static-pods.ts';
import { type Description, PROCESSES, type ProcessName } from '../../domain/description.ts';
import { endingWith, missingRequirement, type Need, supervisorOf, unitOf } from '../../domain/facts.ts';
import type { FaultEffect } from '../../record/events.ts';
import { type Fault, type FaultPlan, type HostAction, impaired, type Parameter } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { stopUnit, UNDO_FOLDER, writeDurably } from '../undo/own-undo.ts';

type ProcessDown = NonNullable<FaultEffect['processesDown']>[number];

const NEEDS: Readonly<Record<string, Need>> = { keepalived: 'vrrp', 'kube-vip': 'kube-vip' };

export const PROCESS_PARAMETER: Parameter = {
  summary: 'name of the process',
  values: PROCESSES,
};

/** kubelet waits 20 s before it restarts a static pod that has ended twice. */
const AWAITED_TENTHS = 450;

export function processFault<Name extends string, ParameterName extends string>({
  down,
  scripts,
  ...fault
}: Pick<Fault<Name, ParameterName>, 'name' | 'summary' | 'parameters' | 'evidence' | 'remains'> & {
  readonly down: (plan: FaultPlan) => Pick<ProcessDown, 'how' | 'comesBack'>;
  readonly scripts: (
    shell: ProcessShell,
    plan: FaultPlan & { readonly id: string },
  ) => Omit<HostAction, 'host'>;
}): Fault<Name, ParameterName> {
  return onHosts({
    ...fault,
    effect: (plan) => {
      const { targets, params, topology } = plan;
      const process = params['process'] as ProcessName;
      const isDocker = process === 'containerd' && topology.cluster.runtime === 'docker';
      return {
        processesDown: targets.flatMap((host) =>
          endingWith(process, topology, host).map((one) => ({ host, process: one, ...down(plan) })),
        ),
        // By default dockerd stops its containers when it ends (Docker's manual, "Live restore").
        ...(isDocker && impaired(targets, 'docker may stop its containers')),
      };
    },
    unavailable: ({ params, topology, targets }) => {
      const process = String(params['process']);
      const need = NEEDS[process];
      const stranger = topology.hosts.find(({ name, isNode }) => isNode === false && targets.includes(name));
      const isOfNodes = process === 'kubelet' || process === 'containerd';
      return Promise.resolve(
        stranger && isOfNodes
          ? `${stranger.name} is not a node of the cluster, so it runs no ${process}`
          : need && missingRequirement(topology, [need]),
      );
    },
    scripts: (plan) =>
      plan.targets.map((host) => {
        const shell = processShell(plan, host);
        return { host, ready: shell.ready, ...scripts(shell, plan) };
      }),
  });
}

/** Shell scripts around the process of a fault. */
export interface ProcessShell {
  readonly process: ProcessName;
  /** Set if systemd supervises the process. */
  readonly unit: string | undefined;
  /** The program that started the process starts it again, and nothing can forbid that: it is only kept down by `keepEnding`. */
  readonly isChild: boolean;
  /** Prints the ids of the process and its children, one per line; fails if there are none. */
  readonly pids: string;
  /** Waits until the supervisor has restarted the process; fails immediately if it is not going to. */
  readonly ready: string;
  /** Records the process ids before the fault, for the evidence. */
  readonly remember: string;
  readonly forget: string;
  /** Where they are recorded. */
  readonly file: string;
  /** All recorded process ids, for `kill`. */
  readonly recorded: string;
  /** Prints each recorded process id with its state (proc(5), stat field 3) or "gone". */
  readonly states: string;
  /** Whether kubelet has a manifest for the pod. */
  readonly hasManifest: string;
  /** Gives the manifest a name that kubelet ignores, so that it stops the pod. In the same folder, because a copy needs space. */
  readonly withdrawManifest: string;
  /** Idempotent. */
  readonly restoreManifest: string;
}

export function processShell(
  { params, topology, id }: FaultPlan & { readonly id: string },
  host: string,
): ProcessShell {
  const process = params['process'] as ProcessName;
  const supervisor = supervisorOf(process, topology, host);
  const unit = supervisor === 'systemd' ? unitOf(process, topology, host) : undefined;
  const isChild = supervisor === 'parent';
  const pids = pidsOf(process, topology, host);
  const file = `/run/holdfast-${id}.pids`;
  const from = `${UNDO_FOLDER}/${id}.${process}.manifest`;
  const hidden = `"\${manifest%/*}/.holdfast-${id}"`;
  const hasManifest = `[ -n "$(${manifestOf(process)})" ]`;
  const isWanted = unit
    ? `systemctl show -p ActiveState ${unit} | grep -Eqx 'ActiveState=(active|activating|reloading)'`
    : isChild
      ? 'true'
      : hasManifest;
  return {
    process,
    unit,
    isChild,
    pids,
    ready: `for tenth in $(seq ${AWAITED_TENTHS}); do
  [ -z "$({ ${pids}; } || true)" ] || exit 0
  ${isWanted} || break
  sleep 0.1
done
echo "no ${process} runs here" >&2
exit 1`,
    remember: `{ ${pids}; } > ${file}
[ -s ${file} ] || { echo "no ${process} runs here" >&2; exit 1; }`,
    forget: `rm -f ${file}`,
    file,
    recorded: `$(cat ${file})`,
    states: `while read -r pid; do echo "$pid $(awk '{ print $3 }' /proc/$pid/stat 2> /dev/null || echo gone)"; done < ${file}`,
    hasManifest,
    withdrawManifest: `manifest=$(${manifestOf(process)})
[ -n "$manifest" ] || { echo "no manifest of ${process} here" >&2; exit 1; }
echo "$manifest" | ${writeDurably(from)}
mv "$manifest" ${hidden}`,
    restoreManifest: `if [ -s ${from} ]; then
  read -r manifest < ${from}
  [ ! -e ${hidden} ] || mv ${hidden} "$manifest"
fi
rm -f ${from}`,
  };
}

/** Shell, as in ProcessShell. */
export function pidsOf(process: ProcessName, facts: Description, host = ''): string {
  if (supervisorOf(process, facts, host) !== 'systemd') return staticPodPids(process);
  const unit = unitOf(process, facts, host);
  // The control group also contains the shims, which belong to the containers and outlive the runtime.
  if (process === 'containerd' || endingWith(process, facts, host).includes('containerd'))
    return `systemctl show -p MainPID ${unit} | sed 's/^MainPID=//' | grep -vx 0`;
  const group = `system.slice/${unit}.service/cgroup.procs`;
  return `cat /sys/fs/cgroup/systemd/${group} 2> /dev/null || cat /sys/fs/cgroup/${group} 2> /dev/null`;
}

/** Shell: signals all processes at once. Ones that have ended in the meantime are ignored. */
export function signal(name: 'KILL' | 'STOP' | 'TERM', { recorded }: ProcessShell): string {
  return `kill -${name} ${recorded} 2> /dev/null || for pid in ${recorded}; do [ ! -e /proc/$pid ] || kill -${name} $pid; done`;
}

/** Shell: repeats commands in a unit of its own, which outlives the injection. */
export function startLoop(id: string, commands: string): string {
  return `systemd-run --quiet --unit=${loopUnit(id)} sh -c '${commands.replaceAll("'", `'\\''`)}'`;
}

/**
 * Shell: kills each successor of the recorded processes as soon as its parent has started it, until `endLoop`. One that is only asked to end
 * serves while it shuts down.
 */
export function keepEnding({ pids, file }: ProcessShell, id: string): string {
  return startLoop(
    id,
    `while :; do kill -KILL $({ ${pids}; } | grep -vxFf ${file}) 2> /dev/null; sleep 0.1; done`,
  );
}

/** Shell, idempotent. */
export function endLoop(id: string): string {
  return stopUnit(loopUnit(id));
}

export function loopUnit(id: string): string {
  return `holdfast-loop-${id}`;
}

/** Shell, idempotent. Does not wait, because at boot that could be a deadlock. */
export function startUnit(unit: string): string {
  return `systemctl reset-failed ${unit} 2> /dev/null || true
systemctl start --no-block ${unit}`;
}
