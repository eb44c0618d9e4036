// The child process that runs one shard for parallel-labs.ts. Each shard needs its own process, for three reasons: labs are leased to
// processes, holdfast's CPU use is measured per process, and judging one shard must not delay another.
import { explainError } from '../../util/errors.ts';
import { runInterruptibly } from '../../util/processes/interruptible.ts';
import type { RunRequest } from '../options/options.ts';
import { runScenarios } from '../run.ts';

const sendNoteToParent = (text: string): void => {
  if (process.connected) process.send?.(text);
};

async function runShardAndExit(request: RunRequest): Promise<void> {
  try {
    const { failure } = await runInterruptibly({ note: sendNoteToParent }, (signal) =>
      runScenarios(request, { note: sendNoteToParent, signal }),
    );
    if (failure) sendNoteToParent(explainError(failure));
  } catch (thrown) {
    sendNoteToParent(explainError(thrown));
  }
  process.exit();
}

process.once('message', (request: RunRequest) => void runShardAndExit(request));
// If the parent process has ended, SIGTERM makes this process heal its faults and clean up.
process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'));
