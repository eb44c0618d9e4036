// Computes the offset between a host's monotonic clock and holdfast's, as an interval that certainly contains the true offset. This file
// does no I/O.
//
// Each request to the host gives an interval (Cristian 1989; RFC 5905 section 8), because the host read its clock after the request was
// sent and before the answer arrived. The exchange with the shortest round trip gives the narrowest interval (RFC 5905 section 10), even if
// the two directions take different times.

/**
 * One request for a host's clocks. `askedNs` and `heardNs` are the times of the request and of the answer on holdfast's CLOCK_MONOTONIC.
 */
export interface ClockExchange {
  readonly askedNs: bigint;
  readonly heardNs: bigint;
  /** The host's CLOCK_MONOTONIC just before and just after it read its wall clock. */
  readonly beforeNs: bigint;
  readonly afterNs: bigint;
  /** The host's wall clock, since 1970. */
  readonly wallNs: bigint;
}

/** The resolution of a host's clocks. Readings are rounded down to multiples of these values. */
export interface ClockResolution {
  readonly monotonicNs: bigint;
  readonly wallNs: bigint;
}

/** Bounds of the host's CLOCK_MONOTONIC minus holdfast's, inclusive. */
export interface OffsetInterval {
  readonly leastNs: bigint;
  readonly mostNs: bigint;
  /** The time on holdfast's CLOCK_MONOTONIC to which the bounds apply. Clocks drift before and after it. */
  readonly atNs: bigint;
}

export interface ClockMeasurement extends OffsetInterval {
  readonly roundTripNs: bigint;
  /** The host's wall clock minus its CLOCK_MONOTONIC. Changes only when the wall clock is set. */
  readonly wallAheadNs: bigint;
  readonly wallUncertaintyNs: bigint;
}

/**
 * The maximum drift between two clocks. It is the kernel's limit for slewing (adjtimex(2)), and far more than hardware clocks differ. Each
 * measurement checks this bound for the time since the previous measurement.
 */
const MAX_CLOCK_DRIFT_PPM = 500;

/**
 * Derives the clock offset from the exchange with the shortest round trip.
 * @throws RangeError if there are no exchanges
 */
export function estimateClockOffset(
  exchanges: readonly ClockExchange[],
  resolution: ClockResolution,
): ClockMeasurement {
  const [best] = exchanges.toSorted((one, other) => Number(roundTripNs(one) - roundTripNs(other)));
  if (!best) throw new RangeError('no exchange');
  const { askedNs, heardNs, beforeNs, afterNs, wallNs } = best;
  return {
    leastNs: afterNs - heardNs,
    mostNs: beforeNs + resolution.monotonicNs - askedNs,
    atNs: (askedNs + heardNs) / 2n,
    roundTripNs: roundTripNs(best),
    wallAheadNs: wallNs - (beforeNs + afterNs) / 2n,
    wallUncertaintyNs: (afterNs - beforeNs + 1n) / 2n + resolution.monotonicNs + resolution.wallNs,
  };
}

/** Returns the round trip of an exchange, without the time that the host needed to read its clocks. */
function roundTripNs({ askedNs, heardNs, beforeNs, afterNs }: ClockExchange): bigint {
  return heardNs - askedNs - (afterNs - beforeNs);
}

export function offsetMidpointNs({ leastNs, mostNs }: OffsetInterval): bigint {
  return (leastNs + mostNs) / 2n;
}

/** Returns half the width of the interval, in ms. */
export function offsetUncertaintyMs({ leastNs, mostNs }: OffsetInterval): number {
  return Number(mostNs - leastNs) / 2e6;
}

/** An interval of possible offsets, with the one value in it that is used to convert timestamps. */
export interface ClockOffset extends OffsetInterval {
  readonly offsetNs: bigint;
}

/**
 * Updates an offset with a new measurement from the same boot. The value in use stays the same while it is still possible, so that the
 * timestamps of one host do not shift against each other.
 * @returns undefined if the measurements contradict each other, because a clock was stopped or changed faster than the maximum drift
 */
export function refineClockOffset(previous: ClockOffset, next: OffsetInterval): ClockOffset | undefined {
  const slackNs = maxDriftNs(previous, next.atNs);
  const leastNs = maxBigInt(previous.leastNs - slackNs, next.leastNs);
  const mostNs = -maxBigInt(-previous.mostNs - slackNs, -next.mostNs);
  if (leastNs > mostNs) return undefined;
  const interval = { leastNs, mostNs, atNs: next.atNs };
  const isStillRight = leastNs <= previous.offsetNs && previous.offsetNs <= mostNs;
  return { ...interval, offsetNs: isStillRight ? previous.offsetNs : offsetMidpointNs(interval) };
}

export function initialClockOffset(measure: OffsetInterval): ClockOffset {
  const { leastNs, mostNs, atNs } = measure;
  return { leastNs, mostNs, atNs, offsetNs: offsetMidpointNs(measure) };
}

/**
 * Returns the maximum error, in ms and rounded up, of a timestamp that is converted with this offset at the time `atNs` of holdfast's
 * clock.
 */
export function timestampUncertaintyMs(offset: ClockOffset, atNs: bigint): number {
  const { leastNs, mostNs, offsetNs } = offset;
  const offNs = maxBigInt(mostNs - offsetNs, offsetNs - leastNs) + maxDriftNs(offset, atNs);
  // The result is rounded to hundredths of a millisecond, because more digits would only make the journal longer.
  return Math.ceil(Number(offNs) / 1e4) / 100;
}

/** Returns by how many ms two measurements from the same boot contradict each other, or 0 if both can be true. */
export function offsetContradictionMs(
  one: { readonly atMs: number; readonly offsetMs: number; readonly uncertaintyMs: number },
  other: { readonly atMs: number; readonly offsetMs: number; readonly uncertaintyMs: number },
): number {
  const allowedMs =
    one.uncertaintyMs + other.uncertaintyMs + (Math.abs(other.atMs - one.atMs) * MAX_CLOCK_DRIFT_PPM) / 1e6;
  return Math.max(0, Math.abs(other.offsetMs - one.offsetMs) - allowedMs);
}

function maxDriftNs({ atNs }: OffsetInterval, otherNs: bigint): bigint {
  const awayNs = otherNs > atNs ? otherNs - atNs : atNs - otherNs;
  return (awayNs * BigInt(MAX_CLOCK_DRIFT_PPM)) / 1_000_000n + 1n;
}

function maxBigInt(one: bigint, other: bigint): bigint {
  return one > other ? one : other;
}
