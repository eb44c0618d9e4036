// Statistics for small samples of unknown distribution: order statistics and the rank-sum test.

/** Returns the median, or NaN for an empty list. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((one, other) => one - other);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? NaN) + (sorted[Math.ceil(middle)] ?? NaN)) / 2;
}

export interface ConfidenceInterval {
  readonly lower: number;
  readonly upper: number;
  /** The probability that an interval computed this way contains the median. */
  readonly confidence: number;
}

/**
 * Returns a confidence interval for the median. It uses the fact that the number of values below the median is binomial with p = ½ (David
 * and Nagaraja, Order Statistics, 7.1).
 * @returns undefined if there are too few values; 95 % confidence needs 6
 */
export function medianConfidenceInterval(
  values: readonly number[],
  confidence: number,
): ConfidenceInterval | undefined {
  const sorted = values.toSorted((one, other) => one - other);
  const n = sorted.length;
  let found: ConfidenceInterval | undefined;
  // Start with the outermost pair of values, and move inwards for as long as the confidence is high enough.
  for (let low = 0; low < n / 2; low += 1) {
    const covered = 1 - 2 * fairBinomialCdf(n, low);
    const [lower, upper] = [sorted[low], sorted[n - 1 - low]];
    if (covered < confidence || lower === undefined || upper === undefined) break;
    found = { lower, upper, confidence: covered };
  }
  return found;
}

/** Returns P(X ≤ most) for X ~ Binomial(n, ½). */
function fairBinomialCdf(n: number, most: number): number {
  let [term, sum] = [0.5 ** n, 0];
  for (let k = 0; k <= most; k += 1) {
    sum += term;
    term *= (n - k) / (k + 1);
  }
  return sum;
}

/**
 * Runs the exact one-sided rank-sum test (Wilcoxon, Mann and Whitney). Equal values share their ranks.
 * @returns the probability that the fresh values rank at least this high if both lists come from the same distribution, or 1 if either list
 * is empty
 */
export function rankSumPValue(past: readonly number[], fresh: readonly number[]): number {
  if (past.length === 0 || fresh.length === 0) return 1;
  const ranks = doubledRanks([...past, ...fresh]);
  const observed = ranks.slice(past.length).reduce((sum, rank) => sum + rank, 0);
  const ways = countSubsetsByRankSum(ranks, fresh.length);
  const [asHigh, all] = ways.reduce(
    ([high, total], count, sum) => [sum >= observed ? high + count : high, total + count],
    [0, 0],
  );
  return asHigh / all;
}

/** Returns twice the rank of each value, so that the shared ranks of equal values are integers. */
function doubledRanks(values: readonly number[]): number[] {
  const sorted = values.toSorted((one, other) => one - other);
  return values.map((value) => sorted.indexOf(value) + sorted.lastIndexOf(value) + 2);
}

/** Counts the ways to choose `chosen` of the ranks. The result is indexed by the sum of the chosen ranks. */
function countSubsetsByRankSum(ranks: readonly number[], chosen: number): number[] {
  const most = ranks.reduce((sum, rank) => sum + rank, 0);
  const ways = Array.from({ length: chosen + 1 }, () => new Array<number>(most + 1).fill(0));
  (ways[0] ?? [])[0] = 1;
  for (const rank of ranks) {
    for (let number = chosen; number >= 1; number -= 1) {
      const [into = [], from = []] = [ways[number], ways[number - 1]];
      for (let sum = most; sum >= rank; sum -= 1) into[sum] = (into[sum] ?? 0) + (from[sum - rank] ?? 0);
    }
  }
  return ways[chosen] ?? [];
}
