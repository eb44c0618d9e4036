// Runs a computation once for each combination of the choices that it makes.

/** Picks one of the options, or returns undefined if the list is empty. */
export type ChooseOption = <T>(options: readonly T[]) => T | undefined;

/** Returns one result for each combination of choices, up to `limit` results. The first result uses the first option of every choice. */
export async function computeForAllChoices<T>(
  compute: (choose: ChooseOption) => Promise<T>,
  limit: number,
): Promise<T[]> {
  const results: T[] = [];
  const pending: (readonly number[])[] = [[]];
  for (const given of pending) {
    const taken: number[] = [];
    const choose: ChooseOption = (options) => {
      const index = given[taken.length];
      for (let other = 1; index === undefined && other < options.length && pending.length < limit; other += 1)
        pending.push([...taken, other]);
      taken.push(index ?? 0);
      return options[index ?? 0];
    };
    results.push(await compute(choose));
  }
  return results;
}
