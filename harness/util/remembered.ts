// Caches results that several checks compute from the same record.

/**
 * Caches the result of a pure function for as long as its argument exists.
 * @param size returns the size of the argument; the result is computed again when that size changes
 */
export function memoize<About extends object, Answer>(
  compute: (about: About) => Answer,
  size: (about: About) => number,
): (about: About) => Answer {
  const answers = new WeakMap<About, { readonly size: number; readonly answer: Answer }>();
  return (about) => {
    const known = answers.get(about);
    if (known?.size === size(about)) return known.answer;
    const answer = compute(about);
    answers.set(about, { size: size(about), answer });
    return answer;
  };
}
