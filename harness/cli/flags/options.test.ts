import { expect, onTestFinished, test, vi } from 'vitest';
import { RUN_OPTIONS } from '../../run/options/options.ts';
import { CommandWithEnvDefaults } from './common-flags.ts';
import { addFlags, requestFromFlags } from './options.ts';

test('the command for reports does the same without the variables', () => {
  const variables = { LIMIT: 'api outage 1s', KEEP: '1', FRESH: '0', SEED: '1', REPORTS: 'of-ci' };
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(`HOLDFAST_${name}`, value);
  const { argv } = process;
  onTestFinished(() => {
    process.argv = argv;
    vi.unstubAllEnvs();
  });
  process.argv = ['node', 'holdfast', 'run', 'soak', '--seed', '7'];
  const program = new CommandWithEnvDefaults('holdfast');
  const run = addFlags(program.command('run'), RUN_OPTIONS)
    .argument('[scenario...]')
    .action(() => undefined);
  program.parse(process.argv);
  expect(requestFromFlags(RUN_OPTIONS, run.opts()).command).toBe(
    "holdfast run --keep --limit 'api outage 1s' soak --seed 7",
  );
});
