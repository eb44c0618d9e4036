// Calculates how long to wait before retrying a request to a busy server.

export interface BackOffPolicy {
  /** The delay before the first retry. It doubles with each further failure. */
  readonly baseMs: number;
  readonly maxMs: number;
}

/**
 * Returns the delay before the next attempt. Random jitter shortens it by up to half, so that clients that failed together do not retry
 * together.
 * @param failures the number of consecutive failures, at least 1
 * @param askedMs the minimum delay that the server requested
 */
export function backOffDelayMs({ baseMs, maxMs }: BackOffPolicy, failures: number, askedMs = 0): number {
  const pauseMs = Math.min(maxMs, baseMs * 2 ** (failures - 1));
  return Math.max(askedMs, pauseMs * (0.5 + Math.random() / 2));
}

/**
 * Parses a Retry-After header, which holds seconds or a date (RFC 9110 section 10.2.3). Returns undefined if the header is missing or
 * invalid.
 */
export function retryAfterMs(header: string | undefined, nowMs = Date.now()): number | undefined {
  if (header === undefined) return undefined;
  if (/^\d+$/.test(header)) return Number(header) * 1000;
  const untilMs = Date.parse(header);
  return Number.isNaN(untilMs) ? undefined : Math.max(0, untilMs - nowMs);
}
