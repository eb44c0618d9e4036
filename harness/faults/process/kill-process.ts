// This fault kills a process without a clean shutdown. The supervisor restarts the process, unless the parameter `stays` is set.
import { releaseOf } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import type { FaultCall } from '../fault.ts';
import { independently } from '../undo/own-undo.ts';
import { checkKeptDown, checkProcessStates } from './process-evidence.ts';
import {
  endLoop,
  keepEnding,
  PROCESS_PARAMETER,
  processFault,
  type ProcessShell,
  signal,
  startLoop,
  startUnit,
} from './processes.ts';

export const killProcess = processFault({
  name: 'kill-process',
  summary: 'Kills a process with SIGKILL. Its supervisor restarts it unless `stays` is set.',
  parameters: {
    process: PROCESS_PARAMETER,
    stays: { summary: 'keep the process down until healed', default: false },
  },
  down: ({ params }) => ({ how: 'killed', ...(params['stays'] !== true && { comesBack: true }) }),
  scripts: (shell, { params, id, topology }) => {
    const { unit, isChild, remember, forget } = shell;
    const stays = params['stays'] === true;
    const killed = `${remember}\n${signal('KILL', shell)}`;
    if (isChild) {
      return stays
        ? { inject: `${killed}\n${keepEnding(shell, id)}`, undo: `${endLoop(id)}\n${forget}` }
        : { inject: killed, undo: forget };
    }
    // systemd restarts a unit immediately, so restarts are disabled before the kill. kubelet takes seconds to restart a static pod, and
    // would stop the pod cleanly if its manifest were gone, so the manifest is hidden after the kill.
    return unit
      ? {
          inject: `${stays ? forbidRestart(unit, id) : ''}\n${killed}\n`,
          undo: independently(allowRestart(unit, id), startUnit(unit), forget),
        }
      : {
          inject: `\n${killed}\n${stays ? withdraw(shell, id, releaseOf(topology).manifestIntervalMs) : ''}`,
          undo: stays ? independently(endLoop(id), shell.restoreManifest, forget) : forget,
        };
  },
  evidence: async (call) => [...(await checkProcessStates(call, 'killed')), ...(await checkStays(call))],

  remains: checkStays,
});

async function checkStays(call: FaultCall): Promise<readonly Evidence[]> {
  return call.params['stays'] === true ? checkKeptDown(call) : [];
}

/**
 * Returns a shell script that hides the manifest of a static pod. kubelet restarts the pod until it notices the change, so the script keeps
 * killing the pod for that long.
 */
function withdraw({ withdrawManifest, pids }: ProcessShell, id: string, noticedAfterMs: number): string {
  if (noticedAfterMs === 0) return withdrawManifest;
  const kill = `kill -KILL $({ ${pids}; }) 2> /dev/null`;
  return `${withdrawManifest}
${startLoop(id, `for fifth in $(seq ${noticedAfterMs / 200}); do ${kill}; sleep 0.2; done`)}`;
}

/** Returns a shell script that stops systemd from restarting the unit, until `allowRestartScript` runs or the host reboots. */
function forbidRestart(unit: string, id: string): string {
  const folder = `/run/systemd/system/${unit}.service.d`;
  return `mkdir -p ${folder}
printf '[Service]\\nRestart=no\\n' > ${folder}/holdfast-${id}.conf
systemctl daemon-reload`;
}

/** Returns an idempotent shell script that undoes `forbidRestartScript`. */
function allowRestart(unit: string, id: string): string {
  const folder = `/run/systemd/system/${unit}.service.d`;
  return `if [ -e ${folder}/holdfast-${id}.conf ]; then
  rm ${folder}/holdfast-${id}.conf
  rmdir ${folder} 2> /dev/null || true
  systemctl daemon-reload
fi`;
}
