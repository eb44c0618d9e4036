// The one thing that the reader of a report should do first.
import { counts } from '../../../judge/result.ts';
import { lintTopology } from '../../../judge/rules/cluster/topology.ts';
import { bySeverity } from '../../../model/finding.ts';
import { capitalized } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { nameOf, reproduceCommand } from '../digest.ts';
import type { FailureRow } from '../failure-rows.ts';
import type { Action } from './blocks.ts';

/** undefined if there is nothing to do. @param rows the worst first */
export function actionOf({ result, topology }: RunReport, rows: readonly FailureRow[]): Action | undefined {
  const { verdict, cleanliness, causes: [cause] = [] } = result;
  if (cleanliness === 'dirty')
    return {
      why: 'The cluster was not fully restored',
      what: 'See what is left with holdfast status, and undo it with holdfast heal.',
    };
  if (result.cleanupFailures) return { why: 'The cleanup failed', what: 'Finish it with the command below.' };
  if (cause) return { why: cause.title, what: cause.remedy };
  const failed = result.scenarios.find((one) => counts(one) && one.verdict === 'fail');
  if (failed?.checks.every(({ name, verdict: own }) => own !== 'fail' || name === 'limits-kept'))
    return {
      why: `${nameOf(failed)} kept the promises of the design, but not your limit`,
      what: 'Change the design, or raise the limit. For a failover, holdfast predict shows what other timers would gain.',
    };
  if (failed)
    return {
      why: `${nameOf(failed)} failed without a known cause`,
      what: 'Read its timeline in the report.',
    };
  if (result.run.interrupted !== undefined)
    return {
      why: 'The run is incomplete',
      what: `Read the reason below, and run it again: ${reproduceCommand(result)}`,
    };
  if (verdict !== 'pass')
    return {
      why: 'The run has no clear result',
      what: `Remove the reason that the table names, and run it again: ${reproduceCommand(result)}`,
    };
  const [finding] = bySeverity(lintTopology(topology)).filter(({ severity }) => severity !== 'note');
  if (!finding || !rows.some(({ outcome }) => outcome === 'weakness')) return undefined;
  const { what, remedy } = finding;
  return { why: what, what: `${capitalized(remedy)}.` };
}
