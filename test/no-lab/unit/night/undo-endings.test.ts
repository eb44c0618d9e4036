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
  expect(new Set(SUBJECTS.map(endingOf))).toEqual(new Set(columnsOver('docker')));
});
