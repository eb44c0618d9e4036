import { expect, test } from 'vitest';
import { UNDOABLE_FAULTS } from '../../../support/undoable-faults.ts';
import { columnsOver } from '../../../night/undo/columns.ts';
import { SUBJECTS } from '../../../night/undo/subjects.ts';
import { ATTACHED_ENDINGS, attachedEndingOf, type Turn, turnOf } from '../../../night/undo/turns.ts';

const textOf = ({ over, column }: Turn): string => `${over} ${column}`;
const seedsFrom = (first: number): readonly number[] =>
  Array.from({ length: 9 }, (_, index) => first + index);
const ON_LAB = columnsOver('docker').map((column) => `docker ${column}`);

test('every fault has a subject', () => {
  expect(new Set(SUBJECTS.map(({ fault }) => fault))).toEqual(
    new Set(UNDOABLE_FAULTS.map(({ name }) => name)),
  );
});

test('a night has every ending on the lab, and the one ending that its attached cluster tries', () => {
  for (const seed of seedsFrom(20_000)) {
    const turns = SUBJECTS.map((subject) => textOf(turnOf(subject, seed)));
    expect(new Set(turns)).toEqual(new Set([...ON_LAB, textOf(attachedEndingOf(seed))]));
  }
});

test('in any nine nights, a fault meets every ending and transport that it can have', () => {
  for (const first of seedsFrom(20_000)) {
    for (const subject of SUBJECTS) {
      const turns = seedsFrom(first).map((seed) => textOf(turnOf(subject, seed)));
      const attached = subject.needs ? [] : ATTACHED_ENDINGS.map(textOf);
      expect(new Set(turns), subject.fault).toEqual(new Set([...ON_LAB, ...attached]));
    }
  }
});
