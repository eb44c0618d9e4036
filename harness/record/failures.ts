// What a failed sample means.
import { readableTime } from '../util/text.ts';
import type { ProbeDefinition, Sample } from './observations.ts';

const BY_STATUS: Readonly<Record<number, string>> = {
  401: 'credentials rejected',
  403: 'forbidden',
  429: 'throttled',
};
const BY_KIND = {
  refused: 'connection refused',
  reset: 'connection closed',
  unreachable: 'no route',
  slow: 'slow answers',
};

/** /readyz fails on purpose while an apiserver still serves before its shutdown. Other failed checks are listed before this one. */
export function isDraining({ detail }: Pick<Sample, 'detail'>): boolean {
  return detail?.startsWith('[-]shutdown failed') === true;
}

/** It succeeded, but took more than half of the time that the baseline leaves until the timeout. */
export function isSlow({ usualMs, timeoutMs }: ProbeDefinition, { ok, durationMs }: Sample): boolean {
  return ok && usualMs !== undefined && durationMs > (usualMs + timeoutMs) / 2;
}

/** "throttled, HTTP 429: Too many requests", "no answer within 1.0 s" */
export function failureInWords(
  sample: Pick<Sample, 'failure' | 'status' | 'detail'>,
  timeoutMs: number,
): string {
  const { failure = 'other', status, detail } = sample;
  if (status !== undefined) {
    const name = isDraining(sample) ? 'draining' : BY_STATUS[status];
    return `${name ? `${name}, ` : ''}HTTP ${status}${detail ? `: ${detail.replace(': reason withheld', '')}` : ''}`;
  }
  if (failure === 'timeout') return `no answer within ${readableTime(timeoutMs)}`;
  if (/no application protocol|ALPN|NO_APPLICATION_PROTOCOL/.test(detail ?? ''))
    return 'the server does not speak HTTP/2';
  return failure in BY_KIND ? BY_KIND[failure as keyof typeof BY_KIND] : (detail ?? failure);
}
