// The zod schemas for the two kinds of time in result.json: a point in the run, and a duration.
import { z } from 'zod';

export const runTimestampSchema = z.number().describe('milliseconds since the start of the run');
export const durationMsSchema = z.number().nonnegative().describe('milliseconds');
