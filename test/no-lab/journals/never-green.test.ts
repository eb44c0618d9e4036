// Three edits that no stored journal may pass. Each happens after the recorded scenario, when every window has closed.
import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import { type JudgedPromise, judgedPromises } from '../../../harness/judge/promise/judged.ts';
import { deadlineEndMs } from '../../../harness/judge/promise/promise.ts';
import { probeSeriesOf, recordEndMs } from '../../../harness/judge/timeline/scenario-view.ts';
import type { JournalEvent, Sample, ScenarioRecord } from '../../../harness/record/events.ts';
import { allJournals, scenariosOfJournal } from './stored.ts';
import { withLimit } from './worsen.ts';

const API = 'api-vip-new';
/** The intervals that holdfast may choose. */
const PACES_MS = [100, 200, 500, 1_000, 2_000, 5_000];
const QUIET_MS = 30_000;

interface Sequel {
  readonly forMs: number;
  readonly intervalMs?: number;
  /** Returns how the request with this index ends, if it fails. */
  readonly failure: (index: number) => Sample['failure'];
}

/** Returns the record with further requests to the API, which begin half a minute after its end and its last deadline. */
function withSequel(record: ScenarioRecord, { forMs, intervalMs, failure }: Sequel): ScenarioRecord {
  const { definition, samples = [] } = probeSeriesOf(record).find((one) => one.definition.name === API) ?? {};
  const stepMs = intervalMs ?? definition?.intervalMs ?? NaN;
  const duesMs = judgedPromises(record).flatMap(({ part, promised }) =>
    part.definition.name === API && promised.kind === 'limits' && promised.deadline
      ? deadlineEndMs(promised.deadline)
      : [],
  );
  const fromMs = Math.max(recordEndMs(record), ...duesMs) + QUIET_MS;
  const endMs = fromMs + forMs + QUIET_MS + 10 * stepMs;
  const more: JournalEvent[] = [];
  for (let atMs = (samples.at(-1)?.atMs ?? fromMs) + stepMs; atMs < endMs; atMs += stepMs) {
    const kind = atMs >= fromMs && atMs < fromMs + forMs ? failure(more.length) : undefined;
    const outcome = kind === undefined ? { ok: true } : { ok: false, failure: kind };
    more.push({ type: 'sample', probe: API, atMs, lateMs: 0, durationMs: 5, ...outcome });
  }
  const paced = record.events.map((event) =>
    event.type === 'probes.started'
      ? {
          ...event,
          probes: event.probes.map((one) => (one.name === API ? { ...one, intervalMs: stepMs } : one)),
        }
      : event,
  );
  return { ...record, events: [...paced, ...more] };
}

/** As if other work had taken half of the cores, and the lab the rest. */
function besideOtherWork(record: ScenarioRecord): ScenarioRecord {
  const atMs = recordEndMs(record);
  const load = { cores: 2, busyCores: 2, labCores: 1, harnessCores: 0 };
  return { ...record, events: [...record.events, { type: 'machine', atMs, windowMs: atMs, ...load }] };
}

/** Returns the length of each outage after that time which breaks a limit. */
function brokenLimitsOf(record: ScenarioRecord, sinceMs: number): number[] {
  const { violations = [] } = judgeScenario(record);
  const lengthsMs = violations.flatMap(({ check, probe, measured, moment }) =>
    check === 'limits-kept' && probe === API && (moment?.toMs ?? Infinity) > sinceMs
      ? (measured?.lowerMs ?? [])
      : [],
  );
  return [...new Set(lengthsMs)];
}

function lastPromiseOf(record: ScenarioRecord): JudgedPromise | undefined {
  return judgedPromises(record).findLast(({ part }) => part.definition.name === API);
}

function expectNeverGreen(record: ScenarioRecord, seed: number): void {
  const endMs = recordEndMs(record);
  const lastPromise = lastPromiseOf(record);
  const { verdict, checks } = judgeScenario(record);
  // An interrupted record never reaches the steady state, which closes some windows.
  if (verdict === 'invalid' || record.finished?.error !== undefined) return;

  const isPromised =
    lastPromise?.part.phase.inForce.length === 0 && checks.some(({ name }) => name === 'outcome-as-expected');
  if (isPromised) {
    const { intervalMs, timeoutMs } = lastPromise.part.definition;
    const late = withSequel(record, { forMs: 2 * (timeoutMs + intervalMs), failure: () => 'reset' });
    expect(lastPromiseOf(late)?.verdict, 'a late outage').toBe('fail');
  }

  const limited = withLimit(record, 'api outage 40s');
  const [intervalMs = NaN, oneIn] = [PACES_MS[seed % PACES_MS.length], 3 + (seed % 3)];
  const failure = (index: number): Sample['failure'] => (index % oneIn === 0 ? 'timeout' : undefined);
  const share = withSequel(limited, { forMs: 120_000, intervalMs, failure });
  const title = `one request in ${oneIn}, every ${intervalMs} ms`;
  expect(brokenLimitsOf(share, endMs), title).toHaveLength(1);
  // The promise judges the whole outage too, from the first failed request to the last.
  const judgedMs = lastPromiseOf(share)?.broken?.map(({ figure }) => figure?.lowerMs ?? 0) ?? [];
  if (isPromised) expect(Math.max(...judgedMs), title).toBeGreaterThan(120_000 - 2 * oneIn * intervalMs);

  const refused = besideOtherWork(withSequel(limited, { forMs: 50_000, failure: () => 'refused' }));
  expect(brokenLimitsOf(refused, endMs), 'refusals beside other work').toHaveLength(1);
}

/** `npm test` tries the same quarter of the journals each time, and every night tries the others. */
for (const journal of allJournals()) {
  const tags = crc32(journal) % 4 === 1 ? [] : ['night'];
  test(`${journal} passes none of the edits`, { tags }, () => {
    const measured = scenariosOfJournal(journal).filter((record) =>
      probeSeriesOf(record).some(({ definition, samples }) => definition.name === API && samples.at(-1)?.ok),
    );
    for (const record of measured) expectNeverGreen(record, crc32(`${journal} pace`));
  });
}
