// Spreads the endings over the faults, so that each fault is undone once in a lab.
import { type Column, columnsOver } from './columns.ts';
import { type Subject, SUBJECTS } from './subjects.ts';

export function endingOf(subject: Subject): Column {
  const columns = columnsOver('docker');
  return columns[SUBJECTS.indexOf(subject) % columns.length] ?? 'normal';
}
