// A balancer whose checks need no answer sends clients to a returning apiserver as soon as it listens.
import { balancerProgramOf } from '../../../../domain/facts.ts';
import { HAPROXY_CLIENT_CERT_HINT } from '../../../../lint/balancer/health-checks.ts';
import { clusterFactsOfDescription, withClientCertificateAdvice } from '../../../../lint/cluster-facts.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { injectedFaults, probeSeriesOf } from '../../../timeline/scenario-view.ts';
import {
  API_DEPENDENT_SUBJECTS,
  apiClientSamples,
  type Cause,
  type CauseProof,
  hasViolationDuring,
  targetsHost,
} from '../cause.ts';

export const balancerUsesUnreadyApiserver: Cause = {
  name: 'balancer-uses-unready-apiserver',
  title: 'The load balancer uses a returning apiserver before it is ready',
  explanation:
    'An apiserver accepts connections some seconds before it can serve them. A balancer that does not request /readyz sends clients there at once, and one that prefers the fewest connections sends nearly all of them.',
  setting: 'health checks of the balancer',
  explains: API_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const { topology } = record.run;
    const program = balancerProgramOf(topology);
    if (!program || topology.cluster.balancer?.hungMs !== 'never') return undefined;
    const proof = earlyUses(record).find(({ sinceMs = 0, untilMs = 0 }) =>
      hasViolationDuring(result, { fromMs: sinceMs, toMs: untilMs }),
    );
    const check = 'request /readyz of each apiserver (option httpchk GET /readyz, and check-ssl verify none)';
    const remedy = withClientCertificateAdvice(
      program === 'nginx'
        ? `nginx has no health checks: replace it by HAProxy, and let that ${check}`
        : `Let HAProxy ${check}`,
      HAPROXY_CLIENT_CERT_HINT,
      clusterFactsOfDescription(topology),
    );
    return proof && { ...proof, remedy: `${remedy}.` };
  },
};

/** Finds the failed requests that a healed host answered while its apiserver also failed when it was asked directly. */
function earlyUses(record: ScenarioRecord): Omit<CauseProof, 'remedy'>[] {
  const direct = probeSeriesOf(record).filter(({ definition }) => definition.capability === 'apiserver');
  return injectedFaults(record).flatMap((fault) =>
    direct.flatMap(({ definition: { host = '' }, streaks }) => {
      const { healingMs } = fault;
      if (healingMs === undefined || !targetsHost(fault, host)) return [];
      const readyMs = streaks.find(
        ({ startMs, endMs = 0 }) => startMs < healingMs && endMs > healingMs,
      )?.endMs;
      if (readyMs === undefined) return [];
      const failed = apiClientSamples(record)
        .filter(
          ({ ok, answeredBy, atMs }) => !ok && answeredBy === host && atMs > healingMs && atMs < readyMs,
        )
        .map(({ atMs }) => atMs);
      if (failed.length === 0) return [];
      const sinceMs = Math.min(...failed);
      const steps = [
        { atMs: healingMs, text: `${fault.prepared.kind} on ${host} is healed` },
        {
          atMs: sinceMs,
          text: `the balancer sends clients to ${host}, where ${failed.length} requests fail`,
        },
        { atMs: readyMs, text: `the apiserver on ${host} is ready` },
      ];
      return { steps, sinceMs, untilMs: readyMs, effectMs: readyMs - sinceMs };
    }),
  );
}
