// The two kinds of time in the schemas of result.json.
import { z } from 'zod';

export const atMs = z.number().describe('milliseconds since the start of the run');
export const durationMs = z.number().nonnegative().describe('milliseconds');
