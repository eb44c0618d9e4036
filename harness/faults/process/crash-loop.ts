// This fault kills a process repeatedly, so that its supervisor waits longer and longer before each restart.
import { checkEachTarget } from '../fault.ts';
import { independentSteps } from '../undo/undo-script.ts';
import { checkLoopUnitIsActive, checkProcessStates } from './process-evidence.ts';
import {
  stopLoopScript,
  loopUnitName,
  PROCESS_PARAMETER,
  defineProcessFault,
  startLoopScript,
  startUnitScript,
} from './processes.ts';

const checkKillLoopIsRunning = checkEachTarget((call, target) =>
  checkLoopUnitIsActive(call, target, loopUnitName(call.id)),
);

export const crashLoop = defineProcessFault({
  name: 'crash-loop',
  summary: 'Kills a process with SIGKILL every few seconds.',
  parameters: {
    process: PROCESS_PARAMETER,
    everyS: { summary: 'seconds between kills', default: 5, min: 1, max: 60 },
  },
  down: () => ({ how: 'killed', comesBack: true }),
  scripts: ({ unit, pids, recordPids: remember, deletePidFile: forget }, { params, id }) => {
    const kill = `kill -KILL $({ ${pids}; }) 2> /dev/null || true`;
    const loop = `while :; do ${kill}; sleep ${String(params['everyS'])}; done`;
    return {
      inject: `${remember}
${startLoopScript(id, loop)}
sleep 0.2`,
      undo: independentSteps(stopLoopScript(id), unit ? startUnitScript(unit) : '', forget),
    };
  },
  evidence: async (call) => [
    ...(await checkProcessStates(call, 'killed')),
    ...(await checkKillLoopIsRunning(call)),
  ],

  remains: checkKillLoopIsRunning,
});
