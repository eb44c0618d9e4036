// The findings that `holdfast lint` reports, and how users accept them.
import { formatRoundedTime, matchesWildcard } from '../util/text.ts';

/** A mistake does not work as intended. A weakness works until something fails. A note is only for information. */
export type Severity = 'mistake' | 'weakness' | 'note';

export interface LintFinding {
  /** The rule's id, such as "etcd-tolerates-nothing". Ids are stable, so that users can ignore findings by id. */
  readonly id: string;
  readonly severity: Severity;
  /** The location of the finding: a path in the topology, a host, or "file:line". */
  readonly where: string;
  /** The separate locations, if `where` lists several. */
  readonly locations?: readonly string[];
  /** In a lab that was built from the user's files: those that the finding is about, each as "path" or "path:line". */
  readonly files?: readonly string[];
  /** The programs whose configuration is at fault, and a text to search for in it. Set if the rule's id does not determine them. */
  readonly about?: { readonly programs: readonly string[]; readonly text?: string | undefined };
  /** The name of the vrrp_script that the finding is about. */
  readonly script?: string;
  /** Set if the pods that the finding is about share this node, but could spread if there were more nodes like it. */
  readonly crowdedNode?: string;
  readonly what: string;
  readonly consequence: string;
  readonly remedy: string;
  /** How long a single failure can take the API away because of this. */
  readonly outageMs?: number;
  /** The request that holdfast sent, or the data that it read, to confirm the finding on a running cluster. */
  readonly proof?: string;
  /** The measurement of a run that contradicts the finding. */
  readonly refuted?: string;
  /** Public reports of clusters that failed for this reason. */
  readonly seenIn?: readonly string[];
}

/** Something wrong in a running cluster that shows only after a failure. */
export interface Defect extends LintFinding {
  readonly proof: string;
  /** The failure that exposes the defect. Absent if no single failure is known to expose it. */
  readonly shows?: DefectTrigger | undefined;
}

export function isDefect(finding: LintFinding): finding is Defect {
  return finding.proof !== undefined && finding.severity !== 'note';
}

export interface DefectTrigger {
  /** The event that exposes the defect: one of the hosts takes over, is lost, or boots. */
  readonly when: 'takeover' | 'loss' | 'boot';
  readonly hosts: readonly string[];
  /** If set, the event need not affect the whole host: it is enough that this program takes over, is lost, or restarts there. */
  readonly program?: string | undefined;
}

export type FindingLocation = Pick<LintFinding, 'where' | 'locations'>;

/** Returns the `where` and `locations` of a finding, with each location listed once. */
export function atLocations(all: readonly string[]): FindingLocation {
  const locations = [...new Set(all)];
  return { where: locations.join(', '), ...(locations.length > 1 && { locations }) };
}

export function locationsOf({ where, locations = [where] }: FindingLocation): readonly string[] {
  return locations;
}

const SEVERITY_ORDER: readonly Severity[] = ['mistake', 'weakness', 'note'];

/** Sorts findings with the most severe first, and merges identical findings into one that lists all their locations. */
export function mergeAndSortFindings<AnyFinding extends LintFinding>(
  findings: readonly AnyFinding[],
): AnyFinding[] {
  const merged = new Map<string, AnyFinding>();
  for (const finding of findings) {
    const key = `${finding.id} ${finding.what} ${finding.remedy} ${finding.refuted ?? ''}`;
    const known = merged.get(key);
    const same = known ? [known, finding] : [];
    const files = [...new Set(same.flatMap((one) => one.files ?? []))];
    merged.set(key, {
      ...finding,
      ...(known && atLocations(same.flatMap(locationsOf))),
      ...(files.length > 0 && { files }),
    });
  }
  return [...merged.values()].toSorted(
    (one, other) => SEVERITY_ORDER.indexOf(one.severity) - SEVERITY_ORDER.indexOf(other.severity),
  );
}

/** An entry of `accept` in holdfast.yaml. */
export interface AcceptedFinding {
  readonly id: string;
  /** The finding's location as lint prints it. `*` matches any text, and a line number may be left out. */
  readonly where: string;
  readonly reason: string;
}

/** A finding with several locations is accepted only if the entry covers all of its locations, or all of its files. */
export function isAcceptedBy(
  finding: Pick<LintFinding, 'id' | 'files'> & FindingLocation,
  entry: AcceptedFinding,
): boolean {
  if (finding.id !== entry.id) return false;
  const covers = (place: string): boolean =>
    [entry.where, ...entry.where.split(', ')].some((pattern) =>
      [place, place.replace(/:\d+$/, '')].some((one) => matchesWildcard(one, pattern)),
    );
  return (
    finding.where === entry.where ||
    locationsOf(finding).every(covers) ||
    (finding.files?.every(covers) ?? false)
  );
}

/** Whether the finding fails `lint`, and a run on a lab with the user's files. */
export function isOpenFinding({
  severity,
  accepted,
}: {
  readonly severity: Severity;
  readonly accepted?: string | undefined;
}): boolean {
  return severity !== 'note' && accepted === undefined;
}

/** Sorts the findings and marks those that holdfast.yaml accepts. Identical findings are merged, unless only some of them are accepted. */
export function markAcceptedFindings(
  findings: readonly LintFinding[],
  accept: readonly AcceptedFinding[],
): readonly (LintFinding & { readonly accepted?: string })[] {
  const reasonFor = (finding: LintFinding): string | undefined =>
    accept.find((entry) => isAcceptedBy(finding, entry))?.reason;
  const open = mergeAndSortFindings(findings.filter((finding) => reasonFor(finding) === undefined));
  const accepted = [...new Set(accept.map(({ reason }) => reason))].flatMap((reason) =>
    mergeAndSortFindings(findings.filter((finding) => reasonFor(finding) === reason)).map((one) => ({
      ...one,
      accepted: reason,
    })),
  );
  return [...open, ...accepted];
}

/** A note becomes a weakness if it allows a longer outage than the limit for single failures. */
export function judgedByLimit<Finding extends LintFinding>(
  findings: readonly Finding[],
  limitMs: number,
): Finding[] {
  return findings.map((one) =>
    one.severity === 'note' && (one.outageMs ?? 0) > limitMs
      ? {
          ...one,
          severity: 'weakness',
          consequence: `${one.consequence}; the limit is ${formatRoundedTime(limitMs)}`,
        }
      : one,
  );
}
