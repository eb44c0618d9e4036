// Gives each fault one ending and one transport for a night. In nine nights, each fault meets every combination that it can have.
import { type Column, columnsOver, type Transport } from './columns.ts';
import { type Subject, SUBJECTS } from './subjects.ts';

export interface Turn {
  readonly over: Transport;
  readonly column: Column;
}

/** Over SSH and through pods, the endings in which a host has to heal itself; with the minutes that all faults take on two cores. */
export const ATTACHED_ENDINGS = [
  { over: 'ssh', column: 'SIGKILL', minutes: 35 },
  { over: 'ssh', column: 'network lost', minutes: 54 },
  { over: 'pods', column: 'SIGKILL', minutes: 27 },
] as const satisfies readonly (Turn & { readonly minutes: number })[];

/** One for the whole night, so that one attached cluster is enough. */
export function attachedEndingOf(seed: number): (typeof ATTACHED_ENDINGS)[number] {
  return ATTACHED_ENDINGS[seed % ATTACHED_ENDINGS.length] ?? ATTACHED_ENDINGS[0];
}

/** A fault spends three nights on the attached cluster, one with each of its endings, and then six on the lab. */
export function turnOf(subject: Subject, seed: number): Turn {
  const onLab = columnsOver('docker');
  const index = SUBJECTS.indexOf(subject);
  const night = (seed + index) % (ATTACHED_ENDINGS.length + onLab.length);
  // A fault that needs a lab has no other nights.
  const column = subject.needs ? onLab[(seed + index) % onLab.length] : onLab[night];
  return column ? { over: 'docker', column } : attachedEndingOf(seed);
}
