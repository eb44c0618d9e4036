// Runs one part of the scenarios for parallel-labs.ts. It needs a process of its own: labs are leased to processes, holdfast's share of the CPU
// time is measured by process, and judging one part must not delay another.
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
// Heals and cleans up if the process that merges the parts has ended.
process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'));
