// Asks the judge how long to wait for an outage: until it has ended, or its verdict is certain.
import type { Description } from '../domain/description.ts';
import { findCertainFailure, hasUndecidedOutage } from '../judge/assembly/certain-failure.ts';
import { MAX_RETURN_MS } from '../judge/verdict/checks/outages-ended.ts';
import { limitsInForce } from '../judge/promise/limits-in-force.ts';
import { apiWriteLimitMs, parseLimit } from '../judge/promise/limits.ts';
import type { ScenarioRecord } from '../record/events.ts';
import { fileSizeBytes, JournalReader, requireRunStarted } from '../record/journal.ts';
import { ScenarioSplitter } from '../record/scenario-splitter.ts';
import { formatRoundedTime } from '../util/text.ts';
import { waitFor } from '../util/wait.ts';
import type { ExecuteScenarioOptions } from './context.ts';

/** Judging takes CPU time from the cluster. */
const JUDGING_INTERVAL_MS = 2_000;

/** Returns a function that reads the record of the next scenario as far as it is written. Call this before the scenario starts. */
export function followNextScenario(journal: string, topology: Description): () => ScenarioRecord | undefined {
  const reader = new JournalReader(journal, fileSizeBytes(journal));
  let splitter: ScenarioSplitter | undefined;
  return () => {
    if (!splitter) {
      const [first] = new JournalReader(journal).read();
      splitter = new ScenarioSplitter({ ...requireRunStarted(first, journal), topology });
    }
    for (const event of reader.read()) splitter.add(event);
    const record = splitter.unfinishedScenario;
    // The judge caches what it derives from a list of events.
    return record && { ...record, events: [...record.events] };
  };
}

/**
 * Returns a test that can be polled. It judges the scenario only after a fault has lasted for the user's shortest limit, and records why the
 * wait ends.
 */
export function createCertainFailureTest({
  definition,
  limits = [],
  recordSoFar,
  recorder,
  clock,
}: Pick<ExecuteScenarioOptions, 'definition' | 'limits' | 'recordSoFar' | 'recorder' | 'clock'>): (
  injectedMs: number,
) => boolean {
  const limitsMs = [...(definition.limits ?? []), ...limits]
    .map(parseLimit)
    .flatMap(({ kind, value }) => (kind === 'outage' ? value : []));
  let judgedMs = -Infinity;
  return (injectedMs) => {
    if (clock.now() < Math.max(injectedMs + Math.min(...limitsMs), judgedMs + JUDGING_INTERVAL_MS))
      return false;
    judgedMs = clock.now();
    const record = recordSoFar?.();
    const { measured } = (record && findCertainFailure(record)) ?? {};
    if (!measured) return false;
    const text = `the fault was healed early, because an outage had broken the limit of ${formatRoundedTime(measured.limitMs)}; use --for to measure its whole length`;
    recorder.append({ type: 'note', atMs: clock.now(), text, isCaveat: true });
    return true;
  };
}

export function apiLimitInForceMs({
  recordSoFar,
}: Pick<ExecuteScenarioOptions, 'recordSoFar'>): number | undefined {
  const record = recordSoFar?.();
  return record && apiWriteLimitMs(limitsInForce(record));
}

/** Waits until each client that still fails has recovered, or has broken its limit. A timeout does not throw. */
export async function waitForOpenOutages({
  definition,
  limits = [],
  recordSoFar,
  measuring,
  signal,
}: ExecuteScenarioOptions): Promise<void> {
  const setMs = [...(definition.limits ?? []), ...limits].map((text) => parseLimit(text).value);
  const timeoutMs = Math.max(MAX_RETURN_MS, ...setMs) + 5 * JUDGING_INTERVAL_MS;
  await waitFor('end of every outage', { timeoutMs, intervalMs: JUDGING_INTERVAL_MS, signal }, () => {
    const record = measuring.live.failingSeries.length > 0 ? recordSoFar?.() : undefined;
    return Promise.resolve(
      record && hasUndecidedOutage(record, measuring.live.recoveringSeries)
        ? { missing: 'a client fails' }
        : { done: undefined },
    );
  }).catch(() => signal.throwIfAborted());
}
