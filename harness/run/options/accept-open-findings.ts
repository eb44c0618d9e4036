// --accept-findings: writes the findings that are open today into holdfast.yaml, so that only new findings fail.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { type Document, isMap, isSeq, parseDocument, stringify } from 'yaml';
import { readUserFile } from '../../config/user-file.ts';
import { type AcceptedFinding, isAcceptedBy, type LintFinding } from '../../domain/finding.ts';
import { LINT_RULES } from '../../lint/index.ts';
import { UsageError } from '../../util/errors.ts';
import { pluralize } from '../../util/text.ts';
import { loadAcceptedFindings } from './accepted-findings.ts';
import { findSettingsFile, isTopologyOrInventory, SETTINGS_FILE } from './settings-file.ts';

type Finding = Pick<LintFinding, 'id' | 'severity' | 'where' | 'locations'> & {
  readonly files?: readonly string[] | undefined;
};

export interface FindingAcceptor {
  /** The entries of the settings file, followed by entries that cover every finding that `write` would accept. */
  readonly entries: readonly AcceptedFinding[];
  /** Adds the open findings to the settings file. Returns the file's accepted findings, and sentences for the user. */
  write(findings: readonly Finding[]): {
    readonly entries: readonly AcceptedFinding[];
    readonly notes: readonly string[];
  };
}

/**
 * @param settings the settings file; by default the one in the current folder, which is created if necessary
 * @throws UsageError if that file is invalid, or is not a settings file
 */
export function createFindingAcceptor(settings?: string, now = new Date()): FindingAcceptor {
  const path = settings ?? findSettingsFile() ?? SETTINGS_FILE;
  const known = loadAcceptedFindings(settings);
  if (existsSync(path) && isTopologyOrInventory(readUserFile(path)))
    throw new UsageError(`--accept-findings: ${path} is a topology or an inventory, not a settings file`, {
      hint: 'rename it, or name another file with --settings',
    });
  const reason = `Not reviewed yet; present on ${now.toISOString().slice(0, 10)}.`;
  // An entry for something that is broken now, such as a host that is down, would hide the next outage.
  const ids = [...LINT_RULES].flatMap(([id, { isBrokenNow }]) => (isBrokenNow ? [] : id));
  return {
    entries: [...known, ...ids.map((id) => ({ id, where: '*', reason }))],
    write: (findings) => {
      const open = findings.filter((one) => one.severity !== 'note' && !isCovered(one, known));
      const accepted = open.filter(({ id }) => ids.includes(id));
      const added = entriesFor(accepted, reason);
      if (added.length > 0) appendEntries(path, added);
      const left = new Set(open.flatMap(({ id }) => (ids.includes(id) ? [] : id)));
      const notes = [
        added.length > 0
          ? `accepted ${pluralize(accepted.length, 'finding')} in ${path}; review the entries, and commit the file`
          : `no findings to accept; ${path} is unchanged`,
        ...(left.size > 0 ? [`not accepted, because it is broken now: ${[...left].join(', ')}`] : []),
      ];
      return { entries: [...known, ...added], notes };
    },
  };
}

/** A run's result has the locations of a finding only as one text. */
function isCovered(
  { id, where, locations = where.split(', '), files }: Finding,
  entries: readonly AcceptedFinding[],
): boolean {
  return entries.some((entry) => isAcceptedBy({ id, where, locations, ...(files && { files }) }, entry));
}

function entriesFor(findings: readonly Finding[], reason: string): readonly AcceptedFinding[] {
  const entries = findings.map(({ id, where, files }) => {
    // Without line numbers, an entry survives edits elsewhere in the file. A number after an address is a port.
    const places = (files ?? where.split(', ')).map((place) => place.replace(/(?<!\.\d+):\d+$/, ''));
    // In a settings file, ${NAME} would refer to an environment variable.
    return { id, where: [...new Set(places)].join(', ').replaceAll('${', '*{'), reason };
  });
  return [...new Map(entries.map((entry) => [`${entry.id} ${entry.where}`, entry])).values()];
}

function appendEntries(path: string, entries: readonly AcceptedFinding[]): void {
  try {
    const exists = existsSync(path);
    const text = withEntries(exists ? readUserFile(path) : '', entries);
    const hasCrlf = exists && readFileSync(path).includes('\r\n');
    writeFileSync(path, hasCrlf ? text.replaceAll('\n', '\r\n') : text);
  } catch (cause) {
    throw new UsageError(`--accept-findings: cannot write ${path}`, {
      cause,
      hint: 'name a file that you may write to with --settings',
    });
  }
}

/** Inserts lines where that is possible, because printing the whole document again would change its layout. */
function withEntries(text: string, entries: readonly AcceptedFinding[]): string {
  const document: Document = parseDocument(text);
  const list = document.get('accept');
  const ended = text === '' || text.endsWith('\n') ? text : `${text}\n`;
  const lines = (indent: number): string =>
    stringify(entries, { lineWidth: 0 }).replaceAll(/^(?=.)/gm, ' '.repeat(indent));
  let inserted = `${ended}${ended === '' ? '' : '\n'}accept:\n${lines(2)}`;
  if (isSeq(list)) {
    const [start = 0] = list.range ?? [];
    const last = list.items.at(-1);
    const end = ended.indexOf('\n', ((isMap(last) && last.range?.[1]) || start) - 1) + 1;
    inserted = ended.slice(0, end) + lines(start - ended.lastIndexOf('\n', start) - 1) + ended.slice(end);
    for (const entry of entries) list.add(document.createNode(entry));
  } else {
    if (!isMap(document.contents)) document.contents = document.createNode({});
    document.set('accept', document.createNode(entries));
  }
  const edited = parseDocument(inserted);
  return edited.errors.length === 0 && isDeepStrictEqual(edited.toJS(), document.toJS())
    ? inserted
    : document.toString({ lineWidth: 0 });
}
