// What the verdicts of a whole run do not cover.
import { NOT_JUDGED_SUBJECTS } from '../../judge/promises/not-judged.ts';
import type { NotJudged } from '../../judge/promises/schema.ts';
import type { ScenarioResult } from '../../judge/result.ts';

/** Subjects that a check judges. It is absent from a scenario that cannot answer its question. */
const CHECKS: Readonly<Record<string, string>> = {
  'other nodes': 'other-nodes-ready',
  DNS: 'dns-answered',
  'tokens, Secrets and kubelets': 'survivor-did-its-job',
};

/** Without the subjects that another scenario of the run has judged. */
export function unjudgedIn(
  results: readonly ScenarioResult[],
): readonly (NotJudged & { result: ScenarioResult })[] {
  return results
    .flatMap((result) => (result.notJudged ?? []).map((one) => ({ ...one, result })))
    .filter(({ what }) => !results.some((result) => hasJudged(result, what)));
}

function hasJudged(
  { notJudged = [], checks, probes, promises = [] }: ScenarioResult,
  subject: string,
): boolean {
  if (notJudged.some(({ what }) => what === subject)) return false;
  const names = probes.flatMap(({ name, capability }) =>
    capability && NOT_JUDGED_SUBJECTS[capability] === subject ? name : [],
  );
  const isDecided = ({ verdict }: { readonly verdict?: string | undefined }): boolean =>
    verdict === 'pass' || verdict === 'fail';
  return (
    checks.some((check) => check.name === CHECKS[subject] && isDecided(check)) ||
    promises.some(
      (promise) => promise.phase === 'fault' && names.includes(promise.probe) && isDecided(promise),
    )
  );
}
