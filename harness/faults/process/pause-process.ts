// This fault suspends a process, which is a grey failure: the connections stay open, and the supervisor still sees a running process.
import { checkProcessStates } from './process-evidence.ts';
import { PROCESS_PARAMETER, defineProcessFault, sendSignalCommand } from './processes.ts';

export const pauseProcess = defineProcessFault({
  name: 'pause-process',
  summary: 'Suspends a process with SIGSTOP: it keeps its connections but does nothing.',
  parameters: { process: PROCESS_PARAMETER },
  down: () => ({ how: 'paused' }),
  scripts: (shell) => ({
    inject: `${shell.recordPids}\n${sendSignalCommand('STOP', shell)}`,
    // The undo resumes the recorded processes as well as the current ones, because listing processes may fail now. SIGCONT does not harm a
    // running process.
    undo: `kill -CONT ${shell.recorded} $({ ${shell.pids}; } || true) 2> /dev/null || true\n${shell.deletePidFile}`,
  }),
  evidence: (call) => checkProcessStates(call, 'stopped'),

  // A liveness probe may replace the suspended process. That is the cluster's reaction to the fault, so the fault still counts as active.
  remains: (call) => checkProcessStates(call, 'stopped or killed'),
});
