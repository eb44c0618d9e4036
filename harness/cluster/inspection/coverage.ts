// Records which parts of a running cluster were checked and which could not be. Each part is read separately, because half of the cluster
// may be down.
import { ApiStatusError } from '../../kube/calls.ts';
import { type SnapshotGap, valueIfRead, type SectionName, type UnreadReason } from '../../domain/snapshot.ts';
import { explainError } from '../../util/errors.ts';
import { pluralize } from '../../util/text.ts';

export class InspectionCoverage {
  readonly checked: string[];
  readonly gaps: SnapshotGap[];
  readonly #place: Pick<SnapshotGap, 'section' | 'host'>;

  constructor(whole?: InspectionCoverage, place: Pick<SnapshotGap, 'section' | 'host'> = {}) {
    this.checked = whole?.checked ?? [];
    this.gaps = whole?.gaps ?? [];
    this.#place = place;
  }

  /** Returns a view that shares this object's lists and labels new gaps with the given snapshot section and host. */
  of(section: SectionName | undefined, host?: string): InspectionCoverage {
    return new InspectionCoverage(this, { ...(section && { section }), ...(host !== undefined && { host }) });
  }

  /**
   * Records a part that was skipped for lack of access.
   * @param text the name of the part and the access that it needs
   */
  needs(text: string): UnreadReason {
    this.gaps.push({ text, needsAccess: true, ...this.#place });
    return { unread: text };
  }

  /**
   * Records a part that could not be read.
   * @param text the name of the part and the reason
   */
  failed(text: string): UnreadReason {
    this.gaps.push({ text, needsAccess: false, ...this.#place });
    return { unread: text };
  }

  /**
   * Runs `work`, and records a gap instead of throwing if it fails.
   * @param right the RBAC permission to report after HTTP 403, such as "list nodes"
   */
  async read<T>(name: string, work: () => Promise<T>, right?: string): Promise<T | UnreadReason> {
    try {
      return await work();
    } catch (thrown) {
      const status = thrown instanceof ApiStatusError ? thrown.answer.status : undefined;
      return status === 403 && right !== undefined
        ? this.needs(`${name}: needs the right to ${right}`)
        : this.failed(`${name}: ${explainError(thrown).split('\n', 1)[0] ?? ''}`);
    }
  }

  /**
   * Like `read`, but for an optional part of a section.
   * @returns undefined if the part could not be read
   */
  async readOptional<T extends object>(
    name: string,
    work: () => Promise<T | undefined>,
    right?: string,
  ): Promise<T | undefined> {
    return valueIfRead(await this.read(name, work, right));
  }
}

/** Picks a deterministic, evenly spaced sample of the items. */
export function evenlySpacedSample<T>(all: readonly T[], maxCount: number): readonly T[] {
  if (all.length <= maxCount) return all;
  const chosen = Array.from({ length: maxCount }, (_, index) =>
    Math.round((index * (all.length - 1)) / (maxCount - 1)),
  );
  return all.filter((_, index) => chosen.includes(index));
}

/** Returns a text such as "5 kubelets" or "a sample of 16 of 500 kubelets". */
export function describeSample(taken: number, all: number, noun: string): string {
  return taken < all ? `a sample of ${taken} of ${pluralize(all, noun)}` : pluralize(all, noun);
}
