// The child process that runs one shard for parallel-labs.ts. Each shard needs its own process, for three reasons: labs are leased to
// processes, holdfast's CPU use is measured per process, and judging one shard must not delay another.
import { explainError } from '../../util/errors.ts';
import { interruptible } from '../../util/processes/interruptible.ts';
import type { RunRequest } from '../options/options.ts';
import { run } from '../run.ts';

const note = (text: string): void => {
  if (process.connected) process.send?.(text);
};

async function perform(request: RunRequest): Promise<void> {
  try {
    const { failure } = await interruptible({ note }, (signal) => run(request, { note, signal }));
    if (failure) note(explainError(failure));
  } catch (thrown) {
    note(explainError(thrown));
  }
  process.exit();
}

process.once('message', (request: RunRequest) => void perform(request));
// If the parent process has ended, SIGTERM makes this process heal its faults and clean up.
process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'));
