// What is known of one requirement on this machine.

/** `limited`: holdfast can run, but with restrictions, or after a change that it makes automatically. */
export type FindingState = 'ok' | 'missing' | 'limited';

export interface Finding {
  readonly requirement: string;
  readonly state: FindingState;
  /** The state found, and its consequence. */
  readonly detail: string;
  /** How to fix it: a command line or a sentence. */
  readonly fix?: string;
  /** Whether holdfast cannot run without it. */
  readonly required: boolean;
}

export function isUnmet({ required, state }: Finding): boolean {
  return required && state === 'missing';
}
