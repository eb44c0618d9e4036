// Records which parts of a running cluster were checked and which could not be. Each part is read separately, because half of the cluster
// may be down.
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

  /** Returns a view that shares this object's lists and labels new gaps with the given snapshot section and host. */
  of(section: SectionName | undefined, host?: string): Coverage {
    return new Coverage(this, { ...(section && { section }), ...(host !== undefined && { host }) });
  }

  /**
   * Records a part that was skipped for lack of access.
   * @param text the name of the part and the access that it needs
   */
  needs(text: string): Unread {
    this.gaps.push({ text, needsAccess: true, ...this.#place });
    return { unread: text };
  }

  /**
   * Records a part that could not be read.
   * @param text the name of the part and the reason
   */
  failed(text: string): Unread {
    this.gaps.push({ text, needsAccess: false, ...this.#place });
    return { unread: text };
  }

  /**
   * Runs `work`, and records a gap instead of throwing if it fails.
   * @param right the RBAC permission to report after HTTP 403, such as "list nodes"
   */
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

  /**
   * Like `read`, but for an optional part of a section.
   * @returns undefined if the part could not be read
   */
  async part<T extends object>(
    name: string,
    work: () => Promise<T | undefined>,
    right?: string,
  ): Promise<T | undefined> {
    return ifRead(await this.read(name, work, right));
  }
}

/** Picks a deterministic, evenly spaced sample of the items. */
export function sampleOf<T>(all: readonly T[], most: number): readonly T[] {
  if (all.length <= most) return all;
  const chosen = Array.from({ length: most }, (_, index) =>
    Math.round((index * (all.length - 1)) / (most - 1)),
  );
  return all.filter((_, index) => chosen.includes(index));
}

/** Returns a text such as "5 kubelets" or "a sample of 16 of 500 kubelets". */
export function sampleInWords(taken: number, all: number, noun: string): string {
  return taken < all ? `a sample of ${taken} of ${count(all, noun)}` : count(all, noun);
}
