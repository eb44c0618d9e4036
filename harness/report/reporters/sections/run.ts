// Assembles all sections of a report: its opening, one section for each scenario, and the details of the run.
import { countsTowardsVerdict } from '../../../judge/result/result.ts';
import { describeProbePace } from '../../../domain/pace.ts';
import { memoize } from '../../../util/memoize.ts';
import { pluralize } from '../../../util/text.ts';
import type { RunReport } from '../../report.ts';
import { factsBlock, foldedSection, type ReportSections, type SectionBlock } from './blocks.ts';
import { hasRunbook } from './brief.ts';
import { watchReportOpening } from './cluster-changes.ts';
import { clusterSections } from './cluster.ts';
import { runReportOpening } from './faults.ts';
import { sharedObservations } from './findings.ts';
import { measurementQuality } from './quality.ts';
import { scenarioSection } from './scenario.ts';

const CLEANLINESS_MESSAGES = {
  clean: 'The cluster was restored.',
  dirty: 'The cluster was not fully restored.',
  unknown: 'It was not verified whether the cluster was restored.',
} as const;

/** Returns the sections of a report. The result is cached, because the terminal, Markdown and HTML all need it. */
export const getReportSections = memoize(computeReportSections, ({ scenarios }) => scenarios.length);

function computeReportSections(report: RunReport): ReportSections {
  const { result, scenarios } = report;
  const shared = sharedObservations(result.scenarios.filter(countsTowardsVerdict));
  const opening = watchReportOpening(report, shared) ?? runReportOpening(report, shared);
  const { seed, appendices = [], ...first } = opening;
  const only = report.plan.length <= 1 ? scenarios.at(-1) : undefined;
  return {
    ...first,
    scenarios: scenarios.map((scenario) => {
      const findings = scenario.result.findings.filter((finding) => !shared.includes(finding));
      return scenarioSection({ ...scenario, result: { ...scenario.result, findings } }, scenario === only);
    }),
    run: [
      foldedSection('Measurement quality', measurementQuality(report)),
      runDetailsAppendix(report, seed),
      ...clusterSections(result),
      ...appendices,
    ],
  };
}

function runDetailsAppendix({ result }: RunReport, seed: string | undefined): SectionBlock {
  const { run } = result;
  const merged = run.shards?.filter((shard) => shard.run !== undefined).length;
  return foldedSection(
    'Run details',
    factsBlock(
      ['Run', run.id, run.shards && `merged from ${merged} of ${pluralize(run.shards.length, 'shard')}`],
      ['Command', ...run.command.split('\n')],
      ['Commit', run.commit],
      ['Versions', run.versions?.join(', ')],
      [
        'Afterwards',
        seed &&
          (hasRunbook(result)
            ? 'A lab is not restored after a drill.'
            : CLEANLINESS_MESSAGES[result.cleanliness]),
      ],
      ['Seed', seed],
      ['Started', run.startedAt],
      ['Finished', run.finishedAt ?? 'not finished'],
      ['holdfast', run.holdfast],
      ['Pace', result.pace && describeProbePace(result.pace)],
      ['Provider', run.provider],
      ['Kubernetes release', run.profileReason],
    ),
  );
}
