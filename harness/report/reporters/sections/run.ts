// Assembles all sections of a report: its opening, one section for each scenario, and the details of the run.
import { countsTowardsVerdict } from '../../../judge/result.ts';
import { isFullProbePace, describeProbePace } from '../../../domain/pace.ts';
import { describeOwners } from '../../../domain/topology/owners.ts';
import { memoize } from '../../../util/memoize.ts';
import { pluralize, formatIsoToMinute } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import {
  appendixSection,
  factsBlock,
  type ReportSections,
  sectionBlock,
  type SectionBlock,
} from './blocks.ts';
import { watchReportOpening } from './cluster-changes.ts';
import { clusterSections } from './cluster.ts';
import { runReportOpening } from './faults.ts';
import { sharedObservations } from './findings.ts';
import { measurementQuality } from './quality.ts';
import { scenarioSection, timelineFigure } from './scenario.ts';

/** Returns the sections of a report. The result is cached, because the terminal, Markdown and HTML all need it. */
export const getReportSections = memoize(computeReportSections, ({ scenarios }) => scenarios.length);

function computeReportSections(report: RunReport): ReportSections {
  const { result, scenarios, topology } = report;
  const { run, pace } = result;
  const shared = sharedObservations(result.scenarios.filter(countsTowardsVerdict));
  const opening = watchReportOpening(report, shared) ?? runReportOpening(report, shared);
  const { about = [], seed, appendices = [], ...first } = opening;
  const versions = [`Kubernetes ${topology.cluster.kubernetesVersion}`, ...(run.versions ?? [])];
  // A run of one scenario opens with the timeline of its last attempt.
  const only = report.plan.length <= 1 ? scenarios.at(-1) : undefined;
  return {
    ...first,
    summary: [...(only ? [timelineFigure(only)] : []), ...first.summary],
    about: [
      `Cluster ${run.topology}, ${versions.join(', ')}, ${formatIsoToMinute(run.startedAt)} UTC.`,
      ...ownersLines(topology),
      ...(pace && !isFullProbePace(pace) ? [`Pace: ${describeProbePace(pace)}.`] : []),
      ...about,
    ],
    scenarios: scenarios.map((scenario) => {
      const findings = scenario.result.findings.filter((finding) => !shared.includes(finding));
      return scenarioSection({ ...scenario, result: { ...scenario.result, findings } }, scenario === only);
    }),
    run: [
      { ...sectionBlock('Measurement quality', measurementQuality(report)), isFolded: true },
      runDetailsAppendix(report, seed),
      ...clusterSections(result),
      ...appendices,
    ],
  };
}

function ownersLines(topology: RunReport['topology']): readonly string[] {
  // A lab whose commands have failed has no design to describe.
  const owners = topology.provision && !topology.provision.outcome ? undefined : describeOwners(topology);
  return owners === undefined ? [] : [`Configuration: ${owners}.`];
}

function runDetailsAppendix({ result, topology }: RunReport, seed: string | undefined): SectionBlock {
  const { run } = result;
  const merged = run.shards?.filter((shard) => shard.run !== undefined).length;
  return appendixSection(
    'Run details',
    factsBlock(
      ['Run', run.id, run.shards && `merged from ${merged} of ${pluralize(run.shards.length, 'shard')}`],
      ['Command', ...run.command.split('\n')],
      ['Seed', seed],
      ['Started', run.startedAt],
      ['Finished', run.finishedAt ?? 'not finished'],
      ['holdfast', run.holdfast],
      ['Pace', result.pace && describeProbePace(result.pace)],
      ['Provider', run.provider],
      ['Stand-ins', ...(topology.provision?.outcome?.standIns ?? [])],
      ['Kubernetes release', run.profileReason],
    ),
  );
}
