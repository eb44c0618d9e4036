// The result of checking one requirement on this machine.

/** `limited` means that holdfast can run, but with restrictions, or after a change that it makes automatically. */
export type RequirementState = 'ok' | 'missing' | 'limited';

export interface RequirementStatus {
  readonly requirement: string;
  readonly state: RequirementState;
  /** What the check found, and what that means for holdfast. */
  readonly detail: string;
  /** A command line or a sentence that explains how to meet the requirement. */
  readonly fix?: string;
  /** True if holdfast cannot run while the requirement is missing. */
  readonly required: boolean;
}

export function isUnmetRequirement({ required, state }: RequirementStatus): boolean {
  return required && state === 'missing';
}
