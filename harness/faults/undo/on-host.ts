// Support for faults that a host injects and undoes itself. The undo script is on the host before the fault is injected, so the fault ends
// whatever happens to holdfast or to the network. The script is run by:
// - holdfast, over a connection that no fault cuts;
// - a systemd timer, at the fault's time limit;
// - a systemd unit at boot, before any part of the cluster starts.
import { type Host, LOWER_PRIORITY_COMMAND } from '../../hosts/host.ts';
import type { Evidence } from '../../record/events.ts';
import { asError, CommandError, HoldfastError } from '../../util/errors.ts';
import { waitFor } from '../../util/wait.ts';
import type { Fault, FaultCall, HostFaultScripts, InjectionTimeRange } from '../fault.ts';
import {
  armUndoScript,
  beginInjectionScript,
  UNDO_FOLDER,
  undoScriptPath,
  undoScript,
} from './undo-script.ts';

const SCRIPT_TIMEOUT_MS = 30_000;
const READY_TIMEOUT_MS = 60_000;
/** How long healing retries an unreachable host. This must be less than the 90 s that callers wait for healing. */
const RECONNECT_TIMEOUT_MS = 60_000;
/** How long a host may need to run the undo script after its timer has fired. */
const TIMER_UNDO_DURATION_MS = 10_000;
const RECONNECT_INTERVAL_MS = 1_000;

export function defineHostFault<Name extends string, ParameterName extends string = never>(
  fault: Omit<Fault<Name, ParameterName>, 'inject' | 'heal'> & Required<Pick<Fault, 'scripts'>>,
): Fault<Name, ParameterName> {
  return {
    ...fault,
    inject: (call) => injectOnHosts(call, fault.scripts(call)),
    remains: async (call) => {
      const hosts = [...new Set(fault.scripts(call).map(({ host }) => host))];
      const [undos, own = []] = await Promise.all([
        Promise.all(hosts.map((host) => checkNotUndone(call, host))),
        fault.remains?.(call),
      ]);
      return [...own, ...undos];
    },
    heal: (call) => undoOnHosts(call, fault.scripts(call)),
  };
}

/** Checks that the undo script has not run yet. The host's timer, a reboot or `holdfast heal` may have run it. */
async function checkNotUndone({ testbed, id }: FaultCall, host: string): Promise<Evidence> {
  const holds = (await activeFaultIdsOn(testbed.host(host))).includes(id);
  return { witness: `undo script on ${host}`, holds, detail: holds ? 'has not run' : 'has run already' };
}

/** Arms the undo on every host first, and then injects the fault on all hosts at once. */
async function injectOnHosts(
  call: FaultCall,
  scripts: readonly HostFaultScripts[],
): Promise<InjectionTimeRange> {
  await Promise.all(scripts.map((one) => installUndoOnHost(call, one)));
  await Promise.all(
    scripts.map(async ({ host, ready }) => {
      if (ready === undefined) return;
      await call.testbed.host(host).run(['sh', '-eu', '-c', ready], { timeoutMs: READY_TIMEOUT_MS });
    }),
  );
  const fromNs = process.hrtime.bigint();
  await Promise.all(
    scripts.map(({ host, inject, timeoutMs = SCRIPT_TIMEOUT_MS }) => {
      const argv = ['sh', '-eu', '-c', `${beginInjectionScript(call.id)}\n${inject}`];
      return call.testbed.host(host).run(argv, { timeoutMs });
    }),
  );
  return { fromNs, toNs: process.hrtime.bigint() };
}

/**
 * Runs the undo script on each host that still has it, so a second call does nothing. An unreachable host is retried until its own timer
 * must have undone the fault, for at most 60 s.
 */
async function undoOnHosts(
  { testbed, id, limitMs }: FaultCall,
  scripts: readonly HostFaultScripts[],
): Promise<void> {
  const path = undoScriptPath(id);
  const limit = {
    timeoutMs: Math.min(RECONNECT_TIMEOUT_MS, limitMs + TIMER_UNDO_DURATION_MS),
    intervalMs: RECONNECT_INTERVAL_MS,
  };
  await Promise.all(
    [...new Set(scripts.map(({ host }) => host))].map(async (host) => {
      const failure = await waitFor(`undo of ${id} on ${host}`, limit, async () => {
        try {
          // The host's timer may run and delete the script at the same moment, so a failure counts only if the script is still there.
          const argv = ['sh', '-c', `[ ! -e ${path} ] || sh ${path} || [ ! -e ${path} ]`];
          await testbed.host(host).run(argv, { timeoutMs: SCRIPT_TIMEOUT_MS });
          return { done: undefined };
        } catch (thrown) {
          if (thrown instanceof CommandError && thrown.failure.exitCode === undefined) throw thrown;
          return { done: asError(thrown) };
        }
      }).catch(asError);
      if (failure)
        throw new HoldfastError(
          `cannot undo ${id} on ${host}: ${failure.message}`,
          manualUndoHint(host, [id]),
        );
    }),
  );
}

function manualUndoHint(host: string, ids: readonly string[]): { readonly hint: string } {
  const commands = ids.map((id) => `sh -x ${undoScriptPath(id)}`).join('; ');
  return { hint: `the host keeps trying; to see where it stops, run there as root (${host}): ${commands}` };
}

/** Returns the ids of all faults that are active on a host, whichever run injected them. */
export async function activeFaultIdsOn(host: Host): Promise<readonly string[]> {
  const script = `for undo in ${UNDO_FOLDER}/*.sh; do [ ! -e "$undo" ] || basename "$undo" .sh; done`;
  const { stdout } = await host.run(['sh', '-c', script], { timeoutMs: SCRIPT_TIMEOUT_MS });
  return stdout.split('\n').filter((line) => line !== '');
}

/**
 * Undoes all faults that any run has left on a host, newest first, and returns their ids.
 * @throws HoldfastError after all faults were tried, if some could not be undone
 */
export async function undoAllFaultsOn(host: Host): Promise<readonly string[]> {
  const script = `for undo in $(ls -t ${UNDO_FOLDER}/*.sh 2> /dev/null); do
  name=$(basename "$undo" .sh)
  if sh "$undo" >&2; then echo "undone $name"; else echo "failed $name"; fi
done`;
  const { stdout, stderr } = await host.run(['sh', '-c', script], { timeoutMs: SCRIPT_TIMEOUT_MS });
  const ids = (outcome: string): string[] =>
    stdout
      .split('\n')
      .flatMap((line) => (line.startsWith(`${outcome} `) ? line.slice(outcome.length + 1) : []));
  const failed = ids('failed');
  if (failed.length > 0) {
    const text = `${host.name}: cannot undo ${failed.join(', ')}: ${stderr.trim()}`;
    throw new HoldfastError(text, manualUndoHint(host.name, failed));
  }
  return ids('undone');
}

async function installUndoOnHost(
  { testbed, id, limitMs }: FaultCall,
  { host: name, undo }: HostFaultScripts,
): Promise<void> {
  const host = testbed.host(name);
  await host.upload(undoScriptPath(id), undoScript(id, undo), { mode: 0o700 });
  await host.run(['sh', '-eu', '-s'], {
    stdin: `${LOWER_PRIORITY_COMMAND}${armUndoScript(id, limitMs)}`,
    timeoutMs: SCRIPT_TIMEOUT_MS,
  });
}
