// What each fault and each healing cost API clients, beside the limit that judged it.
import type { PromiseResult } from '../../../judge/promises/schema.ts';
import type { ScenarioResult } from '../../../judge/result.ts';
import { API_CLIENTS } from '../../../record/live-state.ts';
import { readableTime } from '../../../util/text.ts';
import { relativeTime, sinceOrigin } from '../digest.ts';
import { isMaintenance } from '../loss.ts';
import { promiseCell } from '../tolerance.ts';
import { type Block, table } from './blocks.ts';

const KEPT = { pass: 'kept', fail: 'broken', inconclusive: 'undecided', invalid: 'broken before the fault' };

/** Of other probes only what did not pass. */
export function promiseTable(result: ScenarioResult): Block {
  const { promises = [], probes } = result;
  const clients = probes.filter((probe) => Object.values(API_CLIENTS).some((isOne) => isOne(probe)));
  const shown = promises
    .filter(
      ({ probe, verdict, outage }) =>
        clients.some(({ name }) => name === probe) || (outage && verdict !== 'pass'),
    )
    .toSorted((one, other) => one.fromMs - other.fromMs);
  return table(
    ['phase', sinceOrigin(result), 'probe', 'outage [limit]', 'limit for the sum', 'promise'],
    shown.map((promise) => [
      phaseText(promise, result),
      relativeTime(promise.fromMs, result),
      promise.probe,
      promiseCell(promise),
      promise.totalMs === undefined ? '–' : readableTime(promise.totalMs),
      promise.verdict ? KEPT[promise.verdict] : 'not judged',
    ]),
  );
}

function phaseText({ phase, fault: index }: PromiseResult, { faults }: ScenarioResult): string {
  const fault = index === undefined ? undefined : faults[index];
  if (!fault) return phase === 'baseline' ? 'baseline' : 'scenario';
  return `${fault.kind} on ${fault.target}${phase === 'return' ? (isMaintenance(fault.kind) ? ' done' : ' healed') : ''}`;
}
