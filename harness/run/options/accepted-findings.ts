// The findings that holdfast.yaml accepts. lint reads this key alone, so that it needs none of the variables that the others refer to.
import { existsSync } from 'node:fs';
import { z } from 'zod';
import { LocatedYaml } from '../../config/located-yaml.ts';
import { readUserFile } from '../../config/user-file.ts';
import { isMapping } from '../../config/yaml-documents.ts';
import { RULES } from '../../judge/rules/index.ts';
import type { Acceptance } from '../../model/finding.ts';
import { UsageError } from '../../util/errors.ts';
import { nearestName } from '../../util/suggest.ts';
import { acceptSchema, settingsFile } from './settings-file.ts';

/**
 * @param path default: the settings file of the current folder, if there is one
 * @throws UsageError with every problem at its file:line:column
 */
export function loadAcceptances(path = settingsFile()): readonly Acceptance[] {
  if (path === undefined) return [];
  if (!existsSync(path)) throw new UsageError(`no settings file ${path}`);
  const file = new LocatedYaml(readUserFile(path, 'settings file'), path, {
    what: 'settings file',
    hint: 'see docs/settings.md for an example; holdfast list rules has the ids',
  });
  const keys = isMapping(file.value) ? Object.keys(file.value) : [];
  const misspelt = keys.find((key) => key !== 'accept' && nearestName(key, ['accept']) !== undefined);
  if (misspelt !== undefined)
    throw file.unusable([{ path: [misspelt], text: 'unknown key; did you mean accept?' }]);
  if (!keys.includes('accept')) return [];
  const { accept } = file.parse(z.object({ accept: acceptSchema }));
  const problems = accept.flatMap(({ id }, index) => {
    if (RULES.has(id)) return [];
    const meant = nearestName(id, [...RULES.keys()]);
    return {
      path: ['accept', index, 'id'],
      text: `found "${id}", expected the id of a rule${meant ? `; did you mean ${meant}?` : ''}`,
    };
  });
  if (problems.length > 0) throw file.unusable(problems);
  return accept;
}
