// Stops a process through its supervisor, with a clean shutdown, and keeps it down until healed.
import { checkKeptDown } from './process-evidence.ts';
import { endLoop, keepEnding, PROCESS_PARAMETER, processFault, signal, startUnit } from './processes.ts';

/**
 * kubelet notices a changed manifest after up to 20 s, and an apiserver waits for its clients until the pod's grace period of 30 s ends.
 * systemd waits for 90 s.
 */
const GONE_WITHIN_S = 90;

export const stopProcess = processFault({
  name: 'stop-process',
  summary: 'Stops a process cleanly through its supervisor and keeps it down until healed.',
  parameters: { process: PROCESS_PARAMETER },
  down: () => ({ how: 'stopped' }),
  scripts: (shell, { id }) => {
    const { unit, isChild, pids, remember, states, forget, withdrawManifest, restoreManifest } = shell;
    // A parent may start the next child immediately, so there may never be a moment without one.
    const isRunning = isChild ? `${states} | grep -v ' gone$'` : pids;
    const stop = unit
      ? `systemctl stop ${unit}`
      : `${isChild ? `${keepEnding(shell, id)}\n${signal('TERM', shell)}` : withdrawManifest}
for half in $(seq ${2 * GONE_WITHIN_S}); do { ${isRunning}; } > /dev/null || break; sleep 0.5; done`;
    const start = unit ? startUnit(unit) : isChild ? endLoop(id) : restoreManifest;
    return { inject: `${remember}\n${stop}`, undo: `${start}\n${forget}`, timeoutMs: 1500 * GONE_WITHIN_S };
  },
  evidence: checkKeptDown,

  remains: checkKeptDown,
});
