// Parses the YAML among the input files, and tells topologies from other YAML.
import { topologySchema } from '../../domain/topology/schema.ts';
import { nearestName } from '../../util/suggest.ts';
import { DESIGN_ONLY_KEYS } from '../inventory-or-topology.ts';
import type { YamlFile } from '../kube-vip/manifests.ts';
import { asMappingList } from '../kube-vip/mappings.ts';
import { LocatedYaml } from '../located-yaml.ts';
import { markPlaceholders, templateError } from '../placeholders.ts';
import { rejectUnusualSpaces, UNUSUAL_SPACE_PATTERN } from '../user-file.ts';
import { isMapping } from '../yaml-documents.ts';

/**
 * Returns no documents for an invalid file that does not look like YAML.
 * @throws UsageError for invalid YAML and for a template with conditions or loops
 */
export function parseYamlFile(file: string, text: string): YamlFile {
  const documents = parseDocuments(file, text);
  if (documents.some(hasUnusualSpaceAtTopLevel)) rejectUnusualSpaces(text, file);
  return { file, text, documents };
}

function parseDocuments(file: string, text: string): readonly LocatedYaml[] {
  try {
    return LocatedYaml.documents(markPlaceholders(text), file, { what: 'file', hint: 'correct these lines' });
  } catch (thrown) {
    const error = templateError(file, text);
    if (error) throw error;
    if (!/\.(ya?ml|json)$/i.test(file) && !/^(apiVersion|kind):/m.test(text)) return [];
    rejectUnusualSpaces(text, file);
    throw thrown;
  }
}

/** A line that is indented with no-break spaces is valid YAML, but becomes a top-level key, so its setting would be missed. */
function hasUnusualSpaceAtTopLevel({ value }: LocatedYaml): boolean {
  return isMapping(value) && Object.keys(value).some((key) => UNUSUAL_SPACE_PATTERN.test(key));
}

export function documentValues({ documents }: YamlFile): readonly unknown[] {
  return documents.map(({ value }) => value);
}

/**
 * A file counts as a topology only if at least half of its keys are topology keys or near misses. Other files must not get a topology's
 * validation errors.
 */
export function hasTopologyKeys(values: readonly unknown[]): boolean {
  const known = Object.keys(topologySchema.shape);
  const keys = values.filter(isMapping).flatMap((value) => Object.keys(value));
  const own = keys.filter((key) => known.includes(key) || nearestName(key, known) !== undefined);
  return own.length > 0 && 2 * own.length >= keys.length;
}

/** Whether some value is one that only a topology would have. An invalid file in a folder needs this evidence to count as a topology. */
export function hasTopologyValues(values: readonly unknown[]): boolean {
  return values
    .filter(isMapping)
    .some(
      (value) =>
        asMappingList(value['hosts']).some((host) => 'roles' in host && 'address' in host) ||
        Object.entries(topologySchema.shape).some(
          ([key, schema]) =>
            DESIGN_ONLY_KEYS.includes(key) && key in value && schema.safeParse(value[key]).success,
        ),
    );
}
