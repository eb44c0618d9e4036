// Formats durations, counts and percentages for messages and reports.
import { escapeMarkdown } from './escape.ts';

/** Formats a duration in whole milliseconds, such as "3629 ms". */
export function formatMs(durationMs: number): string {
  return `${Math.round(durationMs)} ms`;
}

/** Formats a duration in a suitable unit, such as "340 ms", "3.63 s", "1 min 5 s" or "2 h 5 min". */
export function formatDuration(durationMs: number): string {
  if (durationMs < 999.5) return formatMs(durationMs);
  if (durationMs < 59_950) return `${(durationMs / 1000).toFixed(durationMs < 9_995 ? 2 : 1)} s`;
  const seconds = Math.round(durationMs / 1000);
  const minutes = Math.floor(seconds / 60);
  return minutes < 60
    ? `${minutes} min ${seconds % 60} s`
    : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

/** Formats a range of milliseconds, such as "3400–3600 ms", or "≥ 3400 ms" if there is no upper bound. */
export function formatMsRange(lowerMs: number, upperMs: number | undefined): string {
  return upperMs === undefined ? `≥ ${formatMs(lowerMs)}` : `${Math.round(lowerMs)}–${formatMs(upperMs)}`;
}

/**
 * Formats a rounded duration for reports, such as "450 ms", "3.1 s" or "1 min 20 s". Rounding may make two times equal, but never reverses
 * their order.
 */
export function formatRoundedTime(durationMs: number, decimals = 1): string {
  if (durationMs < 995) return formatMs(roundedMs(durationMs));
  if (durationMs < 59_950) return `${(durationMs / 1000).toFixed(decimals)} s`;
  return formatDuration(durationMs);
}

function roundedMs(durationMs: number): number {
  return durationMs < 99.5 ? Math.round(durationMs) : Math.round(durationMs / 10) * 10;
}

/**
 * Formats a rounded range for reports, such as "3.1–3.4 s", "450–600 ms" or "up to 200 ms", or "at least 3.1 s" if there is no upper bound.
 */
export function formatRoundedTimeRange(lowerMs: number, upperMs: number | undefined, decimals = 1): string {
  if (upperMs === undefined) return `at least ${formatRoundedTime(lowerMs, decimals)}`;
  const upper = formatRoundedTime(upperMs, decimals);
  if (lowerMs < 0.5) return upperMs < 0.5 ? upper : `up to ${upper}`;
  if (upperMs >= 59_950) {
    const lower = formatRoundedTime(lowerMs, decimals);
    return lower === upper ? upper : `${lower} – ${upper}`;
  }
  // Show the lower bound in the unit of the upper bound.
  const numberOf = (timeMs: number): string =>
    upperMs < 995 ? String(roundedMs(timeMs)) : (timeMs / 1000).toFixed(decimals);
  return numberOf(lowerMs) === numberOf(upperMs) ? upper : `${numberOf(lowerMs)}–${upper}`;
}

/**
 * Formats a time for a sentence, such as "252 ms" or "3.1 s". Unlike `formatRoundedTime`, it keeps every millisecond below one second, so
 * that 252 ms does not look equal to a limit of 250 ms. It also accepts negative times.
 */
export function formatVerdictTime(durationMs: number, decimals = 1): string {
  const wholeMs = Math.round(durationMs);
  if (wholeMs < 0) return `-${formatVerdictTime(-wholeMs, decimals)}`;
  return wholeMs < 995 ? formatMs(wholeMs) : formatRoundedTime(wholeMs, decimals);
}

/**
 * Formats a range for a sentence, such as "0–199 ms", "3.1–3.3 s", or "≥ 3.4 s" if there is no upper bound. Unlike
 * `formatRoundedTimeRange`, it keeps every millisecond if the range ends below one second.
 */
export function formatVerdictTimeRange(lowerMs: number, upperMs: number | undefined, decimals = 1): string {
  if (upperMs === undefined) return `≥ ${formatVerdictTime(lowerMs, decimals)}`;
  const [fromMs, toMs] = [Math.round(lowerMs), Math.round(upperMs)];
  return toMs < 995 ? formatMsRange(fromMs, toMs) : formatRoundedTimeRange(fromMs, toMs, decimals);
}

/**
 * Returns the `decimals` to pass to `formatVerdictTime` for a limit and the times that are compared with it. The result is 2 if a time would
 * otherwise look equal to the limit, such as 3.04 s and 3.00 s, and 1 in all other cases.
 */
export function decimalsToTellFromLimit(
  limitMs: number,
  ...timesMs: readonly (number | undefined)[]
): number {
  const isClose = timesMs.some(
    (timeMs = limitMs) =>
      Math.round(timeMs) !== Math.round(limitMs) && formatVerdictTime(timeMs) === formatVerdictTime(limitMs),
  );
  return isClose ? 2 : 1;
}

interface MeasuredCheckValue {
  readonly lowerMs?: number | undefined;
  readonly upperMs?: number | undefined;
  readonly value?: number | undefined;
  readonly unit: string;
}

/** The singular of each unit, because results store units in the plural. */
const SINGULAR_BY_UNIT: Readonly<Record<string, string>> = {
  'acknowledged writes': 'acknowledged write',
  witnesses: 'witness',
  'wrong answers': 'wrong answer',
};

/** Formats the measured value of a check, or returns "–" if there is none. */
export function formatMeasuredValue(measured: MeasuredCheckValue | undefined): string {
  if (!measured) return '–';
  const { lowerMs, upperMs, value, unit } = measured;
  if (lowerMs !== undefined) return lowerMs === upperMs ? formatMs(lowerMs) : formatMsRange(lowerMs, upperMs);
  return value === undefined ? '–' : `${value} ${value === 1 ? (SINGULAR_BY_UNIT[unit] ?? unit) : unit}`;
}

/** Formats the measured value of a check like `formatMeasuredValue`, but shows long times in seconds or minutes. */
export function formatRoundedMeasuredValue(measured: MeasuredCheckValue | undefined): string {
  const { lowerMs, upperMs, value = 0, unit } = measured ?? {};
  if (lowerMs !== undefined)
    return lowerMs === upperMs ? formatVerdictTime(lowerMs) : formatVerdictTimeRange(lowerMs, upperMs);
  return unit === 'ms' && value >= 995 ? formatVerdictTime(value) : formatMeasuredValue(measured);
}

/** Formats a share as a percentage, such as "99.47 %". It rounds down, so that 100 % means that nothing failed. */
export function formatPercent(share: number | undefined): string {
  return share === undefined ? '–' : `${(Math.floor(share * 10_000) / 100).toFixed(2)} %`;
}

/** Joins statements into sentences. Only the first three are written out, and the rest are counted. */
export function joinAsSentences(findings: readonly string[]): string {
  const more = findings.length - 3;
  return [...findings.slice(0, 3), ...(more > 0 ? [`And ${more} more like these`] : [])]
    .map((finding) => `${finding}.`)
    .join(' ');
}

/** Returns a number with its noun, such as "1 sample" or "2 samples". */
export function pluralize(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`;
}

/** Renders a Markdown table. The cells are plain text, which this function escapes. */
export function markdownTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const [title = [], ...lines] = [head, ...rows].map((cells) => cells.map(escapeMarkdown));
  return [title, head.map(() => '---'), ...lines].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** Shortens an ISO timestamp to the minute, such as "2026-12-17 14:43". */
export function formatIsoToMinute(timestamp: string): string {
  return timestamp.slice(0, 16).replace('T', ' ');
}

/** Formats a time such as "2026-12-17 14:43:07 UTC". */
export function formatUtcTime(epochMs: number): string {
  return `${new Date(epochMs).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}

/** Shortens a long text by cutting out its middle, because log lines often end with the error. */
export function truncateMiddle(text: string, characters: number): string {
  const half = Math.floor(characters / 2);
  return text.length <= characters ? text : `${text.slice(0, half)} … ${text.slice(-half)}`;
}

/** Returns the last line of a text, which is where programs usually print their error. */
export function lastLine(text: string): string {
  return text.trim().split('\n').at(-1) ?? '';
}

const MAX_NAMES_IN_LIST = 4;

/** Joins distinct names into a list such as "a, b and c". A long list shows only the first names and counts the rest. */
export function formatNameList(all: readonly string[]): string {
  const names = [...new Set(all)];
  const shown =
    names.length > MAX_NAMES_IN_LIST
      ? [...names.slice(0, MAX_NAMES_IN_LIST - 1), `${names.length - MAX_NAMES_IN_LIST + 1} more`]
      : names;
  return new Intl.ListFormat('en-GB').format(shown);
}

/** A first word with a digit is a name, such as worker-1, and keeps its spelling. */
export function capitalize(text: string): string {
  return /^\S*\d/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1);
}

export function withoutFullStop(text: string): string {
  return text.endsWith('.') ? text.slice(0, -1) : text;
}

/** Whether a text matches a pattern in which * stands for any sequence of characters. */
export function matchesWildcard(text: string, pattern: string): boolean {
  const [first = '', ...rest] = pattern.split('*');
  const last = rest.pop();
  if (last === undefined) return text === pattern;
  let at = text.startsWith(first) ? first.length : -1;
  for (const part of rest)
    if (at >= 0) at = text.includes(part, at) ? text.indexOf(part, at) + part.length : -1;
  return at >= 0 && text.slice(at).endsWith(last);
}
