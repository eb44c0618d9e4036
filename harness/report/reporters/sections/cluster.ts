// Builds the sections about the cluster: what holdfast could not determine, the timers that promises depend on, and the setup time.
import type { RunResultFile } from '../../../judge/result/result.ts';
import { formatRoundedTime } from '../../../util/text.ts';
import { appendixSection, paragraphBlock, sectionBlock, type SectionBlock, tableBlock } from './blocks.ts';

export function clusterSections({
  provision,
  timers = [],
  unknown = [],
}: RunResultFile): readonly SectionBlock[] {
  return [
    sectionBlock('Unknown', paragraphBlock(...unknown.map((one) => `Nothing is judged by this: ${one}.`))),
    appendixSection(
      'Timers that promises depend on',
      tableBlock(
        ['timer', 'value', 'source'],
        timers.map(({ name, ms, from }) => [name, ms === undefined ? 'never' : formatRoundedTime(ms), from]),
      ),
    ),
    appendixSection(
      `Setup took ${formatRoundedTime(provision.totalMs)}`,
      tableBlock(
        ['step', 'time'],
        provision.steps.map((step) => [step.name, formatRoundedTime(step.ms)]),
      ),
    ),
  ];
}
