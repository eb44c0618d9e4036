// This fault steps the wall clock of a host, and stops the services that would correct the clock. The undo calculates the correct time from
// the uptime, which a step does not change.
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstUnavailableReason, impairedEffect, checkEachTarget } from '../fault.ts';
import { defineHostFault } from '../undo/on-host.ts';
import { independentSteps } from '../undo/undo-script.ts';
import { IN_CONTAINER } from './resources.ts';

/** The tolerance covers the normal clock difference between two hosts, the time to query both, and the rounding to whole seconds. */
const CLOCK_TOLERANCE_S = 3;
/** A shell command that prints the wall-clock time of the last boot, in seconds since the epoch. */
const PRINT_BOOT_TIME = 'awk -v now=$(date +%s.%N) \'{ printf "%.3f", now - $1 }\' /proc/uptime';

/** The fault stops these services because they would correct the clock immediately. Some of them detect every step. */
const TIME_SYNC_UNITS = 'systemd-timesyncd chronyd chrony ntpd ntp ntpsec openntpd';

const bootTimeFile = (id: string): string => `/run/holdfast-${id}.clock`;
const stoppedUnitsFile = (id: string): string => `/run/holdfast-${id}.synchronizers`;

export const clockStep = defineHostFault({
  name: 'clock-step',
  summary: 'Steps the wall clock of a host forwards or backwards.',
  parameters: {
    seconds: {
      summary: 'size of the step in seconds; negative steps go backwards',
      default: 60,
      min: -86_400,
      max: 86_400,
    },
  },
  effect: ({ targets, params }) =>
    impairedEffect(targets, `its clock is off by ${String(params['seconds'])} s`),
  unavailable: firstUnavailableReason(async ({ testbed }, target) => {
    const limit = { acceptExitCodes: [0, 1], timeoutMs: 10_000 };
    const { exitCode } = await testbed.host(target).run(['sh', '-c', IN_CONTAINER], limit);
    return exitCode === 0
      ? `${target} is a container and shares its wall clock with the machine and every other container`
      : undefined;
  }),
  scripts: ({ targets, params, id }) =>
    targets.map((host) => ({
      host,
      // The script checks again that the host is not a container, where it would step the clock of the whole machine.
      inject: `if ${IN_CONTAINER}; then echo "the clock is not this host's alone" >&2; exit 1; fi
for unit in ${TIME_SYNC_UNITS}; do ! systemctl is-active --quiet $unit || echo $unit; done > ${stoppedUnitsFile(id)}
for unit in $(cat ${stoppedUnitsFile(id)}); do systemctl stop $unit; done
${PRINT_BOOT_TIME} > ${bootTimeFile(id)}
date -s "@$(awk -v now=$(date +%s.%N) 'BEGIN { printf "%.3f", now + ${String(params['seconds'])} }')"`,
      // After a reboot the files in /run are gone and the undo does nothing, because the hardware clock has already set the time.
      undo: independentSteps(
        `if [ -s ${bootTimeFile(id)} ]; then
  date -s "@$(awk -v boot=$(cat ${bootTimeFile(id)}) '{ printf "%.3f", boot + $1 }' /proc/uptime)"
fi
rm -f ${bootTimeFile(id)}`,
        `[ ! -s ${stoppedUnitsFile(id)} ] || systemctl start --no-block $(cat ${stoppedUnitsFile(id)})\nrm -f ${stoppedUnitsFile(id)}`,
      ),
    })),
  evidence: checkEachTarget(checkClockOffset),

  remains: checkEachTarget(checkClockOffset),
});

async function checkClockOffset({ testbed, params }: FaultCall, target: string): Promise<Evidence> {
  const [here, there] = await Promise.all(
    [testbed.host(target), testbed.observer].map((host) => host.run(['date', '+%s'], { timeoutMs: 10_000 })),
  );
  const offS = Number(here?.stdout) - Number(there?.stdout);
  return {
    witness: 'clock of the observer',
    holds: Math.abs(offS - Number(params['seconds'])) <= CLOCK_TOLERANCE_S,
    detail: `the clock of ${target} differs by ${offS} s`,
  };
}
