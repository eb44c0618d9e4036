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
