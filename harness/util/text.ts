// Formats durations, counts and percentages for messages and reports.
import { escapeMarkdown } from './escape.ts';

/** "3629 ms" */
export function ms(durationMs: number): string {
  return `${Math.round(durationMs)} ms`;
}

/** "340 ms", "3.63 s", "1 min 5 s", "2 h 5 min" */
export function formatDuration(durationMs: number): string {
  if (durationMs < 999.5) return ms(durationMs);
  if (durationMs < 59_950) return `${(durationMs / 1000).toFixed(durationMs < 9_995 ? 2 : 1)} s`;
  const seconds = Math.round(durationMs / 1000);
  const minutes = Math.floor(seconds / 60);
  return minutes < 60
    ? `${minutes} min ${seconds % 60} s`
    : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

/** "3400–3600 ms", or "≥ 3400 ms" without an upper bound. */
export function bounds(lowerMs: number, upperMs: number | undefined): string {
  return upperMs === undefined ? `≥ ${ms(lowerMs)}` : `${Math.round(lowerMs)}–${ms(upperMs)}`;
}

/** "450 ms", "3.1 s", "1 min 20 s": for reports. Rounding may make two times equal, but never swaps them. */
export function readableTime(durationMs: number, decimals = 1): string {
  if (durationMs < 99.5) return ms(durationMs);
  if (durationMs < 995) return ms(Math.round(durationMs / 10) * 10);
  if (durationMs < 59_950) return `${(durationMs / 1000).toFixed(decimals)} s`;
  return formatDuration(durationMs);
}

/** "3.1–3.4 s", "450–600 ms", "up to 200 ms", or "at least 3.1 s" without an upper bound. */
export function readableBounds(lowerMs: number, upperMs: number | undefined, decimals = 1): string {
  if (upperMs === undefined) return `at least ${readableTime(lowerMs, decimals)}`;
  const upper = readableTime(upperMs, decimals);
  if (lowerMs < 0.5) return upperMs < 0.5 ? upper : `up to ${upper}`;
  // Both in the unit of the upper bound.
  const lower =
    upper.endsWith(' ms') || upperMs >= 59_950
      ? readableTime(lowerMs, decimals)
      : `${(lowerMs / 1000).toFixed(decimals)} s`;
  if (lower === upper) return upper;
  return upper.includes('min') ? `${lower} – ${upper}` : `${lower.replace(/ m?s$/, '')}–${upper}`;
}

/**
 * Rewrites the milliseconds in a sentence of a verdict: "down for 3099–3299 ms" → "down for 3.1–3.3 s". With two decimals if a
 * time and its limit would otherwise look the same. Times below a second stay exact.
 */
export function withReadableTimes(text: string): string {
  const times = /(?<![\d.–])(\d+(?:\.\d+)?)(?:–(\d+))? ms\b/g;
  const limits = [...text.matchAll(/(?:limit is|≤) (\d+) ms/g)].map(([, limit]) => Number(limit));
  const isClose = [...text.matchAll(times)].some(([, lower, upper]) =>
    limits.some((limitMs) =>
      [lower, upper ?? lower].some(
        (timeMs) => Number(timeMs) !== limitMs && readableTime(Number(timeMs)) === readableTime(limitMs),
      ),
    ),
  );
  const decimals = isClose ? 2 : 1;
  return text.replaceAll(times, (exact: string, lower: string, upper?: string) => {
    if (Number(upper ?? lower) < 995) return exact;
    return upper === undefined
      ? readableTime(Number(lower), decimals)
      : readableBounds(Number(lower), Number(upper), decimals);
  });
}

interface Measured {
  readonly lowerMs?: number | undefined;
  readonly upperMs?: number | undefined;
  readonly value?: number | undefined;
  readonly unit: string;
}

/** Units are stored in the plural. */
const SINGULAR: Readonly<Record<string, string>> = {
  'acknowledged writes': 'acknowledged write',
  witnesses: 'witness',
  'wrong answers': 'wrong answer',
};

/** The measured value of a check; "–" if there is none. */
export function measure(measured: Measured | undefined): string {
  if (!measured) return '–';
  const { lowerMs, upperMs, value, unit } = measured;
  if (lowerMs !== undefined) return lowerMs === upperMs ? ms(lowerMs) : bounds(lowerMs, upperMs);
  return value === undefined ? '–' : `${value} ${value === 1 ? (SINGULAR[unit] ?? unit) : unit}`;
}

/** "99.47 %". Rounded down, so that 100 % means no failures at all. */
export function percent(share: number | undefined): string {
  return share === undefined ? '–' : `${(Math.floor(share * 10_000) / 100).toFixed(2)} %`;
}

/** Joins findings to sentences. Only the first three are written out. */
export function sentences(findings: readonly string[]): string {
  const more = findings.length - 3;
  return [...findings.slice(0, 3), ...(more > 0 ? [`And ${more} more like these`] : [])]
    .map((finding) => `${finding}.`)
    .join(' ');
}

/** "1 sample", "2 samples". */
export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`;
}

/** @param rows plain text */
export function markdownTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const [title = [], ...lines] = [head, ...rows].map((cells) => cells.map(escapeMarkdown));
  return [title, head.map(() => '---'), ...lines].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** "2026-12-17 14:43", of an ISO timestamp. */
export function minute(timestamp: string): string {
  return timestamp.slice(0, 16).replace('T', ' ');
}

/** "2026-12-17 14:43:07 UTC" */
export function utcTime(epochMs: number): string {
  return `${new Date(epochMs).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}

/** Leaves out the middle of a long text, because log lines often end with the error. */
export function shortened(text: string, characters: number): string {
  const half = Math.floor(characters / 2);
  return text.length <= characters ? text : `${text.slice(0, half)} … ${text.slice(-half)}`;
}

/** Programs usually print their error last. */
export function lastLine(text: string): string {
  return text.trim().split('\n').at(-1) ?? '';
}

const MAX_NAMES = 4;

/** "a, b and c"; each once, and of many only the first. */
export function named(all: readonly string[]): string {
  const names = [...new Set(all)];
  const shown =
    names.length > MAX_NAMES
      ? [...names.slice(0, MAX_NAMES - 1), `${names.length - MAX_NAMES + 1} more`]
      : names;
  return new Intl.ListFormat('en-GB').format(shown);
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** In the pattern, * stands for any text. */
export function matchesWildcard(text: string, pattern: string): boolean {
  const [first = '', ...rest] = pattern.split('*');
  const last = rest.pop();
  if (last === undefined) return text === pattern;
  let at = text.startsWith(first) ? first.length : -1;
  for (const part of rest)
    if (at >= 0) at = text.includes(part, at) ? text.indexOf(part, at) + part.length : -1;
  return at >= 0 && text.slice(at).endsWith(last);
}
