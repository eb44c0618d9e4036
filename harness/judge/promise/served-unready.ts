// An apiserver reports that it is not ready for some seconds after its etcd is back, although it already serves clients
// (test/fixtures/runs/cases/serves-before-it-is-ready.jsonl.gz). The verdict is about clients, so such a /readyz failure breaks no promise.
import type { Sample, ScenarioRecord } from '../../record/events.ts';
import { type ProbeSeries, probeSeriesOf } from '../timeline/scenario-view.ts';

/** Matches a response in which only etcd-readiness fails. The apiserver has two etcd checks, and only /readyz runs this one. */
const ETCD_READINESS_ONLY_PATTERN = /^\[-\]etcd-readiness failed[^[]*$/;

/**
 * Returns the samples of a /readyz series, with readiness failures counted as successes if the same apiserver accepted the next write.
 * Returns undefined if there are no such failures.
 */
export function excuseUnreadyButServing(
  record: ScenarioRecord,
  { definition, samples }: ProbeSeries,
): readonly Sample[] | undefined {
  const writes = probeSeriesOf(record).find((series) => series.definition.capability === 'api-write');
  if (definition.capability !== 'api' || !writes) return undefined;
  const isServed = ({ status, detail = '', answeredBy, atMs }: Sample): boolean => {
    if (status !== 500 || !ETCD_READINESS_ONLY_PATTERN.test(detail) || answeredBy === undefined) return false;
    const next = writes.samples.find((write) => write.atMs >= atMs);
    // The hosts must match, because behind a load balancer the write may have gone to another apiserver.
    return (
      next?.ok === true && next.answeredBy === answeredBy && next.atMs - atMs <= writes.definition.intervalMs
    );
  };
  if (!samples.some(isServed)) return undefined;
  return samples.map((sample) => (isServed(sample) ? { ...sample, ok: true } : sample));
}
