// Evidence for faults on processes, taken from /proc, from the supervisor and from the process table.
import type { Host } from '../../hosts/host.ts';
import type { Evidence } from '../../record/events.ts';
import { sleepFor } from '../../util/wait.ts';
import { type FaultCall, checkEachTarget } from '../fault.ts';
import { loopUnitName, buildProcessScripts } from './processes.ts';

/** The checks retry every 100 ms, because signals take effect with a delay, and a killed process first has to release its memory. */
const MAX_STATE_POLLS = 30;

/** Readable names for the state letters in field 3 of /proc/<pid>/stat (proc(5)). */
const PROCESS_STATE_NAMES: Readonly<Record<string, string>> = { T: 'stopped', Z: 'defunct' };
const ACCEPTED_PROCESS_STATES = {
  killed: ['Z', 'gone'],
  stopped: ['T'],
  'stopped or killed': ['T', 'Z', 'gone'],
};

/** Checks on each target that the processes that were recorded before the fault are now in the expected state. */
export async function checkProcessStates(
  call: FaultCall,
  wanted: keyof typeof ACCEPTED_PROCESS_STATES,
): Promise<readonly Evidence[]> {
  return Promise.all(
    call.targets.map(async (target) => {
      const host = call.testbed.host(target);
      const { states } = buildProcessScripts(call, target);
      let evidence = await ask(host, states);
      for (let tenth = 0; tenth < MAX_STATE_POLLS && !evidence.holds; tenth += 1) {
        await sleepFor(100);
        evidence = await ask(host, states);
      }
      return evidence;
    }),
  );

  async function ask(host: Host, states: string): Promise<Evidence> {
    const { stdout } = await host.run(['sh', '-c', states], { timeoutMs: 10_000 });
    const processes = stdout
      .trim()
      .split('\n')
      .map((line) => line.split(' '));
    const isAsWanted = ([, state = '']: readonly string[]): boolean =>
      ACCEPTED_PROCESS_STATES[wanted].includes(state);
    const found = processes.map(
      ([pid = '', state = '']) => `process ${pid} is ${PROCESS_STATE_NAMES[state] ?? state}`,
    );
    return {
      witness: `kernel of ${host.name}`,
      // Child processes may have ended by themselves, so it is enough if one process is in the expected state and the others are gone.
      holds: processes.some(isAsWanted) && processes.every((one) => isAsWanted(one) || one[1] === 'gone'),
      detail: `expected ${wanted}: ${found.join(', ')}`,
    };
  }
}

/** Checks that the process does not run on any target, and that its supervisor will not start it. */
export async function checkProcessStaysDown(call: FaultCall): Promise<readonly Evidence[]> {
  return (await Promise.all([checkProcessNotRunning(call), checkSupervisorWontRestart(call)])).flat();
}

const checkSupervisorWontRestart = checkEachTarget(async (call, target) => {
  const { process, unit, isChild, hasManifest } = buildProcessScripts(call, target);
  if (isChild) return checkLoopUnitIsActive(call, target, loopUnitName(call.id));
  // systemd needs a moment to notice that the process has ended.
  const ask = unit
    ? `for tenth in $(seq ${MAX_STATE_POLLS}); do
  state=$(systemctl show -p ActiveState ${unit})
  case $state in *=inactive | *=failed) break ;; esac
  sleep 0.1
done
echo "\${state#*=}"`
    : `${hasManifest} && echo wanted || echo withdrawn`;
  const { stdout } = await call.testbed.host(target).run(['sh', '-c', ask], { timeoutMs: 10_000 });
  const state = stdout.trim();
  return {
    witness: `supervisor on ${target}`,
    holds: ['inactive', 'failed', 'withdrawn'].includes(state),
    detail: `${process} is ${state}`,
  };
});

const checkProcessNotRunning = checkEachTarget(async (call, target) => {
  const { process, pids: running } = buildProcessScripts(call, target);
  const ask = `for tenth in $(seq ${MAX_STATE_POLLS}); do
  left=$({ ${running}; })
  [ -n "$left" ] || break
  sleep 0.1
done
echo "$left"`;
  const { stdout } = await call.testbed.host(target).run(['sh', '-c', ask], { timeoutMs: 10_000 });
  const pids = stdout.trim().split('\n').filter(Boolean);
  return {
    witness: `process table of ${target}`,
    holds: pids.length === 0,
    detail:
      pids.length === 0 ? `no ${process} process` : `${process} still runs as process ${pids.join(', ')}`,
  };
});

/** Checks that the transient systemd unit in which a fault runs its loop is still active. */
export async function checkLoopUnitIsActive(
  { testbed }: FaultCall,
  target: string,
  unit: string,
): Promise<Evidence> {
  const argv = ['systemctl', 'is-active', unit];
  const { stdout } = await testbed.host(target).run(argv, { acceptExitCodes: [0, 3], timeoutMs: 10_000 });
  return {
    witness: `systemd on ${target}`,
    holds: stdout.trim() === 'active',
    detail: `the loop is ${stdout.trim()}`,
  };
}
