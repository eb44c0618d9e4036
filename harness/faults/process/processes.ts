// Helpers for faults that affect one process on each target, with the shell scripts that find, stop and start the process.
import { balancerPidsScript, findManifestScript, staticPodPidsScript } from '../../config/static-pods.ts';
import {
  type ClusterComponent,
  type Description,
  CLUSTER_PROCESS_NAMES,
  isBalancerProgram,
  type ProcessName,
} from '../../domain/description.ts';
import { endpointBalancerHosts } from '../../domain/endpoint.ts';
import {
  balancerProgramOf,
  keepalivedConfPath,
  programsThatExitWith,
  missingRequirement,
  type ClusterRequirement,
  supervisorOf,
  systemdUnitOf,
} from '../../domain/facts.ts';
import type { FaultEffect } from '../../record/events.ts';
import {
  type Fault,
  type FaultPlan,
  type HostFaultScripts,
  firstUnavailableReason,
  impairedEffect,
  type FaultParameter,
} from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps, stopUnitScript, UNDO_FOLDER, durableWriteCommand } from '../undo/undo-script.ts';

type ProcessDownEffect = NonNullable<FaultEffect['processesDown']>[number];

const REQUIREMENT_BY_PROCESS: Readonly<Record<string, ClusterRequirement>> = {
  keepalived: 'vrrp',
  'kube-vip': 'kube-vip',
  haproxy: 'balancer',
  nginx: 'balancer',
};

export const PROCESS_PARAMETER: FaultParameter = {
  summary: 'name of the process; balancer is the HAProxy or nginx that serves the VIP',
  values: [...CLUSTER_PROCESS_NAMES, 'balancer'],
};

/** Returns the program that the parameter `process` stands for on this cluster. */
export function processOfPlan({ params, topology }: Pick<FaultPlan, 'params' | 'topology'>): ProcessName {
  const name = params['process'] as ProcessName | 'balancer';
  return name === 'balancer' ? (balancerProgramOf(topology) ?? 'haproxy') : name;
}

function componentOn(
  { cluster }: Description,
  host: string,
  process: ProcessName,
): ClusterComponent | undefined {
  return cluster.components.find((one) => one.host === host && one.program === process);
}

/** Returns why a host has no such process to break, or undefined if it may have one. */
function whyProcessIsAbsent(process: ProcessName, topology: Description, host: string): string | undefined {
  const { isNode = true, roles = [] } = topology.hosts.find(({ name }) => name === host) ?? {};
  if (isBalancerProgram(process)) {
    const program = balancerProgramOf(topology);
    if (program !== process)
      return `the load balancer of this cluster is ${program ?? 'unknown'}, not ${process}`;
    if (!endpointBalancerHosts(topology).some(({ name }) => name === host))
      return `${host} runs no load balancer for the VIP`;
    return topology.cluster.isPlanned || componentOn(topology, host, process)
      ? undefined
      : `no ${process} was found on ${host} as a systemd unit, a static pod or a process in the host's network`;
  }
  if (roles.join() === 'balancer' && process !== 'keepalived' && process !== 'kube-vip')
    return `${host} is only a load balancer, so it runs no ${process}`;
  return !isNode && (process === 'kubelet' || process === 'containerd')
    ? `${host} is not a node of the cluster, so it runs no ${process}`
    : undefined;
}

/** The kernel reports the exits of processes only outside of containers (cn_proc), so the VIP would stay here although it moves on a machine. */
const whyExitGoesUnnoticed = firstUnavailableReason(async ({ testbed, topology }, host) => {
  const script = `[ -e /run/systemd/container ] && grep -rqsE --include='*.conf' '^[[:space:]]*vrrp_track_process' "\${1%/*}"`;
  const argv = ['sh', '-c', script, 'sh', keepalivedConfPath(topology)];
  const { exitCode } = await testbed.host(host).run(argv, { acceptExitCodes: [0, 1, 2], timeoutMs: 10_000 });
  return exitCode === 0
    ? `keepalived on ${host} uses track_process, which does not work in a container`
    : undefined;
});

/** A fault polls for its process every 100 ms, for up to 45 s. kubelet waits 20 s before it restarts a static pod that has exited twice. */
const MAX_PROCESS_START_POLLS = 450;

export function defineProcessFault<Name extends string, ParameterName extends string>({
  down,
  scripts,
  ...fault
}: Pick<Fault<Name, ParameterName>, 'name' | 'summary' | 'parameters' | 'evidence' | 'remains'> & {
  readonly down: (plan: FaultPlan) => Pick<ProcessDownEffect, 'how' | 'comesBack'>;
  readonly scripts: (
    shell: ProcessScripts,
    plan: FaultPlan & { readonly id: string },
  ) => Omit<HostFaultScripts, 'host'>;
}): Fault<Name, ParameterName> {
  return defineHostFault({
    ...fault,
    effect: (plan) => {
      const { targets, topology } = plan;
      const process = processOfPlan(plan);
      const loss = down(plan);
      const dependents = targets.filter(
        (host) => loss.how === 'stopped' && componentOn(topology, host, process)?.stopsKeepalived,
      );
      const isDocker = process === 'containerd' && topology.cluster.runtime === 'docker';
      return {
        processesDown: [
          ...targets.flatMap((host) =>
            programsThatExitWith(process, topology, host).map((one) => ({ host, process: one, ...loss })),
          ),
          ...dependents.map((host) => ({ host, process: 'keepalived' as const, ...loss })),
        ],
        // By default, dockerd stops its containers when it exits (Docker's manual, "Live restore").
        ...(isDocker && impairedEffect(targets, 'docker may stop its containers')),
      };
    },
    unavailable: async (call) => {
      const { topology, targets } = call;
      const process = processOfPlan(call);
      const need = REQUIREMENT_BY_PROCESS[process];
      const [absence] = targets.flatMap((host) => whyProcessIsAbsent(process, topology, host) ?? []);
      const reason = (need && missingRequirement(topology, [need])) ?? absence;
      const endsBalancer = isBalancerProgram(process) && down(call).how !== 'paused';
      return reason ?? (endsBalancer ? whyExitGoesUnnoticed(call) : undefined);
    },
    scripts: (plan) =>
      plan.targets.map((host) => {
        const shell = buildProcessScripts(plan, host);
        const own = { host, ready: shell.ready, ...scripts(shell, plan) };
        // systemd stops a unit that requires this one, but does not start it again.
        return componentOn(plan.topology, host, shell.process)?.stopsKeepalived
          ? { ...own, undo: independentSteps(own.undo, startUnitScript('keepalived')) }
          : own;
      }),
  });
}

/** The shell snippets with which a fault finds, records, stops and restores its target process. */
export interface ProcessScripts {
  readonly process: ProcessName;
  /** The systemd unit of the process, or undefined if systemd does not supervise the process. */
  readonly unit: string | undefined;
  /**
   * Whether a parent program supervises the process. The parent cannot be told to stop restarting it, so only `killRestartsScript` keeps
   * the process down.
   */
  readonly isChild: boolean;
  /** A command that prints the ids of the process and its children, one per line. It fails if there are none. */
  readonly pids: string;
  /** A script that waits until the process runs. It fails immediately if the supervisor is not going to start the process. */
  readonly ready: string;
  /** A script that records the process ids before the fault, for the evidence checks. */
  readonly recordPids: string;
  readonly deletePidFile: string;
  /** The path of the file with the recorded process ids. */
  readonly file: string;
  /** A shell expression that expands to the recorded process ids, as arguments for `kill`. */
  readonly recorded: string;
  /** A script that prints each recorded process id with its state letter (field 3 of /proc/<pid>/stat), or with "gone". */
  readonly states: string;
  /** A shell condition that is true if kubelet has a static pod manifest for the process. */
  readonly hasManifest: string;
  /**
   * A script that renames the manifest to a name that kubelet ignores, so that kubelet stops the pod. The file stays in its folder, because
   * a copy would need free disk space.
   */
  readonly hideManifest: string;
  /** An idempotent script that gives the manifest its original name back. */
  readonly restoreManifest: string;
}

export function buildProcessScripts(
  { params, topology, id }: FaultPlan & { readonly id: string },
  host: string,
): ProcessScripts {
  const process = processOfPlan({ params, topology });
  const supervisor = supervisorOf(process, topology, host);
  const unit = supervisor === 'systemd' ? systemdUnitOf(process, topology, host) : undefined;
  const isChild = supervisor === 'parent';
  const pids = printPidsCommand(process, topology, host);
  const file = `/run/holdfast-${id}.pids`;
  const from = `${UNDO_FOLDER}/${id}.${process}.manifest`;
  const hidden = `"\${manifest%/*}/.holdfast-${id}"`;
  // The pods of balancers have any name, and their images too.
  const pod = isBalancerProgram(process) ? componentOn(topology, host, process)?.pod : undefined;
  const findManifest = findManifestScript(pod?.slice(0, -`-${host}`.length) ?? process);
  const hasManifest = `[ -n "$(${findManifest})" ]`;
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
    ready: `for tenth in $(seq ${MAX_PROCESS_START_POLLS}); do
  [ -z "$({ ${pids}; } || true)" ] || exit 0
  ${isWanted} || break
  sleep 0.1
done
echo "no ${process} runs here" >&2
exit 1`,
    recordPids: `{ ${pids}; } > ${file}
[ -s ${file} ] || { echo "no ${process} runs here" >&2; exit 1; }`,
    deletePidFile: `rm -f ${file}`,
    file,
    recorded: `$(cat ${file})`,
    states: `while read -r pid; do echo "$pid $(awk '{ print $3 }' /proc/$pid/stat 2> /dev/null || echo gone)"; done < ${file}`,
    hasManifest,
    hideManifest: `manifest=$(${findManifest})
[ -n "$manifest" ] || { echo "no manifest of ${process} here" >&2; exit 1; }
echo "$manifest" | ${durableWriteCommand(from)}
mv "$manifest" ${hidden}`,
    restoreManifest: `if [ -s ${from} ]; then
  read -r manifest < ${from}
  [ ! -e ${hidden} ] || mv ${hidden} "$manifest"
fi
rm -f ${from}`,
  };
}

/** Returns a shell command that prints the ids of the process and its children, one per line. */
export function printPidsCommand(process: ProcessName, facts: Description, host = ''): string {
  const supervisor = supervisorOf(process, facts, host);
  if (supervisor !== 'systemd')
    return isBalancerProgram(process)
      ? balancerPidsScript(process, supervisor === 'static-pod')
      : staticPodPidsScript(process);
  const unit = systemdUnitOf(process, facts, host);
  // For the container runtime, only the main process is listed. Its cgroup also contains the shims, which belong to the containers and
  // outlive the runtime.
  if (process === 'containerd' || programsThatExitWith(process, facts, host).includes('containerd'))
    return `systemctl show -p MainPID ${unit} | sed 's/^MainPID=//' | grep -vx 0`;
  const group = `system.slice/${unit}.service/cgroup.procs`;
  return `cat /sys/fs/cgroup/systemd/${group} 2> /dev/null || cat /sys/fs/cgroup/${group} 2> /dev/null`;
}

/** Returns a shell command that sends a signal to all recorded processes at once. Processes that have already exited are ignored. */
export function sendSignalCommand(name: 'KILL' | 'STOP' | 'TERM', { recorded }: ProcessScripts): string {
  return `kill -${name} ${recorded} 2> /dev/null || for pid in ${recorded}; do [ ! -e /proc/$pid ] || kill -${name} $pid; done`;
}

/**
 * Returns a shell command that runs a loop in a transient systemd unit, so that the loop continues after the injection script has ended.
 */
export function startLoopScript(id: string, commands: string): string {
  return `systemd-run --quiet --unit=${loopUnitName(id)} sh -c '${commands.replaceAll("'", `'\\''`)}'`;
}

/**
 * Returns a shell command that kills each replacement of the recorded processes as soon as it starts, until `stopLoopScript` runs. It uses
 * SIGKILL, because after SIGTERM a process still serves requests while it shuts down.
 */
export function killRestartsScript({ pids, file }: ProcessScripts, id: string): string {
  return startLoopScript(
    id,
    `while :; do kill -KILL $({ ${pids}; } | grep -vxFf ${file}) 2> /dev/null; sleep 0.1; done`,
  );
}

/** Returns an idempotent shell command that stops the loop of `startLoopScript`. */
export function stopLoopScript(id: string): string {
  return stopUnitScript(loopUnitName(id));
}

export function loopUnitName(id: string): string {
  return `holdfast-loop-${id}`;
}

/**
 * Returns an idempotent shell script that starts a systemd unit. It does not wait for the unit, because that could deadlock when the undo
 * runs at boot.
 */
export function startUnitScript(unit: string): string {
  return `systemctl reset-failed ${unit} 2> /dev/null || true
systemctl start --no-block ${unit}`;
}
