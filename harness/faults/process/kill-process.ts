// This fault kills a process without a clean shutdown. The supervisor restarts the process, unless the parameter `stays` is set.
import { releaseFactsOf } from '../../domain/facts.ts';
import type { Evidence } from '../../record/events.ts';
import type { FaultCall } from '../fault.ts';
import { independentSteps } from '../undo/undo-script.ts';
import { checkProcessStaysDown, checkProcessStates } from './process-evidence.ts';
import {
  stopLoopScript,
  killRestartsScript,
  PROCESS_PARAMETER,
  defineProcessFault,
  type ProcessScripts,
  sendSignalCommand,
  startLoopScript,
  startUnitScript,
} from './processes.ts';

export const killProcess = defineProcessFault({
  name: 'kill-process',
  summary: 'Kills a process with SIGKILL. Its supervisor restarts it unless `stays` is set.',
  parameters: {
    process: PROCESS_PARAMETER,
    stays: { summary: 'keep the process down until healed', default: false },
  },
  down: ({ params }) => ({ how: 'killed', ...(params['stays'] !== true && { comesBack: true }) }),
  scripts: (shell, { params, id, topology }) => {
    const { unit, isChild, recordPids: remember, deletePidFile: forget } = shell;
    const stays = params['stays'] === true;
    const killed = `${remember}\n${sendSignalCommand('KILL', shell)}`;
    if (isChild) {
      return stays
        ? { inject: `${killed}\n${killRestartsScript(shell, id)}`, undo: `${stopLoopScript(id)}\n${forget}` }
        : { inject: killed, undo: forget };
    }
    // systemd restarts a unit immediately, so restarts are disabled before the kill. kubelet takes seconds to restart a static pod, and
    // would stop the pod cleanly if its manifest were gone, so the manifest is hidden after the kill.
    return unit
      ? {
          inject: `${stays ? forbidRestartScript(unit, id) : ''}\n${killed}\n`,
          undo: independentSteps(allowRestartScript(unit, id), startUnitScript(unit), forget),
        }
      : {
          inject: `\n${killed}\n${stays ? keepStaticPodDownScript(shell, id, releaseFactsOf(topology).manifestIntervalMs) : ''}`,
          undo: stays ? independentSteps(stopLoopScript(id), shell.restoreManifest, forget) : forget,
        };
  },
  evidence: async (call) => [
    ...(await checkProcessStates(call, 'killed')),
    ...(await checkStaysDownIfRequested(call)),
  ],

  remains: checkStaysDownIfRequested,
});

async function checkStaysDownIfRequested(call: FaultCall): Promise<readonly Evidence[]> {
  return call.params['stays'] === true ? checkProcessStaysDown(call) : [];
}

/**
 * Returns a shell script that hides the manifest of a static pod. kubelet restarts the pod until it notices the change, so the script keeps
 * killing the pod for that long.
 */
function keepStaticPodDownScript(
  { hideManifest: withdrawManifest, pids }: ProcessScripts,
  id: string,
  noticedAfterMs: number,
): string {
  if (noticedAfterMs === 0) return withdrawManifest;
  const kill = `kill -KILL $({ ${pids}; }) 2> /dev/null`;
  return `${withdrawManifest}
${startLoopScript(id, `for fifth in $(seq ${noticedAfterMs / 200}); do ${kill}; sleep 0.2; done`)}`;
}

/** Returns a shell script that stops systemd from restarting the unit, until `allowRestartScript` runs or the host reboots. */
function forbidRestartScript(unit: string, id: string): string {
  const folder = `/run/systemd/system/${unit}.service.d`;
  return `mkdir -p ${folder}
printf '[Service]\\nRestart=no\\n' > ${folder}/holdfast-${id}.conf
systemctl daemon-reload`;
}

/** Returns an idempotent shell script that undoes `forbidRestartScript`. */
function allowRestartScript(unit: string, id: string): string {
  const folder = `/run/systemd/system/${unit}.service.d`;
  return `if [ -e ${folder}/holdfast-${id}.conf ]; then
  rm ${folder}/holdfast-${id}.conf
  rmdir ${folder} 2> /dev/null || true
  systemctl daemon-reload
fi`;
}
