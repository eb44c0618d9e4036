// Keeps track of how far a running cluster could be checked. Each part is checked on its own, because half of a cluster may be down.
import { StatusError } from '../../kube/calls.ts';
import { explainError } from '../../util/errors.ts';
import { count } from '../../util/text.ts';

export class Coverage {
  readonly checked: string[] = [];
  /** Parts that failed, each with the reason. */
  readonly notChecked: string[] = [];
  /** Parts that need more access, each with that access. */
  readonly needsAccess: string[] = [];

  /**
   * @param right without which the API refuses it: "list nodes"
   * @returns undefined if it fails
   */
  async part<T>(name: string, work: () => Promise<T>, right?: string): Promise<T | undefined> {
    try {
      return await work();
    } catch (thrown) {
      const status = thrown instanceof StatusError ? thrown.answer.status : undefined;
      if (status === 403 && right !== undefined)
        this.needsAccess.push(`${name}: needs the right to ${right}`);
      else this.notChecked.push(`${name}: ${explainError(thrown).split('\n', 1)[0] ?? ''}`);
      return undefined;
    }
  }
}

/** Evenly spread, and the same each time. */
export function sampleOf<T>(all: readonly T[], most: number): readonly T[] {
  if (all.length <= most) return all;
  const chosen = Array.from({ length: most }, (_, index) =>
    Math.round((index * (all.length - 1)) / (most - 1)),
  );
  return all.filter((_, index) => chosen.includes(index));
}

/** "5 kubelets", "a sample of 16 of 500 kubelets" */
export function sampleInWords(taken: number, all: number, noun: string): string {
  return taken < all ? `a sample of ${taken} of ${count(all, noun)}` : count(all, noun);
}
