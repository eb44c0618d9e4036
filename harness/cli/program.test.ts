// Help and usage errors, tested without starting a process for each.
import { CommanderError } from 'commander';
import { describe, expect, it } from 'vitest';
import { makeProgram } from './program.ts';

const COMMANDS = [
  'run',
  'watch',
  'note',
  'up',
  'down',
  'status',
  'list',
  'exec',
  'doctor',
  'bundle',
  'images',
  'report',
  'judge',
  'merge-reports',
  'lint',
  'complete',
];

/** Runs a command line that ends with help or a usage error. */
async function parse(...words: readonly string[]): Promise<{ code: number; out: string; err: string }> {
  const argv = ['node', 'holdfast', ...words];
  const program = await makeProgram(argv);
  let out = '';
  let err = '';
  for (const command of [program, ...program.commands, ...program.commands.flatMap((one) => one.commands)]) {
    command.configureOutput({ writeOut: (text) => (out += text), writeErr: (text) => (err += text) });
  }
  try {
    await program.parseAsync(argv);
  } catch (error) {
    if (error instanceof CommanderError) return { code: error.exitCode, out, err };
    throw error;
  }
  throw new Error(`holdfast ${words.join(' ')} was executed`);
}

describe('the help', () => {
  it('begins with the three questions, and hides what is rare but still suggests it', async () => {
    const [top, ofRun] = [await parse('--help'), await parse('run', '--help')];
    expect(top.out).toMatch(/bold:\n {2}lint .*\n {2}watch .*\n {2}run /);
    expect(top.out + ofRun.out).not.toMatch(/bundle|--suite/);
    expect((await parse('run', '--shart')).err).toContain('--shard');
  });

  it('lists every command with --verbose, and the exit codes', async () => {
    const { code, out } = await parse('--help', '--verbose');
    expect(code).toBe(0);
    for (const command of COMMANDS) expect(out).toMatch(new RegExp(`^ {2}${command} `, 'm'));
    expect(out).toContain('Exit codes:\n  0    pass\n  1    fail\n');
  });

  it.each([
    ...COMMANDS.filter((name) => name !== 'images' && name !== 'bundle'),
    'images build',
    'images push',
    'images list',
    'images remove',
    'bundle verify',
    'bundle lock',
    'bundle inspect',
  ])('of %s has examples', async (command) => {
    const { code, out } = await parse(...command.split(' '), '--help');
    expect(code).toBe(0);
    expect(out).toMatch(new RegExp(`Examples:\\n +.*holdfast .*${command}`));
  });
});

it('gives every command --verbose and --quiet', async () => {
  const { commands } = await makeProgram(['node', 'holdfast']);
  for (const name of commands
    .map((one) => one.name())
    .filter((one) => !['version', 'complete'].includes(one))) {
    const program = await makeProgram(['node', 'holdfast', name]);
    const leaves = program.commands
      .filter((one) => one.name() === name)
      .flatMap((one) => (one.commands.length > 0 ? one.commands : one));
    for (const { options } of leaves)
      expect(
        options.map(({ long }) => long),
        name,
      ).toEqual(expect.arrayContaining(['--verbose', '--quiet']));
  }
});

describe('usage errors', () => {
  it.each([
    [['statis'], "unknown command 'statis'\n(Did you mean status?)"],
    [['list', '--jso'], "unknown option '--jso'\n(Did you mean --json?)"],
    [['down', 'everything'], 'too many arguments'],
    [['exec', 'master1'], "missing required argument 'argv'"],
    [['run', '--repeat', 'often'], "argument 'often' is invalid"],
    [['images', 'biuld'], "unknown command 'biuld'\n(Did you mean build?)"],
  ])('%j', async (words, message) => {
    const { code, out, err } = await parse(...words);
    expect({ code, out }).toEqual({ code: 1, out: '' });
    expect(err).toContain(message);
    expect(err).not.toContain('error:');
    expect(err).toContain('Run with --help for usage');
  });
});
