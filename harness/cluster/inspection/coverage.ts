// Keeps track of how far a running cluster could be checked. Each part is checked on its own, because half of a cluster may be down.
import { StatusError } from '../../kube/calls.ts';
import { type Gap, ifRead, type SectionName, type Unread } from '../../domain/snapshot.ts';
import { explainError } from '../../util/errors.ts';
import { count } from '../../util/text.ts';

export class Coverage {
  readonly checked: string[];
  readonly gaps: Gap[];
  readonly #place: Pick<Gap, 'section' | 'host'>;

  constructor(whole?: Coverage, place: Pick<Gap, 'section' | 'host'> = {}) {
    this.checked = whole?.checked ?? [];
    this.gaps = whole?.gaps ?? [];
    this.#place = place;
  }

  /** The same lists, for gaps in one section, or in none. */
  of(section: SectionName | undefined, host?: string): Coverage {
    return new Coverage(this, { ...(section && { section }), ...(host !== undefined && { host }) });
  }

  /** @param text a part, and the access that it needs */
  needs(text: string): Unread {
    this.gaps.push({ text, needsAccess: true, ...this.#place });
    return { unread: text };
  }

  /** @param text a part, and why it could not be read */
  failed(text: string): Unread {
    this.gaps.push({ text, needsAccess: false, ...this.#place });
    return { unread: text };
  }

  /** @param right without which the API refuses it: "list nodes" */
  async read<T>(name: string, work: () => Promise<T>, right?: string): Promise<T | Unread> {
    try {
      return await work();
    } catch (thrown) {
      const status = thrown instanceof StatusError ? thrown.answer.status : undefined;
      return status === 403 && right !== undefined
        ? this.needs(`${name}: needs the right to ${right}`)
        : this.failed(`${name}: ${explainError(thrown).split('\n', 1)[0] ?? ''}`);
    }
  }

  /** Like `read`, for a part that the rest of its section can do without. @returns undefined if it fails */
  async part<T extends object>(
    name: string,
    work: () => Promise<T | undefined>,
    right?: string,
  ): Promise<T | undefined> {
    return ifRead(await this.read(name, work, right));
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
