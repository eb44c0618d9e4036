// Finds the subjects that no scenario of a run has judged.
import type { UnjudgedSubject } from '../../judge/promises/schema.ts';
import type { ScenarioResult } from '../../judge/result.ts';

/** Returns what each scenario did not judge, except for the subjects that another scenario of the run has judged. */
export function subjectsUnjudgedInRun(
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
