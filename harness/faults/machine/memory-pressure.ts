// This fault leaves a host short of memory. The kernel first reclaims what it can, and then kills processes.
//
// A host that is a container first lowers its own memory limit (resources.ts). On any other host, the fault takes nearly all available
// memory.
import type { Host } from '../../hosts/host.ts';
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstUnavailableReason, impairedEffect, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps } from '../undo/undo-script.ts';
import {
  whyCannotSetCgroupLimit,
  cgroupSettingPath,
  HAS_CGROUP_V2,
  hogCgroup,
  IN_CONTAINER,
  restoreCgroupLimitScript,
  setCgroupLimitScript,
  MEMORY_LIMIT,
  faultCgroupPath,
  removeFaultCgroupScript,
  restartFailedUnitsScript,
  startHogScript,
  stopHogScript,
} from './resources.ts';

const MEMORY_CGROUP_PATH = '/sys/fs/cgroup/memory';
const MIB = 1024 * 1024;
/** How long the injection waits until the memory is used up or a process is killed. */
const FILL_TIMEOUT_S = 20;
/** How long the evidence check waits for the OOM killer to kill a process. */
const OOM_KILL_TIMEOUT_S = 15;
/** A shell command that makes the OOM killer choose the current process first. Raising the score needs no Linux capability. */
const RAISE_OWN_OOM_SCORE = 'echo 1000 > /proc/self/oom_score_adj';
/** With cgroup v2, systemd stops a whole unit at its first OOM kill. Versions before 243 do not, and would reject this flag. */
const SURVIVE_OOM_KILLS_FLAG =
  '$(systemctl show | grep -q ^DefaultOOMPolicy= && echo --property=OOMPolicy=continue)';

/**
 * A shell command that prints the inactive page cache in bytes. It takes the last match, because cgroup v1 lists the total of all cgroups
 * last.
 */
const PRINT_INACTIVE_FILE_BYTES = `awk '$1 ~ /^(total_)?inactive_file$/ { bytes = $2 } END { print bytes }' ${cgroupSettingPath({ v1: 'memory/memory.stat', v2: 'memory.stat' })}`;
/** A shell expression for the bytes of memory that are in use and that the kernel cannot reclaim. */
const UNRECLAIMABLE_BYTES = `$(( $(cat ${cgroupSettingPath({ v1: 'memory/memory.usage_in_bytes', v2: 'memory.current' })}) - $(${PRINT_INACTIVE_FILE_BYTES}) ))`;
/** A shell command that prints how many KiB of memory the machine could still give to processes (proc_meminfo(5)). */
const PRINT_AVAILABLE_KIB = 'sed -n "s/^MemAvailable: *//p" /proc/meminfo | tr -dc 0-9';
/** On a host that is not a container, several processes allocate the memory, because a single process would take too long. */
const MEMORY_HOG_COUNT = 8;
/**
 * A shell command that prints the number of OOM kills: one line for each affected cgroup in cgroup v1, and a single line in v2 or outside a
 * container.
 */
const PRINT_OOM_KILLS = `${IN_CONTAINER} || grep "^oom_kill " /proc/vmstat; { grep -H "^oom_kill " ${MEMORY_CGROUP_PATH}.events; find ${MEMORY_CGROUP_PATH} -name memory.oom_control -exec grep -H "^oom_kill " {} +; } 2> /dev/null | grep -v " 0$"`;

export const memoryPressure = defineHostFault({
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
    impairedEffect(
      targets,
      params['kills'] === 'nobody'
        ? `it has only ${String(params['leftMiB'])} MiB of free memory`
        : 'it runs out of memory, and the kernel kills processes',
    ),
  unavailable: firstUnavailableReason(async ({ testbed }, target) => {
    const host = testbed.host(target);
    return (await whyCannotSetCgroupLimit(host, MEMORY_LIMIT)) ?? (await whyMemoryCannotBeFilled(host));
  }),
  scripts: ({ targets, params, id }) => {
    const left = Number(params['leftMiB']) * MIB;
    const hogBytes = Number(params['hogMiB']) * MIB;
    const kills = params['kills'] !== 'nobody';
    const limit = `$(( ${UNRECLAIMABLE_BYTES} + ${kills ? left : left + hogBytes} ))`;
    const isVictim = params['kills'] === 'hog';
    // `tail` uses up the memory: it buffers its input until the end of a line, which never comes in a stream of zeros.
    const hog = `${isVictim ? `${RAISE_OWN_OOM_SCORE}\n` : ''}${HAS_CGROUP_V2} || echo $$ > ${faultCgroupPath('memory', id)}/cgroup.procs
${kills ? 'while :; do tail /dev/zero; sleep 1; done' : `head -c ${hogBytes} /dev/zero | tail | sleep infinity`}`;
    return targets.map((host) => ({
      host,
      inject: `{ ${PRINT_OOM_KILLS}; } > ${initialOomKillsFile(id)} || true
if ${IN_CONTAINER}; then
${HAS_CGROUP_V2} || mkdir -p ${faultCgroupPath('memory', id)}
${setCgroupLimitScript(MEMORY_LIMIT, limit, id)}
${startHogScript(id, hog, SURVIVE_OOM_KILLS_FLAG)}
else
${startHogScript(id, machineMemoryHogScript(kills, left, isVictim), SURVIVE_OOM_KILLS_FLAG)}
fi
for tenth in $(seq ${FILL_TIMEOUT_S}0); do ${memoryFullCondition(kills, hogBytes, left, id)} && break || sleep 0.1; done`,
      undo: independentSteps(
        restoreCgroupLimitScript(MEMORY_LIMIT, id),
        `${stopHogScript(id)}\n${removeFaultCgroupScript('memory', id)}\nrm -f ${initialOomKillsFile(id)}`,
        restartFailedUnitsScript(id),
      ),
    }));
  },
  evidence: checkEachTarget((call, target) =>
    call.params['kills'] === 'nobody' ? checkFreeMemory(call, target) : checkOomKills(call, target),
  ),
});

/**
 * Returns the script that uses up the memory of a host that is not a container. The script has no single quotes, as `startHogScript`
 * requires. Even with kills=nobody, the OOM killer is told to choose the hogs first, in case other processes need the remaining memory.
 */
function machineMemoryHogScript(kills: boolean, left: number, isVictim: boolean): string {
  const share = `$(( ($(${PRINT_AVAILABLE_KIB}) * 1024 - ${left}) / ${MEMORY_HOG_COUNT} ))`;
  const each = kills
    ? 'while :; do tail /dev/zero; sleep 1; done'
    : 'head -c $share /dev/zero | tail | sleep infinity';
  return `${isVictim || !kills ? `${RAISE_OWN_OOM_SCORE}\n` : ''}share=${share}
for hog in $(seq ${MEMORY_HOG_COUNT}); do { ${each}; } & done; wait`;
}

/**
 * Returns a refusal if the host can swap, because its memory then cannot be used up. A container shares the swap space of its machine,
 * unless its cgroup forbids swapping.
 */
async function whyMemoryCannotBeFilled(host: Host): Promise<string | undefined> {
  const script = `[ "$(wc -l < /proc/swaps)" -le 1 ] || { ${IN_CONTAINER} && grep -qsx 0 ${MEMORY_CGROUP_PATH}.swap.max ${MEMORY_CGROUP_PATH}/memory.swappiness; } ||
  echo "its machine has swap space, which would be filled first; swapoff -a switches it off"`;
  const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: 10_000 });
  return stdout.trim() === '' ? undefined : `${host.name}: ${stdout.trim()}`;
}

function initialOomKillsFile(id: string): string {
  return `/run/holdfast-${id}.oom-kills`;
}

/** Returns a shell command that prints the cgroups in which processes were OOM-killed since the injection. */
function printNewOomKillsCommand(id: string): string {
  return `{ ${PRINT_OOM_KILLS}; } | grep -vxFf ${initialOomKillsFile(id)}`;
}

/** Returns a shell condition that is true once the fault has taken effect. */
function memoryFullCondition(kills: boolean, hogBytes: number, left: number, id: string): string {
  if (kills) return `{ ${printNewOomKillsCommand(id)} > /dev/null; }`;
  const usage = `cat ${cgroupSettingPath({ v1: `memory/holdfast-${id}/memory.usage_in_bytes`, v2: `${hogCgroup(id)}/memory.current` })}`;
  return `if ${IN_CONTAINER}; then [ $(${usage}) -ge ${Math.round(0.95 * hogBytes)} ]; else [ $(${PRINT_AVAILABLE_KIB}) -le ${Math.round((1.5 * left) / 1024)} ]; fi`;
}

/** Polls for an OOM kill in a cgroup that still exists, because the kill counter disappears with its cgroup. */
async function checkOomKills({ testbed, id }: FaultCall, target: string): Promise<Evidence> {
  const script = `for fifth in $(seq ${5 * OOM_KILL_TIMEOUT_S}); do ${printNewOomKillsCommand(id)} && break || sleep 0.2; done`;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 40_000 });
  const groups = stdout
    .split('\n')
    .filter(Boolean)
    .map((line) =>
      line
        .replace(`${MEMORY_CGROUP_PATH}.events:`, 'the host: ')
        .replace(`${MEMORY_CGROUP_PATH}/`, '')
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
  const script = `if ${IN_CONTAINER}; then cat ${cgroupSettingPath(MEMORY_LIMIT)}; echo ${UNRECLAIMABLE_BYTES}
else total=$(sed -n 's/^MemTotal: *//p' /proc/meminfo | tr -dc 0-9); echo $(( total * 1024 )); echo $(( (total - $(${PRINT_AVAILABLE_KIB})) * 1024 )); fi`;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 20_000 });
  const [limit = NaN, used = NaN] = stdout.trim().split('\n').map(Number);
  const leftMiB = (limit - used) / MIB;
  return {
    witness: `kernel of ${target}`,
    holds: leftMiB <= 2 * Number(params['leftMiB']),
    detail: `${Math.round(leftMiB)} of ${Math.round(limit / MIB)} MiB are free`,
  };
}
