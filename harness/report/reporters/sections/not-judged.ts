// Lists the subjects that the verdict of a run does not cover.
import { costOf } from '../../../judge/account/failures.ts';
import type { UnjudgedSubject } from '../../../judge/result/promises.ts';
import type { ScenarioResult } from '../../../judge/result/result.ts';
import { formatNameList } from '../../../util/text.ts';
import { scenarioTitle, describeNotJudged } from '../digest.ts';
import { describeLoss } from '../overview/words.ts';
import { type ReportBlock, factsBlock } from './blocks.ts';

/** Returns one line for each subject that was not judged, with the reason from the first scenario that skipped it. */
export function notJudgedFacts(results: readonly ScenarioResult[]): ReportBlock {
  const all = subjectsUnjudgedInRun(results);
  const lines = [...Map.groupBy(all, ({ what }) => what).values()].flatMap(([first, ...others]) => {
    if (!first) return [];
    const more = others.length === 0 ? '' : ` and ${others.length} more`;
    const where = results.length === 1 ? '' : ` in ${scenarioTitle(first.result)}${more}`;
    return describeNotJudged({ ...first, what: `${first.what}${where}` });
  });
  return factsBlock(['Not judged', ...lines]);
}

/** Returns one line for each way in which a fault differed from what its scenario asked for. */
export function caveatFacts(results: readonly ScenarioResult[]): ReportBlock {
  const all = results.flatMap((result) => (result.caveats ?? []).map((text) => ({ result, text })));
  const lines = [...Map.groupBy(all, ({ text }) => text)].map(([text, [first, ...others]]) => {
    const more = others.length === 0 ? '' : ` and ${others.length} more`;
    return first && results.length > 1 ? `${scenarioTitle(first.result)}${more}: ${text}` : text;
  });
  return factsBlock(['Not as planned', ...lines]);
}

/** Returns the distinct subjects that were not judged, such as "DNS" or "other nodes". */
export function notJudgedSubjects(
  results: readonly ScenarioResult[],
  isIncluded: (one: UnjudgedSubject) => boolean = () => true,
): string[] {
  return [
    ...new Set(
      subjectsUnjudgedInRun(results)
        .filter(isIncluded)
        .map(({ what }) => what),
    ),
  ];
}

/** Says what a limit on `api` left out, where that limit was kept. */
export function leftOutOfLimitsLines(results: readonly ScenarioResult[]): string[] {
  const kept = results.filter(
    ({ leftOutOfLimits, checks }) =>
      leftOutOfLimits && !checks.some(({ name, verdict }) => name === 'limits-kept' && verdict === 'fail'),
  );
  const clients = kept.flatMap(({ impact = [], leftOutOfLimits }) =>
    impact.flatMap((set) => set.clients.filter(({ capability }) => leftOutOfLimits?.includes(capability))),
  );
  const [worst] = clients.toSorted((one, other) => (other.outage?.lowerMs ?? 0) - (one.outage?.lowerMs ?? 0));
  if (!worst) return [];
  const names = formatNameList([...new Set(clients.map(({ client }) => client))]);
  const lost = worst.outage ? ` (${describeLoss(worst, costOf(worst))})` : '';
  return [`Your limit on api leaves out ${names}${lost}; set it on api-access to cover them.`];
}

/** Returns what each scenario did not judge, except for the subjects that another scenario of the run has judged. */
function subjectsUnjudgedInRun(
  results: readonly ScenarioResult[],
): readonly (UnjudgedSubject & { result: ScenarioResult })[] {
  return results
    .flatMap((result) => (result.notJudged ?? []).map((one) => ({ ...one, result })))
    .filter((one) => !results.some((result) => hasJudgedSubject(result, one)));
}

function hasJudgedSubject(
  { notJudged = [], checks, probes, promises = [] }: ScenarioResult,
  subject: UnjudgedSubject,
): boolean {
  if (notJudged.some(({ what }) => what === subject.what)) return false;
  const names = probes.flatMap(({ name, capability }) =>
    capability && capability === subject.capability ? name : [],
  );
  const isDecided = ({ verdict }: { readonly verdict?: string | undefined }): boolean =>
    verdict === 'pass' || verdict === 'fail';
  return (
    checks.some((check) => check.name === subject.check && isDecided(check)) ||
    promises.some(
      (promise) => promise.phase === 'fault' && names.includes(promise.probe) && isDecided(promise),
    )
  );
}
