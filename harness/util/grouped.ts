/** A replacement for Map.groupBy, which Node.js 20 does not have. */
export function groupBy<Key, Value>(
  values: readonly Value[],
  keyOf: (value: Value) => Key,
): Map<Key, Value[]> {
  const groups = new Map<Key, Value[]>();
  for (const value of values) {
    const group = groups.get(keyOf(value));
    if (group) group.push(value);
    else groups.set(keyOf(value), [value]);
  }
  return groups;
}

/** Adds up the values of several records, key by key. */
export function sumByKey(
  records: readonly Readonly<Record<string, number>>[],
): Readonly<Record<string, number>> {
  const sums: Record<string, number> = {};
  for (const [name, number] of records.flatMap((record) => Object.entries(record))) {
    sums[name] = (sums[name] ?? 0) + number;
  }
  return sums;
}
