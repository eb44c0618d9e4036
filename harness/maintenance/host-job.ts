// Runs a maintenance script on a host in its own systemd unit, so that the script finishes even if holdfast is killed. The script reports
// its progress by creating a file in its folder for each stage that it reaches.
import type { Host } from '../hosts/host.ts';
import { HoldfastError } from '../util/errors.ts';
import { waitFor } from '../util/wait.ts';

const STAGE_TIMEOUT_MS = 480_000;

/** The names of the script and of its log in the folder of a job. */
export const JOB_SCRIPT_FILE = 'script';
const JOB_LOG_FILE = 'log';

/** `look` prints this while the effect of the next stage may have begun already, as when a program shuts down gracefully. */
export const STAGE_UNDER_WAY = 'under-way';

export interface HostJob {
  readonly host: Host;
  /** The name of the job in messages and in its unit name, such as "upgrade". */
  readonly name: string;
  readonly folder: string;
  /** The name of the stage file that the script creates last. */
  readonly lastStage: string;
  /** Whether the script can be started again after a power cut. */
  readonly canResume: boolean;
  /** What the user has to do if the job fails. The text becomes part of the error's hint. */
  readonly afterFailure: string;
  /** Optional shell code that detects stages without a file, and prints one stage name on each line. */
  readonly look?: string;
}

export function jobUnitName(name: string): string {
  return `holdfast-${name}`;
}

/** Returns the content of the job's script file, which runs `body` in the job's folder and logs its output. */
export function jobScript(folder: string, body: string): string {
  return `set -eu\ncd ${folder}\nexec >> ${JOB_LOG_FILE} 2>&1\n${body}\n`;
}

export async function startJob({ host, name, folder }: HostJob): Promise<void> {
  const unit = jobUnitName(name);
  // systemd-run cannot reuse the name of a failed unit until the unit is reset.
  await host.run(['systemctl', 'reset-failed', unit], { acceptExitCodes: [0, 1] });
  await host.run(['systemd-run', '--quiet', `--unit=${unit}`, 'sh', `${folder}/${JOB_SCRIPT_FILE}`]);
}

/**
 * Waits until the job reaches one of the given stages.
 * @returns the earliest and the latest time at which the stage can have been reached
 * @throws HoldfastError if the job failed
 */
export async function waitForJobStage(
  job: HostJob,
  wanted: readonly string[],
): Promise<{ readonly fromNs: bigint; readonly toNs: bigint }> {
  const { host, name, folder, lastStage, canResume, look = '' } = job;
  let fromNs = process.hrtime.bigint();
  const argv = [
    'sh',
    '-c',
    `systemctl show -p SubState ${jobUnitName(name)} | cut -d = -f 2\ncd ${folder} || exit 0\nls\n${look}`,
  ];
  const limit = { timeoutMs: STAGE_TIMEOUT_MS, intervalMs: 100 };
  const hasFailed = await waitFor(`the ${name} of ${host.name}`, limit, async () => {
    const polledAtNs = process.hrtime.bigint();
    const { stdout } = await host.run(argv, { timeoutMs: 10_000 });
    const [state = '', ...reachedStages] = stdout.trim().split('\n');
    if (reachedStages.some((line) => wanted.includes(line))) return { done: false };
    const isInterrupted = state === 'dead' && !reachedStages.includes(lastStage);
    if (state === 'failed' || (isInterrupted && !canResume)) return { done: true };
    if (isInterrupted) await startJob(job);
    if (!reachedStages.includes(STAGE_UNDER_WAY)) fromNs = polledAtNs;
    return { missing: state };
  });
  const toNs = process.hrtime.bigint();
  if (!hasFailed) return { fromNs, toNs };
  const { stdout } = await host.run(['tail', '-n', '5', `${folder}/${JOB_LOG_FILE}`]);
  throw new HoldfastError(`the ${name} of ${host.name} failed: ${stdout.trim()}`, {
    hint: `the script and its log are on that host, in ${folder}. ${job.afterFailure}`,
  });
}
