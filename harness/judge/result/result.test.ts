import { join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { exitCodeOf, runResultSchema } from './result.ts';
import { VERDICTS } from './verdict.ts';

const SCHEMA = join(import.meta.dirname, '../../../docs/result.schema.json');

test('docs/result.schema.json is up to date (update it with: npx vitest run --project unit harness/judge/result -u)', async () => {
  const config = await resolveConfig(SCHEMA);
  const schema = await format(JSON.stringify(z.toJSONSchema(runResultSchema)), { ...config, parser: 'json' });
  await expect(schema).toMatchFileSnapshot(SCHEMA);
});

test('the exit code is 0 only if the run passed and its cleanup succeeded', () => {
  const cleanupFailures = [{ what: 'lab', reason: 'the engine is gone' }] as const;
  expect(VERDICTS.map((verdict) => exitCodeOf({ verdict }))).toEqual([0, 2, 2, 1]);
  expect(VERDICTS.map((verdict) => exitCodeOf({ verdict, cleanupFailures }))).toEqual([2, 2, 2, 1]);
});
