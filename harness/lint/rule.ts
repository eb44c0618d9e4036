// What a rule of `holdfast lint` is. The rules of a set share one check, because they often exclude each other.
import type { Defect, LintFinding, Severity } from '../domain/finding.ts';
import type { SectionName, Sections, Snapshot, Unread } from '../domain/snapshot.ts';

export interface RuleText {
  /** The highest that its findings have. */
  readonly severity: Severity;
  readonly summary: string;
  /** In general. A finding has the remedy for its case. */
  readonly remedy: string;
  /** It finds something that has failed already. */
  readonly isBrokenNow?: true;
  /** The address of the API does not work with it, in a way that the model does not know. `predict` refuses such files. */
  readonly isFatal?: true;
  /** It is only a symptom if one of these rules has a finding at the same place. */
  readonly followsFrom?: readonly string[];
}

export type Finding = LintFinding & Pick<Defect, 'shows'>;

/** The findings of a check, and how far it got. */
export interface Reading {
  readonly findings: readonly Finding[];
  /** The files in which something could be checked. */
  readonly files?: readonly string[];
  /** What was recognised, with its most important figures. */
  readonly checked?: readonly string[];
  /** What holdfast cannot judge, and why. */
  readonly notChecked?: readonly string[];
  readonly needsAccess?: readonly string[];
}

type With<Needs extends SectionName> = Snapshot & {
  readonly [Name in Needs]: Exclude<Sections[Name], Unread>;
};

export interface RuleSet<Needs extends SectionName = never> {
  /** The heading on the reference page. */
  readonly subject: string;
  /** The check runs only if all of these were read. */
  readonly needs: readonly Needs[];
  /** It uses as many of these as were read. Without `needs`, it runs if one was. */
  readonly uses?: readonly SectionName[];
  /** By id. Ids are stable, because users accept findings by them. */
  readonly rules: Readonly<Record<string, RuleText>>;
  /** Rules of other sets that its check applies too. */
  readonly borrows?: readonly string[];
  /** Pure. */
  check(snapshot: With<Needs>): Reading | readonly Finding[];
}

export type AnyRuleSet = RuleSet<SectionName>;

export function ruleSet<Needs extends SectionName = never>(set: RuleSet<Needs>): AnyRuleSet {
  return set;
}

type More = Pick<RuleText, 'isBrokenNow' | 'isFatal' | 'followsFrom'>;

function withSeverity(severity: Severity, fixed: More = {}) {
  return (summary: string, remedy: string, more: More = {}): RuleText => ({
    severity,
    summary,
    remedy,
    ...fixed,
    ...more,
  });
}

export const note = withSeverity('note');
export const weakness = withSeverity('weakness');
export const mistake = withSeverity('mistake');
export const fatal = withSeverity('mistake', { isFatal: true });

export function joined(readings: readonly Reading[]): Required<Reading> {
  return {
    findings: readings.flatMap(({ findings }) => findings),
    files: readings.flatMap(({ files = [] }) => files),
    checked: readings.flatMap(({ checked = [] }) => checked),
    notChecked: readings.flatMap(({ notChecked = [] }) => notChecked),
    needsAccess: readings.flatMap(({ needsAccess = [] }) => needsAccess),
  };
}
