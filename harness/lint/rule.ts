// The types and helpers with which lint rules are declared. The rules of a set share one check function, because they often exclude each
// other.
import type { Defect, LintFinding, Severity } from '../domain/finding.ts';
import type { SectionName, SnapshotSections, Snapshot, UnreadReason } from '../domain/snapshot.ts';

export interface RuleDeclaration {
  /** The highest severity that the rule's findings can have. */
  readonly severity: Severity;
  readonly summary: string;
  /** The general remedy, for the reference page. Each finding has its own remedy for its specific case. */
  readonly remedy: string;
  /** Set if the rule finds something that has already failed. */
  readonly isBrokenNow?: true;
  /** Set if the problem breaks the API's address in a way that the model cannot predict. `predict` rejects files with such a finding. */
  readonly isFatal?: true;
  /** The rule's finding is dropped as a mere symptom if one of these rules has a finding at the same location. */
  readonly followsFrom?: readonly string[];
}

export type RuleFinding = LintFinding & Pick<Defect, 'shows'>;

/** The findings of a rule set, together with what it could and could not check. */
export interface RuleSetResult {
  readonly findings: readonly RuleFinding[];
  /** The files in which something could be checked. */
  readonly files?: readonly string[];
  /** What was recognised and checked, with its most important figures. */
  readonly checked?: readonly string[];
  /** What holdfast could not check, and why. */
  readonly notChecked?: readonly string[];
  readonly needsAccess?: readonly string[];
  /** The tests that got no result in time. A timeout proves no defect, so each becomes a gap, and the answer "cannot tell". */
  readonly timedOut?: readonly string[];
}

type SnapshotWithSections<Needs extends SectionName> = Snapshot & {
  readonly [Name in Needs]: Exclude<SnapshotSections[Name], UnreadReason>;
};

export interface RuleSet<Needs extends SectionName = never> {
  /** The heading under which the reference page lists these rules. */
  readonly subject: string;
  /** The check runs only if all of these snapshot sections were read. */
  readonly needs: readonly Needs[];
  /** Optional snapshot sections, which the check uses if they were read. If `needs` is empty, at least one of them must have been read. */
  readonly uses?: readonly SectionName[];
  /** The rules, by id. Ids are stable, because users accept findings by id. */
  readonly rules: Readonly<Record<string, RuleDeclaration>>;
  /** The ids of rules that other sets declare, but that this set's check can report too. */
  readonly borrows?: readonly string[];
  /** This must be a pure function of the snapshot. */
  check(snapshot: SnapshotWithSections<Needs>): RuleSetResult | readonly RuleFinding[];
}

export type AnyRuleSet = RuleSet<SectionName>;

export function defineRuleSet<Needs extends SectionName = never>(set: RuleSet<Needs>): AnyRuleSet {
  return set;
}

type RuleOptions = Pick<RuleDeclaration, 'isBrokenNow' | 'isFatal' | 'followsFrom'>;

function ruleFactoryFor(severity: Severity, fixed: RuleOptions = {}) {
  return (summary: string, remedy: string, options: RuleOptions = {}): RuleDeclaration => ({
    severity,
    summary,
    remedy,
    ...fixed,
    ...options,
  });
}

export const noteRule = ruleFactoryFor('note');
export const weaknessRule = ruleFactoryFor('weakness');
export const mistakeRule = ruleFactoryFor('mistake');
export const fatalRule = ruleFactoryFor('mistake', { isFatal: true });

export function mergeRuleSetResults(readings: readonly RuleSetResult[]): Required<RuleSetResult> {
  return {
    findings: readings.flatMap(({ findings }) => findings),
    files: readings.flatMap(({ files = [] }) => files),
    checked: readings.flatMap(({ checked = [] }) => checked),
    notChecked: readings.flatMap(({ notChecked = [] }) => notChecked),
    needsAccess: readings.flatMap(({ needsAccess = [] }) => needsAccess),
    timedOut: readings.flatMap(({ timedOut = [] }) => timedOut),
  };
}
