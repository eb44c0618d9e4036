import { expect, test } from 'vitest';
import { UNDOABLE_FAULTS } from '../../../support/undoable-faults.ts';
import { columnsOver } from '../../../night/undo/columns.ts';
import { SUBJECTS } from '../../../night/undo/subjects.ts';
import { endingOf } from '../../../night/undo/endings.ts';

test('every fault has a subject', () => {
  expect(new Set(SUBJECTS.map(({ fault }) => fault))).toEqual(
    new Set(UNDOABLE_FAULTS.map(({ name }) => name)),
  );
});

test('each fault has an ending in the lab, and together they have all', () => {
  expect(new Set(SUBJECTS.map((subject) => endingOf(subject, 'docker')))).toEqual(
    new Set(columnsOver('docker')),
  );
});

test('each fault that needs no lab has one ending on an attached cluster', () => {
  for (const subject of SUBJECTS) {
    const endings = [endingOf(subject, 'ssh'), endingOf(subject, 'pods')].filter(Boolean);
    expect(endings, subject.fault).toHaveLength(subject.needs ? 0 : 1);
  }
});
