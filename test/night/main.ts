// npm run test:night [-- part… --shard 3/8 --list]: the tests that need more than one cluster, or much time.
import { parseArgs } from 'node:util';
import type { Shard } from '../../harness/record/events.ts';
import { shareOfShard } from '../../harness/run/shards/shards.ts';
import { EXIT_CODES, UsageError } from '../../harness/util/errors.ts';
import { removeLabsSince } from '../runner/leftovers.ts';
import { chosen, runStages } from '../runner/stages.ts';
import { runProgram } from '../support/program.ts';
import { PARTS } from './parts.ts';

function shardOf(text: string, most: number): Shard {
  const [, current, total] = (/^(\d+)\/(\d+)$/.exec(text) ?? []).map(Number);
  if (current && total && current <= total && total <= most) return { current, total };
  throw new UsageError(`--shard ${text}: expected a shard and their number, from 1/1 to ${most}/${most}`);
}

await runProgram(async ({ signal }) => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { shard: { type: 'string', default: '1/1' }, list: { type: 'boolean' } },
  });
  const named = chosen(PARTS, positionals);
  const parts = shareOfShard(named, ({ minutes }) => minutes, shardOf(values.shard, named.length));
  if (values.list) {
    for (const { name, minutes } of parts) console.log(`${name.padEnd(36)} ${minutes} min`);
    return EXIT_CODES.pass;
  }
  const stages = parts.map((part) => [part]);
  return runStages(stages, { signal, print: console.log, stopsAtFailure: false, cleanUp: removeLabsSince });
});
