// Judges the user's files, on a lab that was built from them: findings fail the run, and failures are traced back to the files.
import {
  isOpenFinding,
  type LintFinding,
  locationsOf,
  markAcceptedFindings,
} from '../../../domain/finding.ts';
import { listUserFiles } from '../../../domain/topology/user-files.ts';
import { quoteLines } from '../../../lint/user-files/places.ts';
import type { ClusterLinted, RunLevelRecord } from '../../../record/events.ts';
import { CAUSES } from '../causes/index.ts';
import type { ScenarioResult } from '../../result/result.ts';
import { eventsOfType } from '../../timeline/scenario-view.ts';
import type { Verdict } from '../../result/verdict.ts';
import type { UserFilesResult, UserFinding } from '../../result/user-files.ts';
import { findSlowSettings } from './slow-settings.ts';

/**
 * Returns undefined unless the run was on a lab with the user's files.
 * @param record a run, or all shards of a run, each of which has checked its own lab
 */
export function judgeUserFiles(
  { run, events }: Pick<RunLevelRecord, 'run' | 'events'>,
  scenarios: readonly ScenarioResult[],
): UserFilesResult | undefined {
  const { lint, topology } = run;
  if (!lint || !topology.userFiles) return undefined;
  const linted = eventsOfType(events, 'cluster.linted');
  const settings = linted[0]?.settings ?? {};
  const findings = markAcceptedFindings(
    linted.flatMap((one) => one.findings).map((one) => withRefutation(one, scenarios)),
    lint.accept,
  ).map(({ id, severity, where, files, what, consequence, remedy, proof, refuted, accepted }) => {
    return { id, severity, where, files, what, consequence, remedy, proof, refuted, accepted };
  });
  const filesOfCause = (name: string): readonly string[] =>
    settings[CAUSES.find((cause) => cause.name === name)?.setting ?? '']?.files ??
    findings.flatMap(({ id, files = [] }) => (id === name ? files : []));
  const causes = scenarios
    .flatMap((one) => one.causes ?? [])
    .map(({ name }) => [name, filesOfCause(name)] as const);
  return {
    digests: Object.fromEntries(
      listUserFiles(topology.userFiles).map(({ source, digest }) => [source, digest]),
    ),
    findings,
    notChecked:
      linted.length === 0
        ? ['the rules of lint: the run ended before it applied them']
        : [...new Set(linted.flatMap(({ notChecked }) => notChecked))],
    slowSettings: findSlowSettings(scenarios, settings),
    causes: Object.fromEntries(causes.filter(([, files]) => files.length > 0)),
    lines: linted[0] && (linted[0].lines ?? linesOfCheckScripts({ run, events }, linted[0])),
  };
}

/** Older journals quote no lines, but they have the check scripts. */
function linesOfCheckScripts(
  { run, events }: Pick<RunLevelRecord, 'run' | 'events'>,
  { findings, settings }: ClusterLinted,
): Readonly<Record<string, string>> {
  const scripts = eventsOfType(events, 'vrrp.configured')
    .flatMap(({ instances }) => instances)
    .flatMap(({ host, trackScripts }) =>
      trackScripts.map(({ command, content }) => ({
        ...run.topology.userFiles?.hosts[host]?.[command],
        content,
      })),
    );
  return quoteLines(
    { read: (source) => scripts.find((one) => one.source === source)?.content ?? '' },
    [...findings, ...Object.values(settings)].flatMap(({ files = [] }) => files),
  );
}

/** Turns a finding into a note if keepalived has contradicted it with the same script. */
function withRefutation(finding: LintFinding, scenarios: readonly ScenarioResult[]): LintFinding {
  const [refuted] = scenarios.flatMap(({ name, refutations = [] }) =>
    refutations
      .filter(
        ({ id, hosts, script }) =>
          id === finding.id &&
          script === (finding.script ?? script) &&
          locationsOf(finding).every((place) => hosts.includes(place.split(':')[0] ?? '')),
      )
      .map(({ proof }) => `in ${name}, ${proof}`),
  );
  return refuted === undefined ? finding : { ...finding, severity: 'note', refuted };
}

/** Returns the findings that fail the run. */
export function openFindingsOf(result: UserFilesResult | undefined): readonly UserFinding[] {
  return result?.findings.filter(isOpenFinding) ?? [];
}

export function verdictOfUserFiles(result: UserFilesResult | undefined): Verdict {
  if (openFindingsOf(result).length > 0) return 'fail';
  return result?.notChecked.length ? 'inconclusive' : 'pass';
}
