// The faults that holdfast can undo. test/night/drills has the others.
import type { Fault } from '../../harness/faults/fault.ts';
import { FAULTS } from '../../harness/faults/index.ts';

export const UNDOABLE_FAULTS: readonly Fault[] = FAULTS.filter(({ name }) => name !== 'destroy-host').map(
  ({ parameters = {}, ...fault }) => ({
    ...fault,
    parameters: Object.fromEntries(Object.entries(parameters).filter(([name]) => name !== 'forGood')),
  }),
);
