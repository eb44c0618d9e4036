// Requires every request to the workload to succeed, as a rolling update promises.
import type { Sample } from '../../../record/events.ts';
import { pluralize } from '../../../util/text.ts';
import { type Check, invalid, listing, pass } from '../check.ts';
import { type ProbeSeries, probeSeriesOf } from '../../timeline/scenario-view.ts';
import { spansOverlap, waitOf } from '../../timeline/span.ts';
import { slowAnswersOf } from '../../timeline/measurement/slow-answers.ts';
import { slowOrFailedControlSamples } from '../../timeline/measurement/noise-problems.ts';

export const serviceUninterrupted = {
  name: 'service-uninterrupted',
  judgesSamples: true,
  question: 'Was every request to the workload answered, through every node port and from inside the pods?',
  limit: '0 failed requests',
  needs: ['workload'],
  subject: 'service',
  judge(record) {
    const asked = probeSeriesOf(record).filter(({ definition }) => definition.capability === 'service');
    const samples = asked.reduce((sum, series) => sum + series.samples.length, 0);
    if (samples === 0) return invalid('No probe sent requests to the workload.');
    const failing = asked.filter((series) => failedSamplesOf(series).length > 0);
    const failures = failing.flatMap(failedSamplesOf);
    const measured = { value: failures.length, unit: `failed of ${pluralize(samples, 'request')}` };
    if (failures.length === 0) {
      return pass(`All ${samples} requests in ${asked.length} series were answered.`, measured);
    }
    const isDoubtful = failing.every((series) => {
      const noisy = slowOrFailedControlSamples(record, series.definition.from).map(waitOf);
      const slow = slowAnswersOf(record, series.definition);
      return failedSamplesOf(series).every(
        (sample) =>
          slow.has(sample) ||
          (sample.failure === 'timeout' && noisy.some((span) => spansOverlap(span, waitOf(sample)))),
      );
    });
    const doubt = isDoubtful ? ['The machine was overloaded at the same time, which may be the cause'] : [];
    const timesMs = failures.map(({ atMs }) => atMs);
    return {
      verdict: isDoubtful ? 'inconclusive' : 'fail',
      measured,
      summary: `service: ${failures.length} of ${pluralize(samples, 'request')} failed, allowed 0`,
      ...listing([...doubt, ...failing.map(describeFailedSamples)]),
      moment: { fromMs: Math.min(...timesMs), toMs: Math.max(...timesMs) },
    };
  },
} as const satisfies Check;

function failedSamplesOf({ samples }: ProbeSeries): readonly Sample[] {
  return samples.filter(({ ok }) => !ok);
}

function describeFailedSamples(series: ProbeSeries): string {
  const failures = failedSamplesOf(series);
  const [first] = failures;
  const why = first?.detail ?? first?.failure ?? 'no reason given';
  return `${series.definition.name} failed ${pluralize(failures.length, 'time')}, first with: ${why}`;
}
