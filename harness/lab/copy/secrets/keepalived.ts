// Inspects a keepalived.conf.
import { KEYWORDS_BY_BLOCK } from '../../../config/keepalived/keepalived-keywords.ts';
import { splitKeepalivedComment } from '../../../config/keepalived/keepalived-lines.ts';
import { SHELL } from './commands.ts';
import { type Inspection, type Syntax, writeReferences } from './inspection.ts';
import { linesOf, reference, setOf, tailOf, type Word } from './words.ts';

const COMMAND_KEYWORD_PATTERN =
  /^(?:script|misc_path|notify(?:_(?:master\w*|backup|fault|stop|deleted|up|down))?|quorum_(?:up|down)|(?:startup|shutdown|\w*fifo)_script)$/;
/** The arguments of these keywords are names, numbers and addresses. */
const NAMING_KEYWORDS = new Set([
  ...[...KEYWORDS_BY_BLOCK.values()].flat(),
  ...setOf(`
    bindto connect_ip connect_port connect_timeout delay_before_retry delay_loop digest dynamic_interfaces file group HTTP_GET
    inhibit_on_failure init_file lb_algo lb_kind lvs_id lvs_method lvs_sched max_auto_priority MISC_CHECK misc_dynamic misc_timeout
    nat_mask nb_get_retry notification_email notification_email_from persistence_timeout process protocol quorum real_server retry
    smtp_connect_timeout smtp_helo_name smtp_server sorry_server SSL_GET status_code TCP_CHECK url virtualhost`),
]);
/** Each line of these blocks is a name or an address with its options. */
const LIST_BLOCK_PATTERN =
  /^(?:track_\w+|group|notification_email|unicast_peer|(?:virtual|static)_(?:ipaddress\w*|routes|rules))$/;
/** A name follows these options of an address or a route. */
const NAMING_OPTIONS = setOf('dev label table track_group');
const OPTIONS = new Set([
  ...NAMING_OPTIONS,
  ...setOf('brd default global gw metric no_track noprefixroute noreverse reverse scope src weight'),
]);
const WORD_PATTERN = /(?:"(?:\\.|[^"\\])*"|\$\{\w*\}|[^\s{}])+|[{}]/g;

export const KEEPALIVED: Syntax = {
  inspect: (text, inspection) => {
    const blocks: string[] = [];
    let keyword = '';
    for (const line of linesOf(text)) {
      const code = codeOf(line, inspection);
      let statement: Word[] = [];
      for (const word of [...wordsOf(code), undefined]) {
        if (word?.value === 'auth_pass') {
          inspectStatement(statement.splice(0), blocks.at(-1), inspection);
          const closed = inspectPassword(tailOf(code, word.end - code.start), inspection);
          blocks.length = Math.max(0, blocks.length - closed);
          break;
        }
        if (word && !/^[{}]$/.test(word.value)) statement.push(word);
        else {
          keyword = statement[0]?.value ?? keyword;
          inspectStatement(statement, blocks.at(-1), inspection);
          statement = [];
          if (word?.value === '{') blocks.push(keyword);
          else if (word) blocks.pop();
        }
      }
    }
  },
  quote: (value) =>
    /\s/.test(value) ? `"${writeReferences(value).replaceAll('"', '\\"')}"` : writeReferences(value),
};

/** Removes the comment and inspects the definition of a variable. Returns the part of the line that holds statements. */
function codeOf(line: Word, inspection: Inspection): Word {
  const { end } = splitKeepalivedComment(line.value);
  // A backslash at the end continues the definition of a variable.
  const value = line.value.slice(0, end).trimEnd().replace(/\s\\$/, '');
  if (end < line.value.length)
    inspection.comment(
      { start: line.start + line.value.slice(0, end).trimEnd().length, end: line.end },
      value === '' ? '#' : '',
    );
  const [prefix = '', name] = /^\uFEFF?\s*(?:@\^?[\w.-]+\s+)?(?:\$([a-z_]\w*)=\s*)?/i.exec(value) ?? [];
  const code = tailOf({ value, start: line.start, end: line.start + value.length }, prefix.length);
  if (name === undefined || /^auth_pass\s/.test(code.value)) return code;
  inspection.assignment(name, { ...code, value: valueOf(code.value) });
  return tailOf(code, code.value.length);
}

function valueOf(text: string): string {
  return text
    .replace(/^(["'])(.*)\1$/, '$2')
    .replaceAll(/\\([!#])/g, '$1')
    .replaceAll(/\$(?:([a-z_]\w*)(?=[\s,)]|$)|\{([a-z_]\w*)\})/gi, (_, plain?: string, braced?: string) =>
      reference(plain ?? braced ?? ''),
    );
}

function wordsOf({ value, start }: Word): readonly Word[] {
  return linesOf(value, WORD_PATTERN).map((word) => ({
    value: word.value,
    start: start + word.start,
    end: start + word.end,
  }));
}

/** The password is the rest of the line, whatever it contains. Returns the number of blocks that the line closes after it. */
function inspectPassword(rest: Word, inspection: Inspection): number {
  const [, space = '', text = '', braces = ''] = /^(\s*)(.*?)((?:\s+\})*)$/s.exec(rest.value) ?? [];
  const [first = ''] = /^(?:"[^"]*"|'[^']*'|\S+)/.exec(text) ?? [];
  const start = rest.start + space.length;
  const word = { value: text, start, end: start + text.length };
  inspection.replace(word, writeReferences(inspection.placeholders.mask(valueOf(first), 'vrrp')));
  return braces.split('}').length - 1;
}

function inspectStatement(
  statement: readonly Word[],
  block: string | undefined,
  inspection: Inspection,
): void {
  const [keyword, ...words] = statement.map((word) => ({ ...word, value: valueOf(word.value) }));
  if (!keyword) return;
  const follows = (index: number): boolean => NAMING_OPTIONS.has(words[index - 1]?.value ?? '');
  if (LIST_BLOCK_PATTERN.test(block ?? '')) {
    inspection.settings([keyword, ...words], (index) => index === 0 || follows(index - 1), OPTIONS);
  } else if (COMMAND_KEYWORD_PATTERN.test(keyword.value)) {
    const [command, ...rest] = words;
    const text = (statement[1]?.value ?? '').replace(/^"(.*)"$/, '$1').replaceAll('\\"', '"');
    if (command) inspection.nested({ ...command, value: text }, SHELL);
    inspection.arguments(rest);
  } else if (keyword.value === 'auth_type') {
    inspection.arguments(
      words,
      (value) => /^(?:PASS|AH)$/.test(value),
      () => false,
    );
  } else if (
    block !== 'authentication' &&
    (NAMING_KEYWORDS.has(keyword.value) || /^(?:vrrp_[a-z_\d]+|include[rmwba]?)$/.test(keyword.value))
  ) {
    if (/^vrrp_(?:instance|sync_group)$/.test(keyword.value))
      inspection.placeholders.names.add(words[0]?.value ?? '');
    const takesName = NAMING_KEYWORDS.has(keyword.value) || keyword.value.startsWith('include');
    // The second name is the group of a user.
    inspection.settings(
      words,
      (index) => takesName && index < (keyword.value.endsWith('user') ? 2 : 1),
      OPTIONS,
    );
  } else {
    if (keyword.value !== 'path' && !inspection.isPlain(keyword.value)) inspection.unverified(keyword);
    inspection.arguments(
      [keyword, ...words],
      (value) => value === keyword.value || inspection.isPlain(value),
    );
  }
}
