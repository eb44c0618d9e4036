import { expect, test } from 'vitest';
import { changed, inserted, without } from '../../fixtures/runs/altered.ts';
import { BAD_RUNS } from '../../fixtures/runs/bad-runs.ts';
import { goodRun } from '../../fixtures/runs/good-run.ts';
import { recordOf } from '../../fixtures/runs/record-of.ts';
import { recorded } from '../../fixtures/runs/recorded/read.ts';
import type { JournalEvent } from '../../harness/record/events.ts';
import { examine } from './verdicts.ts';

const problemsOf = (events: readonly JournalEvent[]): string => examine(recordOf(events)).problems.join('\n');

test('a good run has no problems', () => {
  expect(problemsOf(goodRun())).toBe('');
});

test('missing evidence and an unknown state are problems', () => {
  expect(problemsOf(changed('fault.evidence', (event) => ({ ...event, evidence: [] })))).toContain(
    'no evidence of power-off',
  );
  expect(problemsOf(without(({ type }) => type === 'fingerprint'))).toContain('the cluster is unknown');
});

test('an inconclusive verdict is accepted only if the machine was busy', () => {
  const isNodes = ({ type }: JournalEvent): boolean => type === 'nodes';
  expect(problemsOf(without(isNodes))).toContain('is inconclusive');
  const atMs = goodRun().find(({ type }) => type === 'scenario.finished')?.atMs ?? NaN;
  const busy = {
    type: 'machine',
    atMs: atMs - 1,
    windowMs: 60_000,
    cores: 2,
    busyCores: 2,
    labCores: 1,
    harnessCores: 0,
  } as const;
  expect(problemsOf(inserted(busy).filter((event) => !isNodes(event)))).toBe('');
});

test('a sampler that stood still shows a busy machine, but one that did not report shows nothing', () => {
  const stalled = BAD_RUNS.find(({ wrong }) => wrong === 'the sampler stood still');
  expect(problemsOf(stalled?.events() ?? [])).toBe('');
  expect(problemsOf(without(({ type }) => type === 'noise'))).toContain('enough-samples is inconclusive');
});

test('a failure is accepted only with a cause that is known for its scenario', () => {
  const [record] = recorded('v1.34.3-long-lease').scenarios;
  if (!record) throw new Error('no scenario');
  const failures = (isKnown: boolean): readonly string[] =>
    examine(record, () => isKnown).problems.filter((problem) => problem.includes(' is fail: '));
  expect([failures(false).length > 0, failures(true)]).toEqual([true, []]);
});
