// Waits until systemd has finished booting a host.
import { CommandError, HoldfastError } from '../util/errors.ts';
import { waitFor } from '../util/wait.ts';
import type { Host } from './host.ts';

export interface SystemdWaitOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** Accepts failed units, for hosts that holdfast did not set up. */
  readonly accepts?: 'degraded';
}

/** The error message of systemd 239 and older (as on CentOS 7), whose systemctl has no --wait. */
const WAIT_UNSUPPORTED_MESSAGE = "unrecognized option '--wait'";

/** @throws HoldfastError that lists the failed units */
export async function waitForSystemd(host: Host, options: SystemdWaitOptions): Promise<void> {
  const state = await waitFor(`systemd on ${host.name}`, { ...options, intervalMs: 100 }, async (signal) => {
    // --wait blocks until systemd has booted, but fails immediately while its bus is not available.
    const argv = ['systemctl', 'is-system-running'];
    const runOptions = { acceptExitCodes: [0, 1], timeoutMs: options.timeoutMs, signal };
    const waited = await host.run([...argv, '--wait'], runOptions);
    const { stdout, stderr } = waited.stderr.includes(WAIT_UNSUPPORTED_MESSAGE)
      ? await host.run(argv, runOptions)
      : waited;
    const answer = stdout.trim();
    return answer === 'running' || answer === 'degraded' || answer === 'maintenance'
      ? { done: answer }
      : { missing: [answer, stderr.trim()].join(' ').trim() };
  });
  if (state === 'running' || state === options.accepts) return;
  throw new HoldfastError(`${host.name} is up but ${state}: ${await describeFailedUnits(host)}`, {
    hint: `holdfast exec ${host.name} -- systemctl status --failed`,
  });
}

async function describeFailedUnits(host: Host): Promise<string> {
  try {
    const { stdout } = await host.run(['systemctl', 'list-units', '--failed', '--plain', '--no-legend']);
    const units = stdout.split('\n').flatMap((line) => line.trim().split(/\s+/)[0] || []);
    return units.length === 0 ? 'systemd lists no failed units' : `failed units: ${units.join(', ')}`;
  } catch (thrown) {
    if (thrown instanceof CommandError) return `the failed units cannot be listed (${thrown.message})`;
    throw thrown;
  }
}
