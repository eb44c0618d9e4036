// This fault starts busy loops that compete with all other processes on a host for its CPU.
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstUnavailableReason, impairedEffect, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps, UNDO_FOLDER } from '../undo/undo-script.ts';
import {
  whyCannotSetCgroupLimit,
  checkHogIsRunning,
  CPU_QUOTA,
  cgroupSettingPath,
  printHogPidsCommand,
  IN_CONTAINER,
  restoreCgroupLimitScript,
  setCgroupLimitScript,
  restartFailedUnitsScript,
  startHogScript,
  stopHogScript,
} from './resources.ts';

const CFS_PERIOD_US = 100_000;
const CPU_STAT_FILE = { v1: 'cpu/cpu.stat', v2: 'cpu.stat' };
const CPU_MEASUREMENT_S = 2;
/**
 * The evidence requires the loops to use this share of the available CPU time. They never get all of it, because other processes run too.
 */
const MIN_CPU_SHARE = 0.2;

export const cpuHog = defineHostFault({
  name: 'cpu-hog',
  summary:
    'Loads the CPU of a host with busy loops. Hosts that are containers are also limited to a few cores.',
  parameters: {
    loops: { summary: 'number of busy loops', default: 8, min: 1, max: 256 },
    cores: {
      summary: 'CPU limit of a container host in cores, busy loops included',
      default: 0.5,
      min: 0.05,
      max: 256,
    },
  },
  effect: ({ targets, params }) =>
    impairedEffect(targets, `${String(params['loops'])} busy loops compete for its CPU`),
  unavailable: firstUnavailableReason(({ testbed }, target) =>
    whyCannotSetCgroupLimit(testbed.host(target), CPU_QUOTA),
  ),
  scripts: ({ targets, params, id }) => {
    const quotaUs = Math.round(Number(params['cores']) * CFS_PERIOD_US);
    const loops = `for loop in $(seq ${String(params['loops'])}); do while :; do :; done & done; wait`;
    return targets.map((host) => ({
      host,
      inject: `if ${IN_CONTAINER}; then
  ${liftHigherQuotasScript(quotaUs, id)}
  ${setCgroupLimitScript(CPU_QUOTA, String(quotaUs), id).replaceAll('\n', '\n  ')}
fi
${startHogScript(id, loops)}`,
      undo: independentSteps(
        restoreCgroupLimitScript(CPU_QUOTA, id),
        restoreLiftedQuotasScript(id),
        stopHogScript(id),
        restartFailedUnitsScript(id),
      ),
    }));
  },
  evidence: checkEachTarget(checkBusyLoopCpuUsage),

  remains: checkHogIsRunning,
});

/**
 * cgroup v1 refuses a quota below that of any group inside the host, such as a pod with a CPU limit. This script records and lifts those
 * quotas, for which the lower quota of the host then stands in.
 */
function liftHigherQuotasScript(quotaUs: number, id: string): string {
  return `find /sys/fs/cgroup/cpu/ -mindepth 2 -name cpu.cfs_quota_us -exec grep -H . {} + 2> /dev/null |
    awk -F : '$NF > ${quotaUs} { quota = $NF; sub(/:[^:]*$/, ""); print quota, $0 }' > ${liftedQuotasFile(id)}
  while read -r _ group; do echo -1 > "$group" || [ ! -e "$group" ]; done < ${liftedQuotasFile(id)}`;
}

/** A group may be gone by now, with its pod or after a reboot. */
function restoreLiftedQuotasScript(id: string): string {
  return `if [ -e ${liftedQuotasFile(id)} ]; then
  while read -r quota group; do [ ! -e "$group" ] || echo "$quota" > "$group"; done < ${liftedQuotasFile(id)}
  rm ${liftedQuotasFile(id)}
fi`;
}

function liftedQuotasFile(id: string): string {
  return `${UNDO_FOLDER}/${id}.lifted-quotas`;
}

/** Reads from /proc how much CPU time the busy loops use. */
async function checkBusyLoopCpuUsage(
  { testbed, id, params, targets }: FaultCall,
  target: string,
): Promise<Evidence> {
  // Fields 14 and 15 of /proc/<pid>/stat are the user and system time in clock ticks (proc(5)).
  const ticks = `for pid in $({ ${printHogPidsCommand(id)}; }); do cat /proc/$pid/stat 2> /dev/null || true; done | awk '{ sum += $14 + $15 } END { print sum + 0 }'`;
  const throttled = `cat ${cgroupSettingPath(CPU_STAT_FILE)} 2> /dev/null | awk '/^nr_throttled/ { periods = $2 } END { print periods + 0 }'`;
  const reading = `echo $(${ticks}) $(date +%s.%N) $(${throttled})`;
  const script = `${reading}; sleep ${CPU_MEASUREMENT_S}; ${reading}
echo $(getconf CLK_TCK) $(nproc); ${IN_CONTAINER} && echo limited || echo whole`;
  const { stdout } = await testbed.host(target).run(['sh', '-c', script], { timeoutMs: 30_000 });
  const [first = [], last = [], [perSecond = NaN, cores = NaN] = []] = stdout
    .split('\n')
    .map((line) => line.split(' ').map(Number));
  const [spent = NaN, seconds = NaN, periods = NaN] = last.map((value, at) => value - (first[at] ?? NaN));
  const used = spent / perSecond / seconds;
  const loops = Number(params['loops']);
  // Target containers share the cores of one machine with each other and with the rest of the cluster.
  const shared = Math.min(cores / (targets.length + 1), Number(params['cores']));
  const availableCores = Math.min(loops, stdout.includes('limited') ? shared : cores);
  // Under a low CPU limit, the host's own programs can leave the loops little time. The fault still counts if the host is throttled half of
  // the time.
  const isExhausted = used > 0 && periods * CFS_PERIOD_US >= (seconds * 1e6) / 2;
  return {
    witness: `kernel of ${target}`,
    holds: used >= MIN_CPU_SHARE * availableCores || isExhausted,
    detail: `the busy loops use ${used.toFixed(2)} of ${Number(availableCores.toFixed(2))} cores${isExhausted ? ', and the host is at its limit' : ''}`,
  };
}
