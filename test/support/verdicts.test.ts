import { expect, test } from 'vitest';
import type { JournalEvent } from '../../harness/record/events.ts';
import { changed, inserted, without } from '../fixtures/runs/altered.ts';
import { BAD_RUNS } from '../fixtures/runs/bad-runs.ts';
import { goodRun } from '../fixtures/runs/good-run.ts';
import { recordOf } from '../fixtures/runs/record-of.ts';
import { recorded } from '../fixtures/runs/recorded/read.ts';
import { worsened } from '../no-lab/journals/worsen.ts';
import { examine, type Expected, weakness } from './verdicts.ts';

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

function problemsOfRecorded(name: string, expected: Expected): readonly string[] {
  return recorded(name).scenarios.flatMap((record) => examine(record, expected).problems);
}

test('a failure is accepted only for its cause and scenario, and up to its length', () => {
  const problemsWith = (cause: string, scenario: string, upToS: number | 'repair'): string =>
    problemsOfRecorded('v1.34.3-k0s-open-connection', {
      accept: weakness(cause, [scenario], upToS, 'known'),
    }).join('\n');
  const unexpected = / is fail: .*connection-outlasts-check not accepted/;
  expect(problemsWith('connection-outlasts-check', 'etcd-leader-down', 'repair')).not.toContain(' is fail: ');
  expect(problemsWith('connection-outlasts-check', 'etcd-leader-down', 30)).toContain(
    'lasted until the repair',
  );
  expect(problemsWith('connection-outlasts-check', 'kill-apiserver', 'repair')).toMatch(unexpected);
  expect(problemsWith('ready-without-etcd', 'etcd-leader-down', 'repair')).toMatch(unexpected);
});

test('one accepted cause excuses neither other causes, nor what is unexplained, nor wrong data', () => {
  const accept = weakness('lost-own-etcd-member', ['etcd-leader-down'], 'repair', 'known').map((entry) => ({
    ...entry,
    overLimits: true,
  }));
  const problems = recorded('v1.34.3-stacked-etcd')
    .scenarios.flatMap(
      (record) => examine(worsened(record, { kind: 'stale read' }).record, { accept }).problems,
    )
    .join('\n');
  expect(problems).toMatch(/^etcd-leader-down: answers-right is fail/);
  expect(problems).toContain('connections-from-the-vip not accepted');
  expect(problems).toMatch(/api-vip-new was down .*unexplained/);
  expect(problems).not.toContain('lost-own-etcd-member');
});

test('a scenario may be unavailable only where that is listed', () => {
  const record = recordOf(changed('scenario.finished', (event) => ({ ...event, unavailable: 'no netem' })));
  const name = record.started.scenario;
  expect(examine(record).problems).toEqual([`${name} is unavailable: no netem`]);
  expect(examine(record, { unavailable: [name] }).problems).toEqual([]);
});
