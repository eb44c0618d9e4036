// Generates reproducible random numbers from a seed.

/** Returns a generator of numbers in [0, 1) that uses the mulberry32 algorithm. */
export function seededRandom(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** Derives a separate seed for one part of a run, so that adding a part does not change the random numbers of the other parts. */
export function deriveSeed(seed: number, part: string): number {
  // The hash function is 32-bit FNV-1a.
  let hash = (0x811c9dc5 ^ seed) >>> 0;
  for (const byte of Buffer.from(part)) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  return hash;
}
