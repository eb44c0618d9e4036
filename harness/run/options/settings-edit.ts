// Writes to holdfast.yaml, and keeps the user's comments and layout.
import { existsSync, readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { type Document, isMap, isNode, isScalar, isSeq, parseDocument, stringify } from 'yaml';
import { findSettingsFile, SETTINGS_FILE } from '../../config/project.ts';
import { readUserFile } from '../../config/user-file.ts';
import { UsageError } from '../../util/errors.ts';
import { replaceFile } from '../../util/files.ts';
import { isTopologyOrInventory } from './settings-file.ts';

/**
 * @param settings the value of --settings; by default the project's file, or else a new one in the current folder
 * @throws UsageError if that file is not a settings file
 */
export function editableSettingsPath(settings?: string): string {
  const path = settings ?? findSettingsFile() ?? SETTINGS_FILE;
  if (!existsSync(path) || !isTopologyOrInventory(readUserFile(path))) return path;
  throw new UsageError(`--accept: ${path} is a topology or an inventory, not a settings file`, {
    hint: 'rename it, or name your settings file with --settings',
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
    replaceFile(path, withOldBytes(text, before, exists ? readFileSync(path) : Buffer.alloc(0)));
  } catch (cause) {
    throw new UsageError(`--accept: cannot write ${path}`, {
      cause,
      hint: 'the file is unchanged; check the free space, and the permissions of the file and its folder',
    });
  }
}

/** A line that has not changed keeps its bytes, so that a comment in another encoding survives. UTF-16 becomes UTF-8. */
function withOldBytes(text: string, before: string, bytes: Buffer): Buffer {
  const oldLines = bytes.includes(0) ? [] : bytes.toString('latin1').split(/\r\n?|\n/);
  const known = new Map(before.split('\n').map((line, index) => [line, oldLines[index]]));
  const lines = text.split('\n').map((line) => {
    const old = line === '' ? '' : known.get(line);
    if (old === undefined && line.includes('\uFFFD')) throw new Error('it is not in UTF-8');
    return old ?? Buffer.from(line).toString('latin1');
  });
  return Buffer.from(lines.join(bytes.includes('\r') ? '\r\n' : '\n'), 'latin1');
}

function withParagraph(text: string, paragraph: string): string {
  return text === '' ? paragraph : `${text}\n${paragraph}`;
}

function endOfLine(text: string, offset: number): number {
  return text.indexOf('\n', offset - 1) + 1;
}
