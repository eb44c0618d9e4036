// Implements --workers: runs several labs on this machine at once, each with one shard of the scenarios, and merges their reports.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { providerDefinition } from '../../lab/providers/providers.ts';
import { reproduceCommand } from '../../report/reporters/digest.ts';
import { asError, EnvironmentError, UsageError } from '../../util/errors.ts';
import { forkHoldfastProcess } from '../../util/processes/own-process.ts';
import { pluralize } from '../../util/text.ts';
import type { CallerHooks } from '../caller.ts';
import type { ExperimentOutcome } from '../experiment.ts';
import { countLabsThatFit } from '../labs/capacity.ts';
import type { ResolvedRunRequest } from '../options/complete-request.ts';
import type { RunRequest } from '../options/options.ts';
import { mergeShards } from './merge.ts';

/**
 * Returns how many labs the run uses in parallel.
 * @throws UsageError or EnvironmentError if the user asked for more labs than are possible
 */
export async function parallelLabCount(request: ResolvedRunRequest): Promise<number> {
  const { workers = 1, force } = request;
  if (workers === 1) return 1;
  const kind = providerDefinition(request.providerName);
  const single = (['cluster', 'instance', 'keep', 'shard', 'ui'] as const).find(
    (flag) => request[flag] !== undefined && request[flag] !== false,
  );
  const { scenarios, topology } = request;
  const fixed = topology.userFiles && 'a topology with files, whose addresses are fixed';
  const reason = single ? `--${single}` : kind.isLocal ? fixed : `--provider ${kind.name}`;
  if (workers === 'auto') return reason ? 1 : Math.min(await countLabsThatFit(topology), scenarios.length);
  if (reason !== undefined) {
    throw new UsageError(
      `--workers ${workers} cannot be combined with ${reason}, which means a single cluster`,
    );
  }
  const wanted = Math.min(workers, scenarios.length);
  const fitting = force ? wanted : await countLabsThatFit(topology);
  if (wanted <= fitting) return wanted;
  throw new EnvironmentError(
    `--workers ${workers}: this machine can run ${pluralize(fitting, 'cluster')} of ${pluralize(topology.hosts.length, 'host')} at once`,
    { hint: 'use --workers auto, or add --force' },
  );
}

/**
 * @param given the user's original request, so that each shard resolves it in the same way
 * @param start starts the process of one shard, which receives its request as an IPC message and sends back its progress
 */
export async function runOnParallelLabs(
  given: RunRequest,
  request: Pick<ResolvedRunRequest, 'build' | 'scenarios' | 'seed' | 'reports' | 'command'>,
  { workers, caller }: { readonly workers: number; readonly caller: Required<CallerHooks> },
  start = (): ChildProcess => forkHoldfastProcess('part', ['ignore', 'ignore', 'pipe', 'ipc']),
): Promise<ExperimentOutcome> {
  const { signal, phase, note } = caller;
  const { build, scenarios, seed, command } = request;
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-workers-'));
  try {
    // The images are prepared once here, because otherwise every shard would build them.
    await build.openProvider(phase, signal);
    const parts = Array.from({ length: workers }, (_, index) => index + 1);
    await Promise.all(
      parts.map((part) => {
        const own = { shard: { current: part, total: workers }, reports: join(folder, String(part)) };
        const partial = { ...given, scenarios, seed, command, workers: 1, force: true, ...own };
        return runShardProcess(start(), partial, (line) => note(`${part}: ${line}`), signal);
      }),
    );
    const outcome = await mergeShards({
      folders: [folder],
      reports: request.reports,
      command: reproduceCommand({ run: request }),
    });
    return { ...outcome, failure: signal.aborted ? asError(signal.reason) : outcome.failure };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Resolves when the shard's process has exited, whatever its result. */
async function runShardProcess(
  child: ChildProcess,
  request: RunRequest,
  note: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const interrupt = (): void => void child.kill('SIGINT');
  signal.addEventListener('abort', interrupt, { once: true });
  child.on('message', (text) => note(text as string));
  // The process writes to stderr only if it crashes.
  if (child.stderr) createInterface({ input: child.stderr }).on('line', note);
  child.send(request);
  if (signal.aborted) interrupt();
  await once(child, 'close');
  signal.removeEventListener('abort', interrupt);
}
