// Writes to holdfast.yaml, and keeps the user's comments and layout.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { type Document, isMap, isNode, isScalar, isSeq, parseDocument, stringify } from 'yaml';
import { findSettingsFile, SETTINGS_FILE } from '../../config/settings-path.ts';
import { readUserFile } from '../../config/user-file.ts';
import { UsageError } from '../../util/errors.ts';
import { isTopologyOrInventory } from './settings-file.ts';

/**
 * @param settings the value of --settings; by default the file in the current folder, which need not exist yet
 * @throws UsageError if that file is not a settings file
 */
export function editableSettingsPath(settings?: string): string {
  const path = settings ?? findSettingsFile() ?? SETTINGS_FILE;
  if (!existsSync(path) || !isTopologyOrInventory(readUserFile(path))) return path;
  throw new UsageError(`--accept: ${path} is a topology or an inventory, not a settings file`, {
    hint: settings === undefined ? 'rename it' : 'name your settings file with --settings',
  });
}

export function appendAcceptEntries(path: string, entries: readonly object[]): void {
  const lines = (indent: number): string =>
    stringify(entries, { lineWidth: 0 }).replaceAll(/^(?=.)/gm, ' '.repeat(indent));
  editSettings(path, (text, document) => {
    const list = document.get('accept');
    if (!isSeq(list)) {
      document.set('accept', document.createNode(entries));
      return withParagraph(text, `accept:\n${lines(2)}`);
    }
    const [start = 0] = list.range ?? [];
    const last = list.items.at(-1);
    const end = endOfLine(text, (isMap(last) && last.range?.[1]) || start);
    for (const entry of entries) list.add(document.createNode(entry));
    return text.slice(0, end) + lines(start - text.lastIndexOf('\n', start) - 1) + text.slice(end);
  });
}

/** @param yaml a document with this key alone */
export function replaceSettingsKey(path: string, key: string, yaml: string): void {
  editSettings(path, (text, document) => {
    const pairs = isMap(document.contents) ? document.contents.items : [];
    const old = pairs.find((pair) => isScalar(pair.key) && pair.key.value === key);
    const start = isNode(old?.key) ? old.key.range?.[0] : undefined;
    const end = isNode(old?.value) ? old.value.range?.[1] : undefined;
    document.set(key, (parseDocument(yaml) as Document).get(key));
    return start === undefined || end === undefined
      ? withParagraph(text, yaml)
      : text.slice(0, start) + yaml + text.slice(endOfLine(text, end));
  });
}

/**
 * @param edit changes the document, and returns the text with the same change. That text is preferred, because printing the whole
 * document again would change its layout.
 */
function editSettings(path: string, edit: (text: string, document: Document) => string): void {
  try {
    const exists = existsSync(path);
    const before = exists ? readUserFile(path) : '';
    const document: Document = parseDocument(before);
    if (!isMap(document.contents)) document.contents = document.createNode({});
    const edited = edit(before === '' || before.endsWith('\n') ? before : `${before}\n`, document);
    const parsed = parseDocument(edited);
    const isSame = parsed.errors.length === 0 && isDeepStrictEqual(parsed.toJS(), document.toJS());
    const text = isSame ? edited : document.toString({ lineWidth: 0 });
    const hasCrlf = exists && readFileSync(path).includes('\r\n');
    writeFileSync(path, hasCrlf ? text.replaceAll('\n', '\r\n') : text);
  } catch (cause) {
    throw new UsageError(`--accept: cannot write ${path}`, {
      cause,
      hint: 'check the permissions of the file and its folder',
    });
  }
}

function withParagraph(text: string, paragraph: string): string {
  return text === '' ? paragraph : `${text}\n${paragraph}`;
}

function endOfLine(text: string, offset: number): number {
  return text.indexOf('\n', offset - 1) + 1;
}
