// Caches results that several checks compute from the same record.

/**
 * Caches the result of a pure function for as long as its argument exists.
 * @param size returns the size of the argument; the result is computed again when that size changes
 */
export function memoize<Argument extends object, CachedValue>(
  compute: (argument: Argument) => CachedValue,
  size: (argument: Argument) => number,
): (argument: Argument) => CachedValue {
  const answers = new WeakMap<Argument, { readonly size: number; readonly answer: CachedValue }>();
  return (argument) => {
    const known = answers.get(argument);
    if (known?.size === size(argument)) return known.answer;
    const answer = compute(argument);
    answers.set(argument, { size: size(argument), answer });
    return answer;
  };
}
