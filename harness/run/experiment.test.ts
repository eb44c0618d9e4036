import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { TOPOLOGY } from '../../test/fixtures/runs/good-run-plan.ts';
import { makeJournalFolder } from '../record/run-folder.ts';
import { HoldfastError, InterruptedError } from '../util/errors.ts';
import { withDefaultHooks } from './caller.ts';
import { runExperiment, type ExperimentFrame, type ExperimentOutcome } from './experiment.ts';

function perform(
  action: (frame: ExperimentFrame) => void,
  signal = new AbortController().signal,
): Promise<ExperimentOutcome> {
  const reports = mkdtempSync(join(tmpdir(), 'experiment-'));
  onTestFinished(() => rmSync(reports, { recursive: true }));
  const details = { seed: 1, command: 'holdfast', topology: TOPOLOGY, profile: '', provider: '', plan: [] };
  const plan = { folder: makeJournalFolder(reports, 'one'), details, caller: withDefaultHooks({ signal }) };
  return runExperiment({ ...plan, isJournalOnly: true }, (frame) => Promise.resolve(frame).then(action));
}

test('all cleanups run in reverse order, although the action and one of them fail', async () => {
  const done: string[] = [];
  const { result, failure } = await perform(({ atEnd }) => {
    atEnd({ name: 'lab', what: 'lab', work: () => Promise.resolve(done.push('lab')) });
    atEnd({
      name: 'namespace',
      what: 'namespace',
      namespace: 'holdfast-watch-1',
      work: () => Promise.reject(new HoldfastError('forbidden')),
    });
    atEnd({ name: 'faults', what: 'faults', work: () => Promise.resolve(done.push('faults')) });
    throw new HoldfastError('broken');
  });
  expect(done).toEqual(['faults', 'lab']);
  expect([failure?.message, result.run.interrupted]).toEqual(['broken', 'broken']);
  expect(result.cleanupFailures).toMatchObject([
    { what: 'namespace', namespace: 'holdfast-watch-1', reason: 'forbidden' },
  ]);
});

test('a signal is the failure, whatever it made the action throw', async () => {
  const { failure } = await perform(
    () => {
      throw new Error('socket closed');
    },
    AbortSignal.abort(new InterruptedError('SIGTERM')),
  );
  expect(failure).toMatchObject({ exitCode: 143 });
});

test('faults are healed although the journal cannot be written', async () => {
  const work = vi.fn(() => Promise.resolve());
  const ended = perform(({ atEnd, journal }) => {
    atEnd({ name: 'faults', what: 'faults', work });
    vi.spyOn(journal, 'append').mockImplementation(() => {
      throw new Error('ENOSPC');
    });
  });
  await expect(ended).rejects.toThrow('ENOSPC');
  expect(work).toHaveBeenCalledOnce();
});
