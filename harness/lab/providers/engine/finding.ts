// The result of checking one requirement on this machine.

/** `limited` means that holdfast can run, but with restrictions, or after a change that it makes automatically. */
export type FindingState = 'ok' | 'missing' | 'limited';

export interface Finding {
  readonly requirement: string;
  readonly state: FindingState;
  /** What the check found, and what that means for holdfast. */
  readonly detail: string;
  /** A command line or a sentence that explains how to meet the requirement. */
  readonly fix?: string;
  /** True if holdfast cannot run while the requirement is missing. */
  readonly required: boolean;
}

export function isUnmet({ required, state }: Finding): boolean {
  return required && state === 'missing';
}
