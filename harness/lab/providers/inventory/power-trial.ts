// Finds mistakes in power commands before a host depends on them.
import { ANY_EXIT_CODE, type PowerTrial } from '../../../hosts/host.ts';
import { hasProgram, runLocal } from '../../../hosts/local.ts';
import { briefReason } from '../../../util/errors.ts';
import { lastLine } from '../../../util/text.ts';

/** A shell exits with these codes if a program cannot be run (126) or does not exist (127). */
const NOT_RUN = [126, 127];
/** Matches what virsh, VirtualBox, Proxmox, govc and curl (for Redfish) print if the machine is already running. */
const IS_ON = /already|powered on|is (running|active)|\b409\b/i;
/** Matches errors about a wrong name, login, address or option, which do not depend on the power state. */
const IS_WRONG =
  /not found|no such|does not exist|failed to get|unable to (establish|connect|locate)|could not (find|resolve)|failed to connect|connection refused|denied|unauthori[sz]ed|\b40[134]\b|(unknown|invalid|unrecognized) (\w+ )*(command|option|flag|argument|choice)|is not a \w+ command|^usage:/i;

/** The search for program names stops at this shell syntax: after it, PATH may be different, or a word may not be a program. */
const TOO_CLEVER = /^(cd|\.|source|export|eval|alias|if|for|while|until|case|function|PATH=.*)$|[()`{}#]|<</;

/**
 * Checks a command line without running it. Returns its syntax error or the program that this machine lacks, or undefined if it finds
 * neither.
 */
export async function mistakeIn(line: string): Promise<string | undefined> {
  const { exitCode, stderr } = await runLocal(['sh', '-n', '-c', line], { acceptExitCodes: ANY_EXIT_CODE });
  if (exitCode !== 0) return lastLine(stderr);
  for (const program of programsIn(line)) {
    if (!(await hasProgram(program))) return `this machine has no program ${program}`;
  }
  return undefined;
}

/** Returns the first word of each simple command in the line, up to the first complex shell syntax. */
function programsIn(line: string): readonly string[] {
  const words = line.match(/(?:\d*[<>]&?|\\.|'[^']*'|"(?:\\.|[^"\\])*"|[^\s;&|])+|[;&|\n]+/gs) ?? [];
  const programs: string[] = [];
  let isFirst = true;
  for (const word of words) {
    if (TOO_CLEVER.test(word.replaceAll(/'[^']*'|"[^"]*"/g, ''))) break;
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
export async function tryWhileOn(line: string, timeoutMs: number): Promise<PowerTrial> {
  try {
    const { exitCode, stdout, stderr } = await runLocal(['sh', '-c', line], {
      acceptExitCodes: ANY_EXIT_CODE,
      timeoutMs,
    });
    const output = `${stdout}\n${stderr}`;
    const error = output.split('\n').find((one) => IS_WRONG.test(one));
    const said = `exit code ${exitCode}: ${error ?? (lastLine(output) || 'no output')}`;
    // stderr is checked too, because a pipe or "|| true" hides the exit code.
    if (NOT_RUN.includes(exitCode) || /: (command )?not found$/m.test(stderr)) return { mistake: said };
    if (exitCode === 0 || IS_ON.test(output)) return {};
    return error === undefined ? { doubt: said } : { mistake: said };
  } catch (thrown) {
    return { mistake: briefReason(thrown) };
  }
}
