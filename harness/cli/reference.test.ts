// docs/commands.md has what --help --verbose prints for each command.
import type { Argument, Command, Option } from 'commander';
import { test } from 'vitest';
import { makeProgram } from './program.ts';
import { code, codeList, expectPage, prose, table } from '../../test/support/generated-page.ts';

const INTRODUCTION = `# Command reference

This page lists every command with its arguments and flags. \`holdfast <command> --help --verbose\` prints the same in the terminal. [Command line](cli.md) explains what all commands share: output formats, exit codes and environment variables.`;

function meaningOf({ description, argChoices, defaultValue }: Option | Argument): string {
  const choices = argChoices ? `: ${codeList(argChoices)}` : '';
  return `${prose(description)}${choices}${defaultValue === undefined ? '' : ` (default: ${code(defaultValue)})`}`;
}

/** The notes and examples that --help prints below the flags. */
function notesOf(command: Command): string {
  const printed: string[] = [];
  command.configureOutput({ writeOut: (text) => void printed.push(text) }).outputHelp();
  return printed.slice(1).join('').trim();
}

function sectionsOf(command: Command, name: string): readonly string[] {
  if (command.commands.length > 0)
    return [`## ${name}`, ...command.commands.flatMap((one) => sectionsOf(one, `${name} ${one.name()}`))];
  const flags = command.createHelp().visibleOptions(command);
  const rows = [
    ...command.registeredArguments.map((argument) => [code(argument.name()), meaningOf(argument)]),
    ...flags.filter(({ long }) => long !== '--help').map((flag) => [code(flag.flags), meaningOf(flag)]),
  ];
  const notes = notesOf(command);
  return [
    `${name.includes(' ') ? '###' : '##'} ${name}`,
    `${prose(command.description()).replace(/^./, (first) => first.toUpperCase())}.`,
    `\`\`\`text\nholdfast ${name} ${command.usage()}\n\`\`\``,
    table(['argument or flag', 'meaning'], rows),
    notes === '' ? '' : `\`\`\`text\n${notes}\n\`\`\``,
  ];
}

test('docs/commands.md has every command and flag', async () => {
  const { commands } = await makeProgram(['node', 'holdfast']);
  const overview = commands.map((one) => [`[${code(one.name())}](#${one.name()})`, prose(one.description())]);
  const sections: string[] = [];
  for (const name of commands.map((one) => one.name())) {
    // Only the command named in argv gets its flags.
    const program = await makeProgram(['node', 'holdfast', name]);
    sections.push(...program.commands.flatMap((one) => (one.name() === name ? sectionsOf(one, name) : [])));
  }
  await expectPage('commands.md', [INTRODUCTION, table(['command', 'purpose'], overview), ...sections]);
});
