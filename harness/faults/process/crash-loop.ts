// This fault kills a process repeatedly, so that its supervisor waits longer and longer before each restart.
import { onEachTarget } from '../fault.ts';
import { independently } from '../undo/own-undo.ts';
import { checkLoop, checkProcessStates } from './process-evidence.ts';
import { endLoop, loopUnit, PROCESS_PARAMETER, processFault, startLoop, startUnit } from './processes.ts';

const checkLoops = onEachTarget((call, target) => checkLoop(call, target, loopUnit(call.id)));

export const crashLoop = processFault({
  name: 'crash-loop',
  summary: 'Kills a process with SIGKILL every few seconds.',
  parameters: {
    process: PROCESS_PARAMETER,
    everyS: { summary: 'seconds between kills', default: 5, min: 1, max: 60 },
  },
  down: () => ({ how: 'killed', comesBack: true }),
  scripts: ({ unit, pids, remember, forget }, { params, id }) => {
    const kill = `kill -KILL $({ ${pids}; }) 2> /dev/null || true`;
    const loop = `while :; do ${kill}; sleep ${String(params['everyS'])}; done`;
    return {
      inject: `${remember}
${startLoop(id, loop)}
sleep 0.2`,
      undo: independently(endLoop(id), unit ? startUnit(unit) : '', forget),
    };
  },
  evidence: async (call) => [...(await checkProcessStates(call, 'killed')), ...(await checkLoops(call))],

  remains: checkLoops,
});
