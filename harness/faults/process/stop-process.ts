// This fault stops a process cleanly through its supervisor, and keeps the process down until the fault is healed.
import { isBalancerProgram } from '../../domain/description.ts';
import { checkProcessStaysDown } from './process-evidence.ts';
import {
  stopLoopScript,
  killRestartsScript,
  PROCESS_PARAMETER,
  defineProcessFault,
  sendSignalCommand,
  startUnitScript,
} from './processes.ts';

/**
 * The timeout covers the slowest stop. kubelet notices a changed manifest after up to 20 s, and an apiserver then waits for its clients for
 * the pod's grace period of 30 s. systemd waits for up to 90 s.
 */
const STOP_TIMEOUT_S = 90;

export const stopProcess = defineProcessFault({
  name: 'stop-process',
  summary: 'Stops a process cleanly through its supervisor and keeps it down until healed.',
  parameters: { process: PROCESS_PARAMETER },
  down: () => ({ how: 'stopped' }),
  scripts: (shell, { id }) => {
    const {
      unit,
      isChild,
      pids,
      recordPids: remember,
      states,
      deletePidFile: forget,
      hideManifest: withdrawManifest,
      restoreManifest,
    } = shell;
    // For a child process, the script waits only for the recorded ids, because the parent may start a replacement immediately.
    const isRunning = isChild ? `${states} | grep -v ' gone$'` : pids;
    // Supervisors may let a balancer refuse new clients while it waits for its connections, and watches never end. SIGTERM is the fast
    // shutdown of both HAProxy and nginx.
    const hurry = isBalancerProgram(shell.process) ? `kill -TERM $({ ${pids}; }) 2> /dev/null || true; ` : '';
    const stop = unit
      ? `${hurry && `systemctl stop --no-block ${unit}; ${hurry}`}systemctl stop ${unit}`
      : `${isChild ? `${killRestartsScript(shell, id)}\n${sendSignalCommand('TERM', shell)}` : withdrawManifest}
for half in $(seq ${2 * STOP_TIMEOUT_S}); do { ${isRunning}; } > /dev/null || break; ${hurry}sleep 0.5; done`;
    const start = unit ? startUnitScript(unit) : isChild ? stopLoopScript(id) : restoreManifest;
    return { inject: `${remember}\n${stop}`, undo: `${start}\n${forget}`, timeoutMs: 1500 * STOP_TIMEOUT_S };
  },
  evidence: checkProcessStaysDown,

  remains: checkProcessStaysDown,
});
