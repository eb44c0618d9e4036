// Detects the syntax of a file by its content, because file names differ between installations.
import { isSectionKeyword, tokenizeHaproxyLine } from '../haproxy/haproxy-syntax.ts';
import { stripTemplateExtension } from '../keepalived/keepalived-scripts.ts';
import { isNginxConf } from '../nginx/nginx-file.ts';
import { programsByFileName } from './evidence.ts';

export type FileSyntax = 'keepalived' | 'haproxy' | 'nginx' | 'script' | 'yaml' | 'prose' | 'empty';

const DOCUMENTATION_FILE_PATTERN = /\.(md|rst|adoc|html?)$/i;
/** Matches a top-level keyword of keepalived.conf(5), optionally after an "@host" prefix. */
const KEEPALIVED_KEYWORD_PATTERN =
  /^\s*(@\S+\s+)?(global_defs|vrrp_(instance|script|sync_group|track_process|track_file)|virtual_server(_group)?|static_(ipaddress|routes|rules)|bfd_instance|track_(process|file))\b(?!\s*[:=])/;
/** An include with a semicolon belongs to nginx, and one with several words is prose. */
const KEEPALIVED_INCLUDE_PATTERN = /^\s*(@\S+\s+)?include[rmwba]?\s+[^\s;]+\s*([#!].*)?$/;
/** Matches lines that may precede the first statement: directives such as ".if", definitions such as "$VIP=…", and lines of a template. */
const PREAMBLE_PATTERN = /^\s*(\.|~|\$\w+=|\{[{%#]|[%$]\{|<%)/;

/** @param isNamed whether the user named the file. A file in a folder needs more evidence to count as a keepalived.conf. */
export function detectFileSyntax(file: string, text: string, isNamed: boolean): FileSyntax {
  const lines = text.split('\n').filter((line) => /^\s*[^\s#!]/.test(line));
  if (lines.length === 0) return 'empty';
  if (/^#! ?\/\S*bin\//.test(text) || /\.sh$/i.test(stripTemplateExtension(file))) return 'script';
  // Documentation quotes configurations, so it must not be classified by its content.
  if (DOCUMENTATION_FILE_PATTERN.test(file)) return 'prose';
  const first = lines.find((line) => !PREAMBLE_PATTERN.test(line)) ?? '';
  if (/^(---|(- )?[\w-]+:(\s|$))/.test(first)) return 'yaml';
  const isExpected = isNamed || programsByFileName(file).includes('keepalived');
  const opening = lines.find(
    (line) => !PREAMBLE_PATTERN.test(line) && !KEEPALIVED_INCLUDE_PATTERN.test(line),
  );
  const statements = isExpected ? lines : [opening ?? ''];
  if (statements.some((line) => KEEPALIVED_KEYWORD_PATTERN.test(line))) return 'keepalived';
  if (isExpected && KEEPALIVED_INCLUDE_PATTERN.test(first)) return 'keepalived';
  // multipath.conf also begins with "defaults", but has braces.
  const [keyword = '', ...words] = tokenizeHaproxyLine(first).words;
  if (isSectionKeyword(keyword) && !words.includes('{')) return 'haproxy';
  return isNginxConf(text) ? 'nginx' : 'yaml';
}
