// --accept: writes the findings and violations that are open today into holdfast.yaml, so that only new ones fail.
import { type AcceptedFinding, isAcceptedBy, type LintFinding } from '../../domain/finding.ts';
import type { ScenarioResult } from '../../judge/result/result.ts';
import { hasUnacceptableViolation, proposeEntries } from '../../judge/verdict/violations/proposed-entries.ts';
import { LINT_RULES } from '../../lint/index.ts';
import { pluralize } from '../../util/text.ts';
import { loadAcceptedFindings } from './accepted-findings.ts';
import { appendAcceptEntries, editableSettingsPath } from './settings-edit.ts';

type Finding = Pick<LintFinding, 'id' | 'severity' | 'where' | 'locations'> & {
  readonly files?: readonly string[] | undefined;
};

const UNACCEPTABLE_NOTE =
  'An entry needs a known, lasting cause. It cannot accept lost data, or an outage that did not end.';

export interface Acceptor {
  /** The entries of the settings file, followed by entries that cover every finding that `write` would accept. */
  readonly entries: readonly AcceptedFinding[];
  /** Adds the open findings, and the open violations of the scenarios, to the settings file. Returns the file's accepted findings, and sentences for the user. */
  write(
    findings: readonly Finding[],
    scenarios?: readonly ScenarioResult[],
  ): {
    readonly entries: readonly AcceptedFinding[];
    readonly notes: readonly string[];
  };
}

/**
 * @param settings the settings file; by default the project's, or else a new one in the current folder
 * @throws UsageError if that file is invalid, or is not a settings file
 */
export function createAcceptor(settings?: string, now = new Date()): Acceptor {
  const known = loadAcceptedFindings(settings);
  const path = editableSettingsPath(settings);
  const reason = `Not reviewed yet; present on ${now.toISOString().slice(0, 10)}.`;
  // An entry for something that is broken now, such as a host that is down, would hide the next outage.
  const ids = [...LINT_RULES].flatMap(([id, { isBrokenNow }]) => (isBrokenNow ? [] : id));
  return {
    entries: [...known, ...ids.map((id) => ({ id, where: '*', reason }))],
    write: (findings, scenarios = []) => {
      const open = findings.filter((one) => one.severity !== 'note' && !isCovered(one, known));
      const accepted = open.filter(({ id }) => ids.includes(id));
      const added = entriesFor(accepted, reason);
      const violations = proposeEntries(scenarios).map((entry) => ({ ...entry, reason }));
      const counts = [
        ...(added.length > 0 ? [pluralize(accepted.length, 'finding')] : []),
        ...(violations.length > 0 ? [pluralize(violations.length, 'violation')] : []),
      ];
      if (counts.length > 0) appendAcceptEntries(path, [...added, ...violations]);
      const broken = new Set(open.flatMap(({ id }) => (ids.includes(id) ? [] : id)));
      const failing = new Set(scenarios.filter(hasUnacceptableViolation).map(({ name }) => name));
      const notes = [
        counts.length > 0
          ? `accepted ${counts.join(' and ')} in ${path}; review the entries, and commit the file`
          : `nothing to accept; ${path} is unchanged`,
        ...(violations.length > 0 ? ['upTo is the measured length: add a margin'] : []),
        ...(broken.size > 0 ? [`not accepted, because it is broken now: ${[...broken].join(', ')}`] : []),
        ...(failing.size > 0 ? [`not accepted: ${[...failing].join(', ')}. ${UNACCEPTABLE_NOTE}`] : []),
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
