// The zod schemas for the two kinds of time in result.json: a point in the run, and a duration.
import { z } from 'zod';

export const atMs = z.number().describe('milliseconds since the start of the run');
export const durationMs = z.number().nonnegative().describe('milliseconds');
