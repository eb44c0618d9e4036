import { expect, test } from 'vitest';
import { UsageError } from '../../util/errors.ts';
import { RUN_OPTIONS } from './options.ts';
import { equivalentCommandLine } from './request.ts';
import { runScenarios } from '../run.ts';

test.each<[request: object, message: string]>([
  [{ scenario: ['soak'] }, 'unknown option of run() "scenario"'],
  [{ scenarios: 'soak' }, "run(): scenarios must be a list, not 'soak'"],
  [{ repeat: 0 }, 'run(): repeat must be a whole number of at least 1, not 0'],
  [{ durationMs: Number.NaN }, 'run(): durationMs must be a number of at least 0, not NaN'],
  [{ workers: 'all' }, 'run(): workers must be a whole number of at least 1, or "auto", not \'all\''],
  [{ keep: 'no' }, "run(): keep must be true or false, not 'no'"],
  [{ limits: ['shop outage 5s'] }, 'unknown subject of the limit "shop outage 5s":'],
  [{ probes: [{ name: 'shop', url: 'shop' }] }, 'invalid probe shop=shop'],
])('run(%j) is refused before anything is touched', async (request, message) => {
  const refused = runScenarios(request, { note: () => expect.unreachable() });
  await expect(refused).rejects.toThrow(message);
  await expect(refused).rejects.toBeInstanceOf(UsageError);
});

test('reports show the command that does the same as a request', () => {
  const options = {
    ...{ seed: 7, durationMs: 90_000, keep: true, fresh: false, cluster: undefined, yesBreak: 'prod' },
    limits: ['api outage 5s'],
    probes: [{ name: 'shop', url: 'https://shop.example.com' }],
    shard: { current: 1, total: 2 },
  };
  expect(equivalentCommandLine(['run', 'soak'], RUN_OPTIONS, options)).toBe(
    "holdfast run soak --seed 7 --for 90000ms --keep --yes-break prod --limit 'api outage 5s' " +
      '--probe shop=https://shop.example.com --shard 1/2',
  );
});
