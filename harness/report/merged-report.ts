// Combines the reports of all shards into the report of the whole run.
import { summarizeRunOutcome } from '../judge/assembly/judge.ts';
import type { RunResultFile } from '../judge/result/result.ts';
import { slowestOfEachSetting } from '../judge/verdict/user-files/slow-settings.ts';
import type { RunReport, ScenarioReport } from './report.ts';

/**
 * Merges the reports of the shards. If a shard is missing or incomplete, the merged run is incomplete and cannot pass.
 * @param whole the report of the run as planned, without any scenarios
 */
export function mergeShardReports(whole: RunReport, shards: readonly RunReport[]): RunReport {
  const results = shards.map(({ result }) => result);
  const total = results[0]?.run.shard?.total ?? 0;
  const parts = Array.from({ length: total }, (_, index) =>
    results.find(({ run }) => run.shard?.current === index + 1),
  );
  const problems = parts.flatMap((part, index) => {
    const problem = part ? part.run.interrupted : 'missing';
    return problem === undefined ? [] : [`shard ${index + 1} of ${total}: ${problem}`];
  });
  const interrupted = problems.length === 0 ? undefined : problems.join('\n');
  const place = ({ result }: ScenarioReport): number => whole.plan.indexOf(result.name);
  const scenarios = shards
    .flatMap((shard) => shard.scenarios)
    .toSorted((one, other) => one.result.iteration - other.result.iteration || place(one) - place(other));
  const judged = scenarios.map(({ result }) => result);
  const cleanupFailures = results.flatMap(({ run, cleanupFailures: failures = [] }) =>
    failures.map((failure) => ({ ...failure, run: run.id })),
  );
  return {
    ...whole,
    scenarios,
    result: {
      ...whole.result,
      run: {
        ...whole.result.run,
        finishedAt: latestFinishTime(results.map(({ run }) => run.finishedAt)),
        interrupted,
        shards: parts.map((part, index) => ({ shard: index + 1, run: part?.run.id })),
      },
      ...summarizeRunOutcome(judged, interrupted, cleanupFailures, mergeUserFiles(whole.result, results)),
      provision: longestProvision(results),
      timers: results[0]?.timers,
      design: results[0]?.design,
      unknown: results[0]?.unknown,
      scenarios: judged,
    },
  };
}

/** The whole run has the findings of all shards, but only the shards have the scenarios that lead to settings. */
function mergeUserFiles(
  { userFiles }: RunResultFile,
  shards: readonly RunResultFile[],
): RunResultFile['userFiles'] {
  const parts = shards.flatMap((one) => one.userFiles ?? []);
  return (
    userFiles && {
      ...userFiles,
      slowSettings: slowestOfEachSetting(parts.flatMap(({ slowSettings }) => slowSettings)),
      causes: Object.fromEntries(parts.flatMap(({ causes }) => Object.entries(causes))),
    }
  );
}

/** Returns the latest timestamp, or undefined if a timestamp is missing because its shard was killed. */
function latestFinishTime(timestamps: readonly (string | undefined)[]): string | undefined {
  return timestamps.includes(undefined) ? undefined : timestamps.toSorted().at(-1);
}

/** Shards create their clusters in parallel, so the slowest shard determines the provisioning time of the run. */
function longestProvision(results: readonly RunResultFile[]): RunResultFile['provision'] {
  const provisions = results.map(({ provision }) => provision);
  return provisions.reduce((longest, one) => (one.totalMs > longest.totalMs ? one : longest));
}
