// Finds mistakes in power commands before a host depends on them.
import { ANY_EXIT_CODE, type PowerOnTestResult } from '../../../hosts/host.ts';
import { hasProgram, runLocal } from '../../../hosts/local.ts';
import { briefErrorReason } from '../../../util/errors.ts';
import { lastLine } from '../../../util/text.ts';

/** A shell exits with these codes if a program cannot be run (126) or does not exist (127). */
const CANNOT_RUN_EXIT_CODES = [126, 127];
/** Matches what virsh, VirtualBox, Proxmox, govc and curl (for Redfish) print if the machine is already running. */
const ALREADY_ON_OUTPUT = /already|powered on|is (running|active)|\b409\b/i;
/** Matches errors about a wrong name, login, address or option, which do not depend on the power state. */
const MISCONFIGURATION_OUTPUT =
  /not found|no such|does not exist|failed to get|unable to (establish|connect|locate)|could not (find|resolve)|failed to connect|connection refused|denied|unauthori[sz]ed|\b40[134]\b|(unknown|invalid|unrecognized) (\w+ )*(command|option|flag|argument|choice)|is not a \w+ command|^usage:/i;

/** The search for program names stops at this shell syntax: after it, PATH may be different, or a word may not be a program. */
const COMPLEX_SHELL_SYNTAX =
  /^(cd|\.|source|export|eval|alias|if|for|while|until|case|function|PATH=.*)$|[()`{}#]|<</;

/**
 * Checks a command line without running it. Returns its syntax error or the program that this machine lacks, or undefined if it finds
 * neither.
 */
export async function findCommandLineError(line: string): Promise<string | undefined> {
  const { exitCode, stderr } = await runLocal(['sh', '-n', '-c', line], { acceptExitCodes: ANY_EXIT_CODE });
  if (exitCode !== 0) return lastLine(stderr);
  for (const program of programsInCommandLine(line)) {
    if (!(await hasProgram(program))) return `this machine has no program ${program}`;
  }
  return undefined;
}

/** Returns the first word of each simple command in the line, up to the first complex shell syntax. */
function programsInCommandLine(line: string): readonly string[] {
  const words = line.match(/(?:\d*[<>]&?|\\.|'[^']*'|"(?:\\.|[^"\\])*"|[^\s;&|])+|[;&|\n]+/gs) ?? [];
  const programs: string[] = [];
  let isFirst = true;
  for (const word of words) {
    if (COMPLEX_SHELL_SYNTAX.test(word.replaceAll(/'[^']*'|"[^"]*"/g, ''))) break;
    if (/^[;&|\n]/.test(word)) isFirst = true;
    else if (isFirst && !/^(\w+=|!$)/.test(word)) {
      isFirst = false;
      if (/^[\w./+-]+$/.test(word)) programs.push(word);
    }
  }
  return programs;
}

/**
 * Runs the power-on command while the host is already on. Some commands fail for that reason alone, so only a clear error counts as a
 * mistake.
 */
export async function tryPowerOnCommand(line: string, timeoutMs: number): Promise<PowerOnTestResult> {
  try {
    const { exitCode, stdout, stderr } = await runLocal(['sh', '-c', line], {
      acceptExitCodes: ANY_EXIT_CODE,
      timeoutMs,
    });
    const output = `${stdout}\n${stderr}`;
    const error = output.split('\n').find((one) => MISCONFIGURATION_OUTPUT.test(one));
    const summary = `exit code ${exitCode}: ${error ?? (lastLine(output) || 'no output')}`;
    // stderr is checked too, because a pipe or "|| true" hides the exit code.
    if (CANNOT_RUN_EXIT_CODES.includes(exitCode) || /: (command )?not found$/m.test(stderr))
      return { mistake: summary };
    if (exitCode === 0 || ALREADY_ON_OUTPUT.test(output)) return {};
    return error === undefined ? { doubt: summary } : { mistake: summary };
  } catch (thrown) {
    return { mistake: briefErrorReason(thrown) };
  }
}
