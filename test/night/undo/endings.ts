// Spreads the endings over the faults, so that each fault is undone once in a lab, and once on an attached cluster.
import { type Column, columnsOver, type Transport } from './columns.ts';
import { type Subject, SUBJECTS } from './subjects.ts';

/** Over SSH and through pods, only the endings in which a host has to heal itself. */
const ATTACHED_ENDINGS = [
  { over: 'ssh', column: 'SIGKILL' },
  { over: 'ssh', column: 'network lost' },
  { over: 'pods', column: 'SIGKILL' },
] as const;

/** Returns undefined if the fault is not tried over this transport. */
export function endingOf(subject: Subject, over: Transport): Column | undefined {
  const index = SUBJECTS.indexOf(subject);
  if (over === 'docker') return columnsOver(over)[index % columnsOver(over).length];
  const attached = ATTACHED_ENDINGS[index % ATTACHED_ENDINGS.length];
  return attached?.over === over && !subject.needs ? attached.column : undefined;
}
