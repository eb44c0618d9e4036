// An apiserver reports that it is not ready for some seconds after its etcd is back, while it serves clients already
// (test/fixtures/runs/cases/serves-before-it-is-ready.jsonl.gz). The verdict is about clients, so such an answer breaks no promise.
import type { Sample, ScenarioRecord } from '../../record/events.ts';
import { type Series, seriesOf } from '../scenario-view.ts';

/** Of its two checks of etcd, the one that only /readyz has. */
const ONLY_READINESS = /^\[-\]etcd-readiness failed[^[]*$/;

/** The samples of a series of /readyz, in which these answers count as successes. undefined if it has none. */
export function withServedUnready(
  record: ScenarioRecord,
  { definition, samples }: Series,
): readonly Sample[] | undefined {
  const writes = seriesOf(record).find((series) => series.definition.capability === 'api-write');
  if (definition.capability !== 'api' || !writes) return undefined;
  const isServed = ({ status, detail = '', answeredBy, atMs }: Sample): boolean => {
    if (status !== 500 || !ONLY_READINESS.test(detail) || answeredBy === undefined) return false;
    const next = writes.samples.find((write) => write.atMs >= atMs);
    // Behind a balancer, the write may have gone to another apiserver.
    return (
      next?.ok === true && next.answeredBy === answeredBy && next.atMs - atMs <= writes.definition.intervalMs
    );
  };
  if (!samples.some(isServed)) return undefined;
  return samples.map((sample) => (isServed(sample) ? { ...sample, ok: true } : sample));
}
