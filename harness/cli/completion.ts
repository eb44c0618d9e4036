// Implements shell completion. The shell passes the words after `holdfast` to `holdfast complete --`, which prints the possible next words.
import tab from '@bomb.sh/tab/commander';
import type { Command } from 'commander';
import { SUITES } from '../../scenarios/suites.ts';
import { FAULTS } from '../faults/index.ts';
import { builtInScenarioNames } from '../scenario/files.ts';

const COMPLETION_HELP = `
Examples:
  source <(holdfast complete bash)                             in ~/.bashrc
  source <(holdfast complete zsh)                              in ~/.zshrc
  holdfast complete fish > ~/.config/fish/completions/holdfast.fish`;

/** Adds the `complete` command. Only commands that the program already has can be completed. */
export function addCompletion(program: Command, summary: string): void {
  const { commands } = tab(program);
  program.commands
    .find((command) => command.name() === 'complete')
    ?.description(summary)
    .addHelpText('after', COMPLETION_HELP);
  const offer = (command: string, argument: string, names: readonly string[]): void => {
    const known = commands.get(command)?.arguments.get(argument);
    if (known) known.handler = (complete) => names.forEach((name) => complete(name, ''));
  };
  offer('run', 'scenario', [...Object.keys(SUITES), ...builtInScenarioNames()]);
  offer(
    'inject',
    'fault',
    FAULTS.map(({ name }) => name),
  );
}
