/** Like Array.filter, but with an asynchronous condition, which is evaluated for all values in parallel. */
export async function filterAsync<Value>(
  values: readonly Value[],
  condition: (value: Value) => Promise<boolean>,
): Promise<readonly Value[]> {
  const kept = await Promise.all(values.map(condition));
  return values.filter((_, index) => kept[index]);
}
