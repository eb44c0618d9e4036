// Steps the wall clock of a host, and stops what would correct it. The undo restores the time from the time since boot, which a step does not
// change.
import type { Evidence } from '../../record/events.ts';
import { type FaultCall, firstReason, impaired, onEachTarget } from '../fault.ts';
import { onHosts } from '../undo/on-host.ts';
import { independently } from '../undo/own-undo.ts';
import { IN_CONTAINER } from './resources.ts';

/** Covers the normal clock difference between two hosts, the time to query both, and their whole seconds. */
const TOLERANCE_S = 3;
/** Shell: wall-clock time of the boot, in seconds. */
const WALL_AT_BOOT = 'awk -v now=$(date +%s.%N) \'{ printf "%.3f", now - $1 }\' /proc/uptime';

/** They would set the clock right immediately, and some of them notice each step. */
const SYNCHRONIZERS = 'systemd-timesyncd chronyd chrony ntpd ntp ntpsec openntpd';

const kept = (id: string): string => `/run/holdfast-${id}.clock`;
const stopped = (id: string): string => `/run/holdfast-${id}.synchronizers`;

export const clockStep = onHosts({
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
  effect: ({ targets, params }) => impaired(targets, `its clock is off by ${String(params['seconds'])} s`),
  unavailable: firstReason(async ({ testbed }, target) => {
    const limit = { acceptExitCodes: [0, 1], timeoutMs: 10_000 };
    const { exitCode } = await testbed.host(target).run(['sh', '-c', IN_CONTAINER], limit);
    return exitCode === 0
      ? `${target} is a container and shares its wall clock with the machine and every other container`
      : undefined;
  }),
  scripts: ({ targets, params, id }) =>
    targets.map((host) => ({
      host,
      // Checked again here, because in a container this would step the clock of the whole machine.
      inject: `if ${IN_CONTAINER}; then echo "the clock is not this host's alone" >&2; exit 1; fi
for unit in ${SYNCHRONIZERS}; do ! systemctl is-active --quiet $unit || echo $unit; done > ${stopped(id)}
for unit in $(cat ${stopped(id)}); do systemctl stop $unit; done
${WALL_AT_BOOT} > ${kept(id)}
date -s "@$(awk -v now=$(date +%s.%N) 'BEGIN { printf "%.3f", now + ${String(params['seconds'])} }')"`,
      // After a reboot, the hardware clock has already set the time.
      undo: independently(
        `if [ -s ${kept(id)} ]; then
  date -s "@$(awk -v boot=$(cat ${kept(id)}) '{ printf "%.3f", boot + $1 }' /proc/uptime)"
fi
rm -f ${kept(id)}`,
        `[ ! -s ${stopped(id)} ] || systemctl start --no-block $(cat ${stopped(id)})\nrm -f ${stopped(id)}`,
      ),
    })),
  evidence: onEachTarget(checkClock),

  remains: onEachTarget(checkClock),
});

async function checkClock({ testbed, params }: FaultCall, target: string): Promise<Evidence> {
  const [here, there] = await Promise.all(
    [testbed.host(target), testbed.observer].map((host) => host.run(['date', '+%s'], { timeoutMs: 10_000 })),
  );
  const offS = Number(here?.stdout) - Number(there?.stdout);
  return {
    witness: 'clock of the observer',
    holds: Math.abs(offS - Number(params['seconds'])) <= TOLERANCE_S,
    detail: `the clock of ${target} differs by ${offS} s`,
  };
}
