// The log format of a probe pod. Each log line is a JSON object with a batch of everything that the prober has written since the previous
// line.
import { randomUUID } from 'node:crypto';
import type { ProberLine } from '../probes/protocol.ts';

export interface PodLogBatch {
  /** A random id that changes when the container restarts. */
  readonly life: string;
  /** The sequence number of the batch, which starts at 1 and has no gaps. */
  readonly number: number;
  /** When the batch was written, as CLOCK_MONOTONIC of the node in nanoseconds. */
  readonly t: string;
  readonly lines: readonly ProberLine[];
}

/** Returns a function that packs several lines of the prober into one numbered log line. */
export function createBatchFormatter(): (lines: string) => string {
  const life = randomUUID();
  let number = 0;
  return (lines) => {
    const head = JSON.stringify({ life, number: (number += 1), t: String(process.hrtime.bigint()) });
    return `${head.slice(0, -1)},"lines":[${lines.trimEnd().replaceAll('\n', ',')}]}\n`;
  };
}

/** Returns the batches in the order of the log, and skips any other output of the container. */
export function parseLogBatches(log: string): readonly PodLogBatch[] {
  return log.split('\n').flatMap((line): PodLogBatch[] => {
    if (!line.startsWith('{"life":')) return [];
    try {
      return [JSON.parse(line) as PodLogBatch];
    } catch {
      // The first or last line can be incomplete.
      return [];
    }
  });
}
