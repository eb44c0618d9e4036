// The zod schemas for the two kinds of time in result.json: a point in the run, and a duration.
import { z } from 'zod';

export const runTimestampSchema = z.number().describe('milliseconds since the start of the run');
export const durationMsSchema = z.number().nonnegative().describe('milliseconds');

// These helpers make the inferred types of the result read-only.
export const readonlyObject = <Shape extends z.core.$ZodLooseShape>(
  shape: Shape,
): z.ZodReadonly<z.ZodObject<z.core.util.Writeable<Shape>>> => z.object(shape).readonly();
export const readonlyArray = <Item extends z.ZodType>(item: Item): z.ZodReadonly<z.ZodArray<Item>> =>
  z.array(item).readonly();
