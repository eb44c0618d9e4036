// An apiserver reports that it is ready although etcd cannot serve it.
//
// Which checks an endpoint makes depends on the build: OpenShift's apiserver leaves etcd out of /readyz, which then succeeded for 74 s,
// while /livez reported "etcd failed" after 2 s.
import { MAX_ETCD_CHECK_DELAY_MS } from '../../../../model/timers.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import type { ScenarioResult } from '../../../result/result.ts';
import {
  type InjectedFault,
  injectedFaults,
  type ProbeSeries,
  probeSeriesOf,
} from '../../../timeline/scenario-view.ts';
import { spanLengthMs, type Span } from '../../../timeline/span.ts';
import {
  faultActiveSpan,
  type Cause,
  hasCheckFailed,
  injectionStep,
  VIP_DEPENDENT_SUBJECTS,
} from '../cause.ts';

export const readyWithoutEtcd: Cause = {
  name: 'ready-without-etcd',
  title: 'Apiservers report that they are ready, but do not reach etcd',
  explanation:
    'Load balancers and health checks that request /readyz send clients to apiservers that can neither read nor write.',
  setting: 'check of keepalived',
  explains: [...VIP_DEPENDENT_SUBJECTS, 'unexpected success'],
  prove(record, result) {
    const [fault] = injectedFaults(record);
    if (!fault || !hasCheckFailed(result, 'outcome-as-expected')) return undefined;
    const [worst] = findMisleadingReadiness(record, result, fault).toSorted(
      (one, other) => spanLengthMs(other) - spanLengthMs(one),
    );
    if (!worst) return undefined;
    const { fromMs, toMs, host, path, detail } = worst;
    return {
      steps: [
        injectionStep(fault),
        { atMs: fromMs, text: `${path} of ${host} fails${detail === undefined ? '' : `: ${detail}`}` },
        { atMs: toMs, text: `/readyz of ${host} still succeeds` },
      ],
      remedy: `Let load balancers and health checks request ${path} instead of /readyz: it reported the loss of etcd at least ${formatDuration(spanLengthMs(worst))} earlier. Only if you do not rely on --shutdown-delay-duration: no other path than /readyz announces a shutdown.`,
      effectMs: spanLengthMs(worst),
      untilMs: faultActiveSpan(fault).toMs,
    };
  },
};

/** The time from the first error of another health endpoint until the last success of /readyz on the same apiserver. */
interface MisleadingReadiness extends Span {
  readonly host: string;
  readonly path: string;
  /** The error message of the other health endpoint. */
  readonly detail: string | undefined;
}

function findMisleadingReadiness(
  record: ScenarioRecord,
  result: ScenarioResult,
  fault: InjectedFault,
): MisleadingReadiness[] {
  const apiservers = probeSeriesOf(record).filter(({ definition }) => definition.capability === 'apiserver');
  const needsEtcd = (host: string): boolean =>
    (result.expectations ?? []).some(
      ({ capability, expected }) => capability === `apiserver ${host}` && expected === 'must-fail',
    );
  return apiservers
    .filter((series) => probedUrlPath(series) !== '/readyz')
    .flatMap((other): MisleadingReadiness[] => {
      const { host } = other.definition;
      const ready = apiservers.find(
        (one) => one.definition.host === host && probedUrlPath(one) === '/readyz',
      );
      const noticed = other.samples.find(
        ({ atMs, failure }) => atMs >= fault.injected.toMs && failure === 'status',
      );
      if (host === undefined || !ready || !noticed || !needsEtcd(host)) return [];
      const healedMs = fault.healingMs ?? Infinity;
      const outage = other.streaks.find(({ startMs, endMs = Infinity }) => {
        return startMs <= noticed.atMs && noticed.atMs < endMs;
      });
      const untilMs = Math.min(outage?.endMs ?? Infinity, healedMs);
      const last = ready.samples.findLast(({ atMs, ok }) => ok && atMs < untilMs);
      if (!last || last.atMs - noticed.atMs <= MAX_ETCD_CHECK_DELAY_MS) return [];
      return [
        { fromMs: noticed.atMs, toMs: last.atMs, host, path: probedUrlPath(other), detail: noticed.detail },
      ];
    });
}

function probedUrlPath({ definition }: ProbeSeries): string {
  return new URL(definition.url).pathname;
}
