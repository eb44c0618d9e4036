// The marker for the values that `holdfast init` could not determine.
import type { TopologyProblem } from '../domain/topology/rules.ts';

export const FILL_IN = 'FILL_IN';
/** Stands in a copy of a cluster's file for a line that may hold a secret. */
export const WITHHELD_LINE = `# ${FILL_IN}: copy this line from the cluster without its secrets, or delete it`;

/** Returns a problem for each marker, because the schema alone would accept one as a command or as the name of an interface. */
export function findOpenValues(
  value: unknown,
  path: TopologyProblem['path'] = [],
): readonly TopologyProblem[] {
  if (typeof value === 'string')
    return /\bFILL_IN\b/.test(value)
      ? [{ path, text: `found ${FILL_IN}, expected your own value; see the comment on that line` }]
      : [];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, one]) =>
    findOpenValues(one, [...path, Array.isArray(value) ? Number(key) : key]),
  );
}
