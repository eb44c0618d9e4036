// Turns a command line with something in the wrong place into one that the user can paste.
import { type Command, CommanderError } from 'commander';
import { pasteableCommand } from '../../hosts/host.ts';
import { UsageError } from '../../util/errors.ts';
import { SUBJECT_KINDS, type TypedItem, TypedLine } from './command-line.ts';

/** If a command gets an argument too many, the first of these flags that it has was probably left out. */
const FLAGS_FOR_ARGUMENTS = ['--cluster', '--topology', '--reports'];

/**
 * @param words the words after the name of the command
 * @param thrown the error with which the command has ended
 * @returns a hint that ends with a command line, or undefined if there is no likely correction
 */
export async function correctCommandLine(
  command: Command,
  words: readonly string[],
  thrown: unknown,
): Promise<string | undefined> {
  const line = TypedLine.parse(command, words);
  if (thrown instanceof UsageError && thrown.unknownName !== undefined)
    return correctName(line, thrown.unknownName);
  if (!(thrown instanceof CommanderError)) return undefined;
  if (thrown.code === 'commander.unknownOption') return correctFlag(line);
  if (thrown.code === 'commander.excessArguments') return correctArguments(line);
  // A scenario has neither of the target and the duration that inject requires.
  const fault = command.name() === 'inject' ? line.arguments[0]?.value : undefined;
  return fault === undefined ? undefined : correctName(line, fault);
}

function correctFlag(line: TypedLine): string | undefined {
  const unknown = line.items.filter(({ flag }) => flag !== undefined && flag !== '--' && !line.takes(flag));
  const item = unknown.find(({ flag }) => flag === '--context') ?? unknown[0];
  if (item?.flag === '--accept' && line.command.name() === 'run')
    return 'run without it, and then accept the result: holdfast judge --accept';
  if (item?.value === undefined) return undefined;
  const { flag, value } = item;
  const kind = SUBJECT_KINDS.find((one) => flag === `--${one}`);
  if (kind) return hintWith(line.naming(item, kind, value));
  if (flag === '--kubeconfig' && line.takes('--cluster')) {
    const attach = pasteableCommand(['holdfast', 'attach', flag, value, '--name', 'mine']);
    return hintWith(`${attach} && ${line.replacing(item, '--cluster', 'mine')}`);
  }
  const isArgument = line.command.registeredArguments.some((one) => flag === `--${one.name()}`);
  return isArgument ? hintWith(line.replacing(item, value)) : undefined;
}

function correctArguments(line: TypedLine): string | undefined {
  const excess = line.arguments.slice(line.command.registeredArguments.length);
  const flag = FLAGS_FOR_ARGUMENTS.find((one) => line.takes(one));
  if (flag === undefined || line.has(flag) || excess.length === 0) return undefined;
  const lines = excess.map((item) =>
    line.without(...excess.filter((other) => other !== item)).replacing(item, flag, ...item.words),
  );
  return hintWith(lines.join(' && '));
}

async function correctName(line: TypedLine, name: string): Promise<string | undefined> {
  const item = line.items.find(
    ({ flag, value }) =>
      value === name && (flag === undefined || SUBJECT_KINDS.some((one) => flag === `--${one}`)),
  );
  if (!item) return undefined;
  // This module loads the Kubernetes client, which is slow.
  const { kindOfName, scenarioWithFault } = await import('./name-kinds.ts');
  const command = item.flag === undefined ? line.command.name() : undefined;
  if (command === 'inject')
    return (
      (await kindOfName(name, ['scenario'])) && `${name} is a scenario or a suite: ${runLine(line, name)}`
    );
  if (command === 'run' && (await kindOfName(name, ['fault'])))
    return hintForFault(line, item, await scenarioWithFault(name));
  const kind = await kindOfName(
    name,
    SUBJECT_KINDS.filter((one) => item.flag !== `--${one}`),
  );
  const corrected = kind && line.naming(item, kind, name);
  // Only a lab can stand for a topology in this command, and the error has shown that there is none.
  if (kind === 'topology' && corrected?.includes(' --cluster '))
    return `${name} is a topology: ${pasteableCommand(['holdfast', 'up', '--topology', name])} && ${corrected}`;
  return corrected && `${name} is a ${kind}: ${corrected}`;
}

function hintForFault(line: TypedLine, item: TypedItem, scenario: string | undefined): string {
  const fault = item.value ?? '';
  if (scenario !== undefined)
    return `${fault} is a fault; this scenario injects it: ${line.replacing(item, scenario)}`;
  const words = ['holdfast', 'inject', fault, 'vip-holder', '--for', '30s', ...clusterWords(line)];
  return `${fault} is a fault: ${pasteableCommand(words)}`;
}

function runLine(line: TypedLine, scenario: string): string {
  return pasteableCommand(['holdfast', 'run', scenario, ...clusterWords(line)]);
}

/** Returns the flags that select the cluster, and --dry-run, so that a correction never breaks more than was asked for. */
function clusterWords({ items }: TypedLine): readonly string[] {
  return items.flatMap(({ flag = '', words }) =>
    ['--cluster', '--topology', '--dry-run'].includes(flag) ? words : [],
  );
}

function hintWith(commandLine: string | undefined): string | undefined {
  return commandLine && `did you mean: ${commandLine}`;
}
