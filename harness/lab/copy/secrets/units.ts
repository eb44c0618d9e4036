// Inspects the units and environment files of systemd.
import { SHELL, standardArguments } from './commands.ts';
import { doubleQuote, type Inspection, type Syntax } from './inspection.ts';
import { isSettingFlag } from './documents.ts';
import { linesOf, tailOf, type Word } from './words.ts';

/** The values of these settings are names, numbers and paths. */
const NAMING_SETTING_PATTERN =
  /^(?:After|Alias|Also|Before|BindsTo|Conflicts|PartOf|Requi(?:res|site|redBy)|Want(?:s|edBy)|(?:Condition|Assert)(?:File|Path)\w+|Type|User|Group|PIDFile|EnvironmentFile|Kill\w+|Restart\w*|\w+Sec|StartLimit\w+|SuccessExitStatus|Limit[A-Z]+|OOM\w+|Nice|(?:CPU|IO|Memory|Tasks|Private|Protect|Restrict|Syslog)\w+|Standard(?:Output|Error)|\w+Directory(?:Mode)?|\w+Paths|\w*Capabilit\w+|NoNewPrivileges|NotifyAccess|RemainAfterExit|DefaultDependencies|Delegate|Slice|UMask)$/;
const QUOTED_WORD_PATTERN = /(?:"(?:\\.|[^"\\])*"|'[^']*'|\\[^\n]|[^\s\\])+/gs;

function unquote(text: string): string {
  return text.replaceAll(
    /"((?:\\.|[^"\\])*)"|'([^']*)'|\\(.)/gs,
    (_, double?: string, single?: string, escaped?: string) =>
      double?.replaceAll(/\\(["\\$`])/g, '$1') ?? single ?? escaped ?? '',
  );
}

function inspectVariable(name: string, word: Word, prefix: string, inspection: Inspection): void {
  const isStandard = standardArguments(inspection);
  inspection.assignment(name, word, prefix, (value) =>
    value
      .split(/\s+/)
      .every((one) => isStandard(one) || (one.includes('=') && isSettingFlag(one, inspection))),
  );
}

export const UNIT: Syntax = {
  inspect: (text, inspection) => {
    for (const line of linesOf(text, /[ \t]*[#;][^\n]*|(?:\\\r?\n|[^\r\n])+/g)) {
      const [prefix = '', name = ''] = /^\s*(\w+)[ \t]*=[ \t]*/.exec(line.value) ?? [];
      const word = tailOf(line, prefix.length);
      if (/^\s*[#;]/.test(line.value)) inspection.comment(line, '#');
      else if (/^(?:Description|Documentation)$/.test(name)) inspection.comment(word);
      else if (name.startsWith('Exec'))
        inspection.nested(tailOf(word, /^[-@+!:]*/.exec(word.value)?.[0].length ?? 0), SHELL, String);
      else if (name === 'Environment') inspectEnvironment(word, inspection);
      else if (NAMING_SETTING_PATTERN.test(name))
        inspection.argument(word, (value) => /^[\w\s./@%~+-]*$/.test(value));
      else if (name !== '') inspection.assignment(name, word);
      else if (!/^\s*(?:\[[A-Z][a-z]+\])?\s*$/.test(line.value)) inspection.argument(line, () => false);
    }
  },
  quote: doubleQuote,
};

/** A word that sets no variable is the rest of a value with a space and without quotes. */
function inspectEnvironment({ value, start }: Word, inspection: Inspection): void {
  const words: Word[] = [];
  for (const word of linesOf(value, QUOTED_WORD_PATTERN)) {
    const previous = /^["']?[A-Z_][A-Z\d_]*=|^["']?\w+_proxy=/.test(word.value) ? undefined : words.pop();
    words.push({
      value: previous ? `${previous.value} ${unquote(word.value)}` : unquote(word.value),
      start: previous?.start ?? start + word.start,
      end: start + word.end,
    });
  }
  for (const word of words) {
    const [prefix = '', name = ''] = /^(\w+)=/.exec(word.value) ?? [];
    inspectVariable(name, word, prefix, inspection);
  }
}

/** Unlike in a shell, a value extends to the end of its line. */
export const ENVIRONMENT_FILE: Syntax = {
  inspect: (text, inspection) => {
    const pattern = /[ \t]*[#;][^\n]*|(?:[^\n=]*=[ \t]*(?:"(?:\\.|[^"\\])*"|'[^']*'))?(?:\\\r?\n|[^\r\n])*/gs;
    for (const line of linesOf(text, pattern).filter(({ value }) => value.trim() !== '')) {
      const [prefix = '', name] = /^\s*(?:export +)?(\w+)[ \t]*=[ \t]*/.exec(line.value) ?? [];
      const word = tailOf(line, prefix.length);
      if (/^\s*[#;]/.test(line.value)) inspection.comment(line, '#');
      // systemd ignores a line that sets no variable.
      else if (name === undefined) inspection.comment(line, '#');
      else inspectVariable(name, { ...word, value: unquote(word.value.trim()) }, '', inspection);
    }
  },
  quote: doubleQuote,
};
