// Suspends a process: a grey failure. Its connections stay open, and its supervisor still sees it running.
import { checkProcessStates } from './process-evidence.ts';
import { PROCESS_PARAMETER, processFault, signal } from './processes.ts';

export const pauseProcess = processFault({
  name: 'pause-process',
  summary: 'Suspends a process with SIGSTOP: it keeps its connections but does nothing.',
  parameters: { process: PROCESS_PARAMETER },
  down: () => ({ how: 'paused' }),
  scripts: (shell) => ({
    inject: `${shell.remember}\n${signal('STOP', shell)}`,
    // Those that were suspended, even if they cannot be listed now. Processes that run ignore the signal.
    undo: `kill -CONT ${shell.recorded} $({ ${shell.pids}; } || true) 2> /dev/null || true\n${shell.forget}`,
  }),
  evidence: (call) => checkProcessStates(call, 'stopped'),

  // A liveness probe may replace the process. That is the reaction of the cluster, not the end of the fault.
  remains: (call) => checkProcessStates(call, 'stopped or killed'),
});
