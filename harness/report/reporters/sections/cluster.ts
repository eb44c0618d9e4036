// Builds the sections about the cluster: what holdfast could not determine, the timers that limits depend on, and the setup time.
import type { RunResultFile } from '../../../judge/result.ts';
import { readableTime } from '../../../util/text.ts';
import { appendix, paragraph, section, type Section, table } from './blocks.ts';

export function clusterSections({ provision, timers = [], unknown = [] }: RunResultFile): readonly Section[] {
  return [
    section('Unknown', paragraph(...unknown.map((one) => `Nothing is judged by this: ${one}.`))),
    appendix(
      'Timers that limits depend on',
      table(
        ['timer', 'value', 'source'],
        timers.map(({ name, ms, from }) => [name, ms === undefined ? 'never' : readableTime(ms), from]),
      ),
    ),
    appendix(
      `Setup took ${readableTime(provision.totalMs)}`,
      table(
        ['step', 'time'],
        provision.steps.map((step) => [step.name, readableTime(step.ms)]),
      ),
    ),
  ];
}
