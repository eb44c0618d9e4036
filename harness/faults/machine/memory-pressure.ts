// This fault leaves a host short of memory. The kernel first reclaims what it can, and then kills processes.
//
// A host that is a container first lowers its own memory limit (resources.ts). On any other host, the fault takes nearly all available
// memory.
import type { Host } from '../../hosts/host.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstReason, impaired, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { independently } from '../undo/own-undo.ts';
import {
  cannotLimit,
  fileOf,
  HAS_CGROUP_V2,
  hogGroup,
  IN_CONTAINER,
  liftLimit,
  limitItself,
  MEMORY_LIMIT,
  ownGroup,
  removeGroup,
  reviveUnits,
  startHog,
  stopHog,
} from './resources.ts';

const GROUP = '/sys/fs/cgroup/memory';
const MIB = 1024 * 1024;
/** How long the injection waits until the memory is used up or a process is killed. */
const FILLED_WITHIN_S = 20;
/** How long the evidence check waits for the OOM killer to kill a process. */
const KILLED_WITHIN_S = 15;
/** A shell command that makes the OOM killer choose the current process first. Raising the score needs no Linux capability. */
const FIRST_VICTIM = 'echo 1000 > /proc/self/oom_score_adj';

/**
 * A shell command that prints the inactive page cache in bytes. It takes the last match, because cgroup v1 lists the total of all cgroups
 * last.
 */
const INACTIVE = `awk '$1 ~ /^(total_)?inactive_file$/ { bytes = $2 } END { print bytes }' ${fileOf({ v1: 'memory/memory.stat', v2: 'memory.stat' })}`;
/** A shell expression for the bytes of memory that are in use and that the kernel cannot reclaim. */
const IN_USE = `$(( $(cat ${fileOf({ v1: 'memory/memory.usage_in_bytes', v2: 'memory.current' })}) - $(${INACTIVE}) ))`;
/** A shell command that prints how many KiB of memory the machine could still give to processes (proc_meminfo(5)). */
const AVAILABLE_KIB = 'sed -n "s/^MemAvailable: *//p" /proc/meminfo | tr -dc 0-9';
/** On a host that is not a container, several processes allocate the memory, because a single process would take too long. */
const HOGS = 8;
/**
 * A shell command that prints the number of OOM kills: one line for each affected cgroup in cgroup v1, and a single line in v2 or outside a
 * container.
 */
const OOM_KILLS = `${IN_CONTAINER} || grep "^oom_kill " /proc/vmstat; { grep -H "^oom_kill " ${GROUP}.events; find ${GROUP} -name memory.oom_control -exec grep -H "^oom_kill " {} +; } 2> /dev/null | grep -v " 0$"`;

export const memoryPressure = onHosts({
  name: 'memory-pressure',
  summary: 'Leaves a host little free memory, or none, so that the kernel kills processes.',
  parameters: {
    kills: {
      summary:
        'what the OOM killer may kill: nobody = no process; hog = only the process that the fault starts to use up memory; anybody = any process',
      default: 'nobody',
      values: ['nobody', 'hog', 'anybody'],
    },
    leftMiB: {
      summary: 'free memory in MiB that remains for other processes',
      default: 48,
      min: 8,
      max: 4096,
    },
    hogMiB: {
      summary: 'memory in MiB that the fault takes in a container if kills=nobody',
      default: 256,
      min: 16,
      max: 65_536,
    },
  },
  effect: ({ targets, params }) =>
    impaired(
      targets,
      params['kills'] === 'nobody'
        ? `it has only ${String(params['leftMiB'])} MiB of free memory`
        : 'it runs out of memory, and the kernel kills processes',
    ),
  unavailable: firstReason(async ({ testbed }, target) => {
    const host = testbed.host(target);
    return (await cannotLimit(host, MEMORY_LIMIT)) ?? (await whyNotFilled(host));
  }),
  scripts: ({ targets, params, id }) => {
    const left = Number(params['leftMiB']) * MIB;
    const held = Number(params['hogMiB']) * MIB;
    const kills = params['kills'] !== 'nobody';
    const limit = `$(( ${IN_USE} + ${kills ? left : left + held} ))`;
    const isVictim = params['kills'] === 'hog';
    // `tail` uses up the memory: it buffers its input until the end of a line, which never comes in a stream of zeros.
    const hog = `${isVictim ? `${FIRST_VICTIM}\n` : ''}${HAS_CGROUP_V2} || echo $$ > ${ownGroup('memory', id)}/cgroup.procs
${kills ? 'while :; do tail /dev/zero; sleep 1; done' : `head -c ${held} /dev/zero | tail | sleep infinity`}`;
    return targets.map((host) => ({
      host,
      inject: `{ ${OOM_KILLS}; } > ${killsBefore(id)} || true
if ${IN_CONTAINER}; then
${HAS_CGROUP_V2} || mkdir -p ${ownGroup('memory', id)}
${limitItself(MEMORY_LIMIT, limit, id)}
${startHog(id, hog)}
else
${startHog(id, hogOfMachine(kills, left, isVictim))}
fi
for tenth in $(seq ${FILLED_WITHIN_S}0); do ${isFull(kills, held, left, id)} && break || sleep 0.1; done`,
      undo: independently(
        liftLimit(MEMORY_LIMIT, id),
        `${stopHog(id)}\n${removeGroup('memory', id)}\nrm -f ${killsBefore(id)}`,
        reviveUnits(id),
      ),
    }));
  },
  evidence: onEachTarget((call, target) =>
    call.params['kills'] === 'nobody' ? checkFreeMemory(call, target) : checkKills(call, target),
  ),
});

/**
 * Returns the script that uses up the memory of a host that is not a container. The script has no single quotes, as `startHogScript`
 * requires. Even with kills=nobody, the OOM killer is told to choose the hogs first, in case other processes need the remaining memory.
 */
function hogOfMachine(kills: boolean, left: number, isVictim: boolean): string {
  const share = `$(( ($(${AVAILABLE_KIB}) * 1024 - ${left}) / ${HOGS} ))`;
  const each = kills
    ? 'while :; do tail /dev/zero; sleep 1; done'
    : 'head -c $share /dev/zero | tail | sleep infinity';
  return `${isVictim || !kills ? `${FIRST_VICTIM}\n` : ''}share=${share}
for hog in $(seq ${HOGS}); do { ${each}; } & done; wait`;
}

/**
 * Returns a refusal if the host can swap, because its memory then cannot be used up. A container shares the swap space of its machine,
 * unless its cgroup forbids swapping.
 */
async function whyNotFilled(host: Host): Promise<string | undefined> {
  const script = `[ "$(wc -l < /proc/swaps)" -le 1 ] || { ${IN_CONTAINER} && grep -qsx 0 ${GROUP}.swap.max; } ||
  echo "its machine has swap space, which would be filled first; swapoff -a switches it off"`;
  const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
  return stdout.trim() === '' ? undefined : `${host.name}: ${stdout.trim()}`;
}

function killsBefore(id: string): string {
  return `/run/holdfast-${id}.oom-kills`;
}

/** Returns a shell command that prints the cgroups in which processes were OOM-killed since the injection. */
function killsSince(id: string): string {
  return `{ ${OOM_KILLS}; } | grep -vxFf ${killsBefore(id)}`;
}

/** Returns a shell condition that is true once the fault has taken effect. */
function isFull(kills: boolean, held: number, left: number, id: string): string {
  if (kills) return `{ ${killsSince(id)} > /dev/null; }`;
  const usage = `cat ${fileOf({ v1: `memory/holdfast-${id}/memory.usage_in_bytes`, v2: `${hogGroup(id)}/memory.current` })}`;
  return `if ${IN_CONTAINER}; then [ $(${usage}) -ge ${Math.round(0.95 * held)} ]; else [ $(${AVAILABLE_KIB}) -le ${Math.round((1.5 * left) / 1024)} ]; fi`;
}

/** Polls for an OOM kill in a cgroup that still exists, because the kill counter disappears with its cgroup. */
async function checkKills({ testbed, id }: FaultCall, target: string): Promise<Evidence> {
  const script = `for fifth in $(seq ${5 * KILLED_WITHIN_S}); do ${killsSince(id)} && break || sleep 0.2; done`;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 40_000 });
  const groups = stdout
    .split('\n')
    .filter(Boolean)
    .map((line) =>
      line
        .replace(`${GROUP}.events:`, 'the host: ')
        .replace(`${GROUP}/`, '')
        .replace('/memory.oom_control:', ': '),
    );
  return {
    witness: `kernel of ${target}`,
    holds: groups.length > 0,
    detail: groups.length > 0 ? `out-of-memory kills in ${groups.join(', ')}` : 'no out-of-memory kills',
  };
}

/** Accepts up to twice the free memory that `leftMiB` asks for, because processes that end during the fault release memory. */
async function checkFreeMemory({ testbed, params }: FaultCall, target: string): Promise<Evidence> {
  const script = `if ${IN_CONTAINER}; then cat ${fileOf(MEMORY_LIMIT)}; echo ${IN_USE}
else total=$(sed -n 's/^MemTotal: *//p' /proc/meminfo | tr -dc 0-9); echo $(( total * 1024 )); echo $(( (total - $(${AVAILABLE_KIB})) * 1024 )); fi`;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 20_000 });
  const [limit = NaN, used = NaN] = stdout.trim().split('\n').map(Number);
  const leftMiB = (limit - used) / MIB;
  return {
    witness: `kernel of ${target}`,
    holds: leftMiB <= 2 * Number(params['leftMiB']),
    detail: `${Math.round(leftMiB)} of ${Math.round(limit / MIB)} MiB are free`,
  };
}
