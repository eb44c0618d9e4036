// Runs a scenario with one manipulated part: the lab, the recorder or the body.
import { join } from 'node:path';
import { expect, onTestFailed } from 'vitest';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import type { ScenarioResult } from '../../../harness/judge/result/result.ts';
import { judgeRun } from '../../../harness/judge/assembly/judge.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { ClusterRecorder } from '../../../harness/measure/recorder/cluster-recorder.ts';
import {
  JOURNAL_VERSION,
  type JournalEvent,
  type JournalWriter,
  type RunRecord,
} from '../../../harness/record/events.ts';
import { openJournal, readRun } from '../../../harness/record/journal.ts';
import type { ScenarioDefinition, Stage } from '../../../harness/scenario/definition.ts';
import { executeScenario } from '../../../harness/scenario/execute.ts';
import { clockOriginNow, createRunClock } from '../../../harness/util/clock.ts';
import { keptFolder } from '../../support/kept-folder.ts';

const SCENARIO_LIMIT_MS = 5 * 60_000;

export interface Manipulation {
  readonly lab?: (lab: Testbed) => Testbed;
  readonly recorder?: (recorder: JournalWriter) => JournalWriter;
  /** Replaces the scenario's body, which it may call. */
  readonly body?: (original: ScenarioDefinition['body']) => (stage: Stage) => Promise<void>;
}

export interface JudgedScenario {
  readonly record: RunRecord;
  readonly events: readonly JournalEvent[];
  readonly result: ScenarioResult;
}

export async function perform(
  lab: Testbed,
  name: string,
  definition: ScenarioDefinition,
  manipulation: Manipulation = {},
): Promise<JudgedScenario> {
  const test = expect.getState().currentTestName?.split(' > ').at(-1) ?? name;
  const path = join(keptFolder(`manipulated/${test.replaceAll(/\W+/g, '-')}`), 'journal.jsonl');
  onTestFailed(() => console.error(`journal: ${path}`));
  const journal = openJournal(path);
  try {
    const origin = clockOriginNow();
    const clock = createRunClock(origin);
    const started = {
      type: 'run.started',
      atMs: clock.now(),
      id: 'manipulated',
      command: 'sabotage',
    } as const;
    journal.append({
      ...started,
      journalVersion: JOURNAL_VERSION,
      startedAt: new Date(origin.epochMs).toISOString(),
      clock: origin,
      seed: 1,
      holdfast: 'test',
      topology: lab.descriptor.topology,
      profile: DEFAULT_PROFILE.name,
      provider: lab.descriptor.provider,
      plan: [name],
    });
    const original: ScenarioDefinition['body'] = (stage) => definition.body(stage);
    const body = manipulation.body?.(original) ?? original;
    const testbed = manipulation.lab?.(lab) ?? lab;
    const recorder = manipulation.recorder?.(journal) ?? journal;
    const measuring = new ClusterRecorder({ testbed, journal: recorder, clock });
    await executeScenario({
      name,
      iteration: 1,
      seed: 1,
      definition: { ...definition, body },
      testbed,
      recorder,
      measuring,
      clock,
      signal: AbortSignal.timeout(SCENARIO_LIMIT_MS),
      processes: {},
    });
    await measuring.stop();
    journal.append({ type: 'run.finished', atMs: clock.now(), finishedAt: new Date().toISOString() });
    const record = readRun(path);
    const [result] = judgeRun(record).scenarios;
    if (!result) throw new Error('the journal holds no scenario');
    return { record, events: record.events, result };
  } finally {
    journal.close();
  }
}
