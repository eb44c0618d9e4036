// npm run test:night [-- part… | --all] [--seed n] [--shard 2/3] [--may-skip part] [--list]: the tests that need more than one
// cluster, or much time. README.md explains the flags.
import { parseArgs } from 'node:util';
import type { Shard } from '../../harness/record/events.ts';
import { tasksOfShard } from '../../harness/run/shards/shards.ts';
import { EXIT_CODES, UsageError } from '../../harness/util/errors.ts';
import { pluralize } from '../../harness/util/text.ts';
import { removeLabsSince } from '../runner/leftovers.ts';
import { chosen, runStages } from '../runner/stages.ts';
import { keepLab } from '../support/kept-lab.ts';
import { runProgram } from '../support/program.ts';
import { wholeNumber } from '../support/whole-number.ts';
import { NIGHT, type NightPart, partsWith } from './parts.ts';
import { SharedLab } from './shared-lab.ts';

const OPTIONS = {
  all: { type: 'boolean', default: false },
  seed: { type: 'string', default: '1' },
  shard: { type: 'string', default: '1/1' },
  'may-skip': { type: 'string', multiple: true },
  list: { type: 'boolean', default: false },
} as const;

function shardOf(text: string): Shard {
  const [, current, total] = (/^(\d{1,3})\/(\d{1,3})$/.exec(text) ?? []).map(Number);
  if (current && total && current <= total) return { current, total };
  throw new UsageError(`--shard ${text}: expected a shard and their number, such as 2/3`);
}

async function runParts(
  parts: readonly NightPart[],
  maySkip: readonly NightPart[],
  signal: AbortSignal,
): Promise<number> {
  const shared = new SharedLab(() => keepLab('reference', signal), console.log);
  try {
    return await runStages(
      parts.map((part) => [part]),
      {
        signal,
        print: console.log,
        stopsAtFailure: false,
        maySkip,
        summaryFile: process.env['GITHUB_STEP_SUMMARY'],
        prepare: (outcomes) => shared.prepare(parts[outcomes.length]?.sharesLab === true, outcomes.at(-1)),
        cleanUp: removeLabsSince,
      },
    );
  } finally {
    await shared.remove();
  }
}

await runProgram(async ({ signal }) => {
  const { values, positionals: names } = parseArgs({ allowPositionals: true, options: OPTIONS });
  if (values.all && names.length > 0)
    throw new UsageError('--all runs every part: leave out the names, or --all');
  const seed = wholeNumber('--seed', values.seed);
  const all = partsWith(seed);
  const maySkip = values['may-skip'] ? chosen(all, values['may-skip']) : [];
  const wanted = chosen(all, values.all || names.length > 0 ? names : NIGHT);
  const parts = tasksOfShard(wanted, ({ minutes }) => minutes, shardOf(values.shard));
  const minutes = parts.reduce((sum, part) => sum + part.minutes, 0);
  console.log(`seed ${seed}: ${pluralize(parts.length, 'part')}, about ${minutes} min`);
  for (const part of parts) console.log(`${part.name.padEnd(36)} ${String(part.minutes).padStart(2)} min`);
  // There may be fewer parts than shards.
  return values.list || parts.length === 0 ? EXIT_CODES.pass : runParts(parts, maySkip, signal);
});
