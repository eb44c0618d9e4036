// Reads only the key `accept` of holdfast.yaml, so that lint and judge work without the environment variables that the other keys refer to.
import { existsSync } from 'node:fs';
import { z } from 'zod';
import { LocatedYaml } from '../../config/located-yaml.ts';
import { findSettingsFile } from '../../config/project.ts';
import { readUserFile } from '../../config/user-file.ts';
import { isMapping } from '../../config/yaml-documents.ts';
import { LINT_RULES } from '../../lint/index.ts';
import { ADMISSION_NOT_CHECKED_ID, FAILOVER_NOT_CHECKED_ID } from '../../lint/removal/obstacle.ts';
import type { AcceptedFinding } from '../../domain/finding.ts';
import type { AcceptedWeakness } from '../../domain/weakness.ts';
import { UsageError } from '../../util/errors.ts';
import { nearestName } from '../../util/suggest.ts';
import { type AcceptEntries, acceptSchema, acceptedFindingsIn, acceptedWeaknessesIn } from './accept.ts';

export function loadAcceptedFindings(path?: string): readonly AcceptedFinding[] {
  return loadAcceptedFindingsIfSet(path) ?? [];
}

/** Returns undefined if there is no settings file, or if the file has no key `accept`. */
export function loadAcceptedFindingsIfSet(path?: string): readonly AcceptedFinding[] | undefined {
  const entries = loadAcceptEntries(path);
  return entries && acceptedFindingsIn(entries);
}

/** Returns undefined if there is no settings file, or if the file has no key `accept`. */
export function loadAcceptedWeaknesses(path?: string): readonly AcceptedWeakness[] | undefined {
  const entries = loadAcceptEntries(path);
  return entries && acceptedWeaknessesIn(entries);
}

/**
 * @param path the settings file; by default the project's, if it has one
 * @throws UsageError that lists every problem with its file, line and column
 */
function loadAcceptEntries(path = findSettingsFile()): AcceptEntries | undefined {
  if (path === undefined) return undefined;
  if (!existsSync(path)) throw new UsageError(`no settings file ${path}`);
  const file = new LocatedYaml(readUserFile(path, 'settings file'), path, {
    what: 'settings file',
    hint: 'see docs/settings.md for an example; holdfast list rules has the ids',
  });
  const keys = isMapping(file.value) ? Object.keys(file.value) : [];
  const misspelt = keys.find((key) => key !== 'accept' && nearestName(key, ['accept']) !== undefined);
  if (misspelt !== undefined)
    throw file.unusable([{ path: [misspelt], text: 'unknown key; did you mean accept?' }]);
  if (!keys.includes('accept')) return undefined;
  const { accept } = file.parse(z.object({ accept: acceptSchema }));
  const ids = [...LINT_RULES.keys(), FAILOVER_NOT_CHECKED_ID, ADMISSION_NOT_CHECKED_ID];
  const problems = accept.flatMap((entry, index) => {
    if (!('id' in entry) || entry.upTo !== undefined || ids.includes(entry.id)) return [];
    const { id } = entry;
    const meant = nearestName(id, ids);
    return {
      path: ['accept', index, 'id'],
      text: `found "${id}", expected the id of a rule${meant ? `; did you mean ${meant}?` : ''}`,
    };
  });
  if (problems.length > 0) throw file.unusable(problems);
  return accept;
}
