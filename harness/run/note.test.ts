import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import { readEvents } from '../record/journal.ts';
import { linkLatestRun, makeJournalFolder, newRunId } from '../record/run-folder.ts';
import { finishRun, startRun } from './experiment.ts';
import { addNoteToCurrentRun } from './note.ts';

test('a note is on the timeline of the running measurement, and no other', () => {
  const reports = mkdtempSync(join(tmpdir(), 'holdfast-note-'));
  onTestFinished(() => rmSync(reports, { recursive: true }));
  expect(addNoteToCurrentRun('too early', reports)).toBeUndefined();
  const folder = makeJournalFolder(reports, newRunId(new Date()));
  linkLatestRun(reports, folder.id);
  const [first] = goodRun();
  if (first?.type !== 'run.started') throw new Error('no run');
  const about = { seed: 0, command: '', profile: '', provider: '', plan: [] };
  const run = startRun(folder, { ...about, topology: first.topology });
  const beforeMs = run.clock.now();
  expect(addNoteToCurrentRun('draining cp-1', reports)).toBe(folder.id);
  const note = readEvents(folder.journal).at(-1);
  expect(note).toMatchObject({ type: 'note', text: 'draining cp-1', by: 'user' });
  expect(note?.atMs).toBeGreaterThanOrEqual(beforeMs);
  expect(note?.atMs).toBeLessThanOrEqual(run.clock.now());
  finishRun(run);
  expect(addNoteToCurrentRun('too late', reports)).toBeUndefined();
});
