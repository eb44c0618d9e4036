// Inspects shell scripts and command lines. A command is harmless only if its program is known and each of its arguments is harmless.
import { posix } from 'node:path';
import { doubleQuote, type Inspection, type Syntax, type ValueTest, writeReferences } from './inspection.ts';
import { parseShell } from './shell-syntax.ts';
import { isSecretName, REFERENCE_PATTERN, referencesIn, setOf, type Word } from './words.ts';

/** Another command follows these words. */
const PREFIXES = setOf(
  'if then elif else while until do ! { } time exec command sudo nohup env export local readonly declare',
);
/** These programs have no short option that takes a password, except for curl's -u and -U. */
const STANDARD_PROGRAMS = setOf(`
  : . [ [[ arping awk basename bash break case cat cd chmod chown continue cp curl cut dash date dirname done echo egrep esac exit expr false
  fi for function grep haproxy head hostname ip jq keepalived kill killall kubectl logger ls lsof mkdir mv nc ncat netstat nginx pgrep pidof ping
  pkill printf ps read return rm sed seq service set sh shift sleep sort source ss systemctl tail tee test timeout touch tr trap true wait
  wc wget`);
const LONG_OPTIONS = setOf(`
  all cacert cert config connect-timeout dont-fork dump-conf fail fail-with-body head header help http1.1 insecure interface ipv4 key
  kubeconfig location log-console log-detail log-facility max-time no-check-certificate no-header no-pager noproxy now output pid quiet
  raw release-vips request resolve retry retry-delay show-error signal silent spider timeout tries use-file user verbose vrrp write-out`);
/** Matches the idioms of check scripts, such as awk's program for a column. */
const IDIOM_PATTERN =
  /^(?:%\{http_code\}(?:\\n)?|\{ ?print \$\d ?\}|\[[a-z]\](?:aproxy|ginx|eepalived)|pipefail|grep(?:\|\uE000\$\uE001)?|apiVersion|daemon (?:on|off);(?: master_process on;)?)$/;
/** curl and etcdctl take "user:password" after these options. */
const LOGIN_OPTION_PATTERN = /^(?:-[sSfkLvIi46]*[uU]|--(?:proxy-)?user=?)/;

export const SHELL: Syntax = {
  inspect: (text, inspection) => {
    const { commands, data, defaults, comments } = parseShell(text);
    for (const [, name, other] of text.matchAll(/^[ \t]*(?:function +(\w+)|(\w+) *\(\)\s*\{)/gm))
      inspection.placeholders.names.add(name ?? other ?? '');
    for (const comment of comments) {
      if (comment.start > 0 || !text.startsWith('#!')) inspection.comment(comment);
      else if (!/^#! ?\/[\w/]+(?: (?:\w*sh|-[a-z]{1,4}))?\s*$/.test(text.slice(0, comment.end)))
        inspection.unverified(comment);
    }
    for (const words of commands) inspectCommand(words, inspection);
    for (const word of data) inspection.argument(word);
    for (const [name, word] of defaults) inspection.assignment(name, word);
  },
  quote: (value) => {
    // Double quotes are avoided, because the command may stand in keepalived's double quotes.
    const literal = value.replaceAll(REFERENCE_PATTERN, '');
    if (/^[\w:@/.=,+-]*$/.test(literal)) return writeReferences(value);
    if (literal !== value || value.includes("'")) return doubleQuote(value);
    return value.replace(/^(\w+=)?(.*)$/s, "$1'$2'");
  },
};

/** Returns a test for the arguments of a standard program, which may also stand together in a variable such as OPTIONS. */
export function standardArguments({ isPlain }: Inspection): ValueTest {
  const isArgument = (word: string): boolean => {
    const [, option = '', value = ''] = /^--([\w.-]+)(?:=(.*))?$/.exec(word) ?? [];
    return (
      isPlain(word) ||
      /^-(?:[a-zA-Z]{1,5}\d{0,2}-?|USR[12])$/.test(word) ||
      (LONG_OPTIONS.has(option) && isPlain(value))
    );
  };
  return (value) => IDIOM_PATTERN.test(value) || value.split(/\s+/).every(isArgument);
}

function inspectCommand(command: readonly Word[], inspection: Inspection): void {
  const count = command.findIndex((word, index) => !inspectPrefix(word, command[index - 1], inspection));
  const [first, ...words] = count < 0 ? [] : command.slice(count);
  if (!first) return;
  const program = /^(?:\/usr(?:\/local)?)?\/s?bin\//.test(first.value)
    ? posix.basename(first.value)
    : first.value;
  const isStandard = STANDARD_PROGRAMS.has(program) || /\/(?:keepalived|haproxy|nginx)$/.test(program);
  if (!STANDARD_PROGRAMS.has(program) && !inspection.isPlain(first.value)) {
    inspection.unverified(first);
    for (const name of words.flatMap(({ value }) => referencesIn(value)))
      inspection.placeholders.unverifiedVariables.add(name);
  }
  const script =
    /^(?:ba|da)?sh$/.test(program) && /^-[a-z]*c$/.test(words[0]?.value ?? '') ? words[1] : undefined;
  if (script) inspection.nested(script, SHELL);
  // These words name variables, as in "for attempt in 1 2 3".
  const isVariable = ({ value }: Word, index: number): boolean =>
    (program === 'read' || (program === 'for' && index === 0)) && /^[a-z_]\w*$/i.test(value);
  for (const { value } of words.filter(isVariable)) inspection.placeholders.variables.add(value);
  const rest = words.filter((word, index) => word !== script && !isVariable(word, index));
  if (program === 'timeout' && /^[\d.]{1,4}s?$/.test(rest[0]?.value ?? '')) {
    inspectCommand(rest.slice(1), inspection);
    return;
  }
  // The output of echo can be a password for another program, and a shell passes its arguments to a script.
  const takesOptions = isStandard && !/^(?:echo|printf|\w*sh)$/.test(program);
  inspection.arguments(
    /^(?:curl|etcdctl|\uE000.*)$/.test(program) ? withoutLogins(rest, inspection) : rest,
    takesOptions
      ? standardArguments(inspection)
      : (value) => inspection.isPlain(value) || /^-(?:[el]+c|eu)$/.test(value),
    (name) => name.startsWith('-') && isSecretName(name),
  );
}

/** Returns false if the word is the command's program. */
function inspectPrefix(word: Word, previous: Word | undefined, inspection: Inspection): boolean {
  const [prefix, name] = /^([a-z_]\w*)\+?=/i.exec(word.value) ?? [];
  if (name !== undefined) inspection.assignment(name, word, prefix, standardArguments(inspection));
  const declares =
    /^(?:export|local|readonly|declare)$/.test(previous?.value ?? '') &&
    /^(?:-[a-z]|[a-z_]+)$/i.test(word.value);
  return name !== undefined || declares || PREFIXES.has(word.value);
}

/** Replaces the logins, and returns the other words. */
function withoutLogins(words: readonly Word[], inspection: Inspection): readonly Word[] {
  const optionOf = (word: Word | undefined): string | undefined =>
    word?.value.startsWith('--user-') ? undefined : LOGIN_OPTION_PATTERN.exec(word?.value ?? '')?.[0];
  return words.filter((word, index) => {
    const [option, previous] = [optionOf(word), words[index - 1]];
    if (previous && optionOf(previous) === previous.value) inspection.secret(word, 'login');
    else if (option === undefined) return true;
    else
      inspection.replace(
        word,
        `${option}${inspection.placeholders.mask(word.value.slice(option.length), 'login')}`,
      );
    return false;
  });
}
