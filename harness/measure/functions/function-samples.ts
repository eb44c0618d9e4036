// Records the samples that a test process sends during one scenario.
import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import type { JournalWriter } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { HoldfastError } from '../../util/errors.ts';
import { withTimeout } from '../../util/wait.ts';
import type { FunctionProbes, FunctionSampleLine } from './protocol.ts';

/** The time for the last lines, in addition to the timeout of the calls in flight. */
const LAST_LINES_MS = 1_000;

export interface FunctionSamples {
  /** Resolves when the calls in flight are recorded. A test process that is stalled or gone leaves them out. */
  close(): Promise<void>;
}

/** @throws HoldfastError if the test process has ended */
export async function recordFunctionSamples(
  { socket, definitions }: FunctionProbes,
  journal: JournalWriter,
  clock: RunClock,
): Promise<FunctionSamples> {
  const connection = connect(socket);
  await once(connection, 'connect').catch((cause: unknown) => {
    throw new HoldfastError('the process with the probes of the test has ended', { cause });
  });
  const closed = new Promise((resolve) => connection.on('error', () => undefined).on('close', resolve));
  createInterface({ input: connection })
    .on('error', () => undefined)
    .on('line', (text) => {
      const line = parseLine(text);
      // A probe that was added during the scenario has no baseline, so it counts from the next scenario on.
      if (!line || !definitions.some(({ name }) => name === line.probe)) return;
      const { t, ...seen } = line;
      journal.append({ ...seen, atMs: clock.fromMonotonicNs(BigInt(t)) });
    });
  return {
    close: async () => {
      connection.end();
      const limitMs = Math.max(...definitions.map(({ timeoutMs }) => timeoutMs)) + LAST_LINES_MS;
      await withTimeout('the last calls of the probes', limitMs, closed).catch(() => connection.destroy());
    },
  };
}

/** A process that is killed can leave half a line. */
function parseLine(text: string): FunctionSampleLine | undefined {
  try {
    return JSON.parse(text) as FunctionSampleLine;
  } catch {
    return undefined;
  }
}
