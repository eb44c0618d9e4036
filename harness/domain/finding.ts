// What `holdfast lint` finds.
import { matchesWildcard } from '../util/text.ts';

/** mistake: does not work as intended. weakness: works until something fails. note: for information. */
export type Severity = 'mistake' | 'weakness' | 'note';

export interface LintFinding {
  /** Stable, so that findings can be ignored by id: etcd-tolerates-nothing, check-ignores-errors … */
  readonly id: string;
  readonly severity: Severity;
  /** A path in the topology, a host, or file:line. */
  readonly where: string;
  readonly what: string;
  readonly consequence: string;
  readonly remedy: string;
  /** What holdfast asked or read on a running cluster. */
  readonly proof?: string;
  /** Public reports of clusters that failed for this reason. */
  readonly seenIn?: readonly string[];
}

/** Something wrong in a running cluster that shows only after a failure. */
export interface Defect extends LintFinding {
  readonly proof: string;
  /** Absent: no single failure is known to bring it out. */
  readonly shows?: Trigger | undefined;
}

export interface Trigger {
  /** One of the hosts takes over, is lost, or boots. */
  readonly when: 'takeover' | 'loss' | 'boot';
  readonly hosts: readonly string[];
  /** It is enough that this program takes over there, is lost, or restarts. */
  readonly program?: string | undefined;
}

const ORDER: readonly Severity[] = ['mistake', 'weakness', 'note'];

/** Most severe first. Identical findings are merged into one that lists all places. */
export function bySeverity<Finding extends LintFinding>(findings: readonly Finding[]): Finding[] {
  const merged = new Map<string, Finding>();
  for (const finding of findings) {
    const key = `${finding.id} ${finding.what} ${finding.remedy}`;
    const known = merged.get(key);
    const where = known && known.where !== finding.where ? `${known.where}, ${finding.where}` : finding.where;
    merged.set(key, { ...finding, where });
  }
  return [...merged.values()].toSorted(
    (one, other) => ORDER.indexOf(one.severity) - ORDER.indexOf(other.severity),
  );
}

/** An entry of `accept` in holdfast.yaml. */
export interface Acceptance {
  readonly id: string;
  /** As lint prints it. `*` stands for any text, and the line of a file may be left out. */
  readonly where: string;
  readonly reason: string;
}

/** A finding at several places is accepted only if the entry covers all of them. */
export function isAcceptedBy({ id, where }: Pick<LintFinding, 'id' | 'where'>, entry: Acceptance): boolean {
  if (id !== entry.id) return false;
  const covers = (place: string): boolean =>
    [entry.where, ...entry.where.split(', ')].some((pattern) =>
      [place, place.replace(/:\d+$/, '')].some((one) => matchesWildcard(one, pattern)),
    );
  return where === entry.where || where.split(', ').every(covers);
}
