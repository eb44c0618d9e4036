// Assembles all sections of a report: its opening, one section for each scenario, and the details of the run.
import { counts } from '../../../judge/result.ts';
import { isFullPace, paceInWords } from '../../../domain/pace.ts';
import { memoize } from '../../../util/remembered.ts';
import { count, minute } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { appendix, facts, type ReportSections, section, type Section } from './blocks.ts';
import { openingOfChanges } from './cluster-changes.ts';
import { clusterSections } from './cluster.ts';
import { openingOfFaults } from './faults.ts';
import { findingsOfAll } from './findings.ts';
import { measurementQuality } from './quality.ts';
import { scenarioSection, timelineOf } from './scenario.ts';

/** Returns the sections of a report. The result is cached, because the terminal, Markdown and HTML all need it. */
export const sectionsOf = memoize(computeSections, ({ scenarios }) => scenarios.length);

function computeSections(report: RunReport): ReportSections {
  const { result, scenarios, topology } = report;
  const { run, pace } = result;
  const shared = findingsOfAll(result.scenarios.filter(counts));
  const opening = openingOfChanges(report, shared) ?? openingOfFaults(report, shared);
  const { about = [], seed, appendices = [], ...first } = opening;
  // A run of one scenario opens with the timeline of its last attempt.
  const only = report.plan.length <= 1 ? scenarios.at(-1) : undefined;
  return {
    ...first,
    summary: [...(only ? [timelineOf(only)] : []), ...first.summary],
    about: [
      `Cluster ${run.topology}, Kubernetes ${topology.cluster.kubernetesVersion}, ${minute(run.startedAt)} UTC.`,
      ...(pace && !isFullPace(pace) ? [`Pace: ${paceInWords(pace)}.`] : []),
      ...about,
    ],
    scenarios: scenarios.map((scenario) => {
      const findings = scenario.result.findings.filter((finding) => !shared.includes(finding));
      return scenarioSection({ ...scenario, result: { ...scenario.result, findings } }, scenario === only);
    }),
    run: [
      { ...section('Measurement quality', measurementQuality(report)), isFolded: true },
      runDetails(report, seed),
      ...clusterSections(result),
      ...appendices,
    ],
  };
}

function runDetails({ result }: RunReport, seed: string | undefined): Section {
  const { run } = result;
  const merged = run.shards?.filter((shard) => shard.run !== undefined).length;
  return appendix(
    'Run details',
    facts(
      ['Run', run.id, run.shards && `merged from ${merged} of ${count(run.shards.length, 'shard')}`],
      ['Command', ...run.command.split('\n')],
      ['Seed', seed],
      ['Started', run.startedAt],
      ['Finished', run.finishedAt ?? 'not finished'],
      ['holdfast', run.holdfast],
      ['Pace', result.pace && paceInWords(result.pace)],
      ['Provider', run.provider],
      ['Kubernetes release', run.profileReason],
    ),
  );
}
