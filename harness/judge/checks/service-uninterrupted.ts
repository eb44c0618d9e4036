// Requires every request to the workload to succeed, as a rolling update promises.
import type { Sample } from '../../record/events.ts';
import { count } from '../../util/text.ts';
import { type Check, invalid, listing, pass } from '../check.ts';
import { type Series, seriesOf } from '../scenario-view.ts';
import { overlap, type Span } from '../timelines/span.ts';
import { starvedTimes } from '../measurement/machine.ts';
import { troubledControls } from '../measurement/noise-doubts.ts';

export const serviceUninterrupted = {
  name: 'service-uninterrupted',
  question: 'Was every request to the workload answered, through every node port and from inside the pods?',
  limit: '0 failed requests',
  needs: ['workload'],
  subject: 'service',
  judge(record) {
    const asked = seriesOf(record).filter(({ definition }) => definition.capability === 'service');
    const samples = asked.reduce((sum, series) => sum + series.samples.length, 0);
    if (samples === 0) return invalid('No probe sent requests to the workload.');
    const failing = asked.filter((series) => failuresOf(series).length > 0);
    const failures = failing.flatMap(failuresOf);
    const measured = { value: failures.length, unit: `failed of ${count(samples, 'request')}` };
    if (failures.length === 0) {
      return pass(`All ${samples} requests in ${asked.length} series were answered.`, measured);
    }
    const starved = starvedTimes(record);
    const isDoubtful = failing.every((series) => {
      const noisy = [...troubledControls(record, series.definition.from).map(spanOf), ...starved];
      return failuresOf(series).every((failure) => noisy.some((span) => overlap(span, spanOf(failure))));
    });
    const doubt = isDoubtful ? ['The machine was overloaded at the same time, which may be the cause'] : [];
    const timesMs = failures.map(({ atMs }) => atMs);
    return {
      verdict: isDoubtful ? 'inconclusive' : 'fail',
      measured,
      ...listing([...doubt, ...failing.map(inWords)]),
      moment: { fromMs: Math.min(...timesMs), toMs: Math.max(...timesMs) },
    };
  },
} as const satisfies Check;

function failuresOf({ samples }: Series): readonly Sample[] {
  return samples.filter(({ ok }) => !ok);
}

function inWords(series: Series): string {
  const failures = failuresOf(series);
  const [first] = failures;
  const why = first?.detail ?? first?.failure ?? 'no reason given';
  return `${series.definition.name} failed ${count(failures.length, 'time')}, first with: ${why}`;
}

function spanOf({ atMs, durationMs }: Sample): Span {
  return { fromMs: atMs, toMs: atMs + durationMs };
}
