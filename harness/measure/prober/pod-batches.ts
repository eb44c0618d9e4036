// The log of a probe pod: one JSON object per line, with everything that the prober has written since the last one.
import { randomUUID } from 'node:crypto';
import type { ProberLine } from '../probes/protocol.ts';

export interface Batch {
  /** Changes when the container starts again. */
  readonly life: string;
  /** From 1, without gaps. */
  readonly number: number;
  /** When it was written: CLOCK_MONOTONIC of the node in nanoseconds. */
  readonly t: string;
  readonly lines: readonly ProberLine[];
}

/** @returns a function that makes one line of several */
export function batches(): (lines: string) => string {
  const life = randomUUID();
  let number = 0;
  return (lines) => {
    const head = JSON.stringify({ life, number: (number += 1), t: String(process.hrtime.bigint()) });
    return `${head.slice(0, -1)},"lines":[${lines.trimEnd().replaceAll('\n', ',')}]}\n`;
  };
}

/** In the order of the log, without what else a container prints. */
export function readBatches(log: string): readonly Batch[] {
  return log.split('\n').flatMap((line): Batch[] => {
    if (!line.startsWith('{"life":')) return [];
    try {
      return [JSON.parse(line) as Batch];
    } catch {
      // The first or last line can be incomplete.
      return [];
    }
  });
}
