// Classifies and describes failed and slow samples.
import { formatRoundedTime } from '../util/text.ts';
import type { ProbeDefinition, Sample } from './observations.ts';

const FAILURE_TEXT_BY_STATUS: Readonly<Record<number, string>> = {
  401: 'credentials rejected',
  403: 'forbidden',
  429: 'throttled',
};
const FAILURE_TEXT_BY_KIND = {
  refused: 'connection refused',
  reset: 'connection closed',
  unreachable: 'no route',
  slow: 'slow answers',
};

/**
 * Returns whether a sample failed only because the apiserver is shutting down. /readyz then fails on purpose while the apiserver still
 * serves. Any other failed check would be listed before "shutdown".
 */
export function isApiserverDraining({ detail }: Pick<Sample, 'detail'>): boolean {
  return detail?.startsWith('[-]shutdown failed') === true;
}

/** Returns whether a sample succeeded, but took longer than halfway between its usual duration and its timeout. */
export function isSlowSample({ usualMs, timeoutMs }: ProbeDefinition, { ok, durationMs }: Sample): boolean {
  return ok && usualMs !== undefined && durationMs > (usualMs + timeoutMs) / 2;
}

/** Returns a text such as "HTTP 500: [-]etcd failed", without the "reason withheld" that an apiserver appends to a failed check. */
export function describeHttpStatus({ status, detail }: Pick<Sample, 'status' | 'detail'>): string {
  return `HTTP ${String(status)}${detail ? `: ${detail.replace(': reason withheld', '')}` : ''}`;
}

/** Returns a text such as "throttled, HTTP 429: Too many requests" or "no answer within 1.0 s". */
export function describeSampleFailure(
  sample: Pick<Sample, 'failure' | 'status' | 'detail'>,
  timeoutMs: number,
): string {
  const { failure = 'other', status, detail } = sample;
  if (status !== undefined) {
    const name = isApiserverDraining(sample) ? 'draining' : FAILURE_TEXT_BY_STATUS[status];
    return `${name ? `${name}, ` : ''}${describeHttpStatus(sample)}`;
  }
  if (failure === 'timeout') return `no answer within ${formatRoundedTime(timeoutMs)}`;
  if (/no application protocol|ALPN|NO_APPLICATION_PROTOCOL/.test(detail ?? ''))
    return 'the server does not speak HTTP/2';
  return failure in FAILURE_TEXT_BY_KIND
    ? FAILURE_TEXT_BY_KIND[failure as keyof typeof FAILURE_TEXT_BY_KIND]
    : (detail ?? failure);
}
