// Builds errors for unknown names, which list the available names and suggest the nearest one.
import { UsageError } from './errors.ts';

const MAX_LISTED_NAMES = 20;
const NEAREST_NAMES = 3;

/** Returns an error such as `unknown check "x"; available: a, b`, which has only the nearest of many names. Its hint suggests a likely one. */
export function unknownNameError(kind: string, name: string, known: readonly string[]): UsageError {
  const meant = nearestName(name, known);
  const shortMessage = `unknown ${kind} "${name}"`;
  // A name that contains the typed text is near, however long it is.
  const distanceOf = (one: string): number =>
    one.includes(name) ? 0 : editDistance(name.slice(0, 100), one);
  const nearest = known.toSorted((one, other) => distanceOf(one) - distanceOf(other)).slice(0, NEAREST_NAMES);
  const names =
    known.length > MAX_LISTED_NAMES
      ? `the nearest of ${known.length}: ${nearest.join(', ')}`
      : `available: ${known.join(', ')}`;
  return new UsageError(`${shortMessage}; ${names}`, {
    shortMessage,
    unknownName: name,
    ...(meant !== undefined && { hint: `did you mean ${meant}?` }),
  });
}

/**
 * Returns the typed text as one of the known names.
 * @throws UsageError that lists the known names, if the text is not among them
 */
export function requireKnownName<T extends string>(known: readonly T[], kind: string, typed: string): T {
  const found = known.find((one) => one === typed);
  if (found === undefined) throw unknownNameError(kind, typed, known);
  return found;
}

/**
 * Returns the nearest candidate, if it is close enough that the typed text could be a typo.
 * @param limit the maximum edit distance
 */
export function nearestName(
  typed: string,
  candidates: readonly string[],
  limit = Math.max(1, Math.floor(typed.length / 3)),
): string | undefined {
  return candidates
    .filter((candidate) => Math.abs(candidate.length - typed.length) <= limit)
    .map((candidate) => ({ candidate, distance: editDistance(typed.toLowerCase(), candidate.toLowerCase()) }))
    .filter(({ distance }) => distance <= limit)
    .sort((a, b) => a.distance - b.distance)[0]?.candidate;
}

/** Returns the Levenshtein distance between two texts. */
function editDistance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, column) => column);
  for (let index = 0; index < from.length; index += 1) {
    const next = [index + 1];
    for (let column = 1; column <= to.length; column += 1) {
      const replaced = (row[column - 1] ?? 0) + (to[column - 1] === from[index] ? 0 : 1);
      next.push(Math.min(replaced, (row[column] ?? 0) + 1, (next[column - 1] ?? 0) + 1));
    }
    row = next;
  }
  return row[to.length] ?? 0;
}
