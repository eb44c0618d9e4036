// A load balancer keeps sending new connections to an apiserver that does not serve. A check that only connects misses two failures: the
// kernel accepts connections for a program that hangs, and an apiserver without etcd still answers.
import { hasVipHolder } from '../../../../domain/facts.ts';
import { HAPROXY_CLIENT_CERT_HINT } from '../../../../lint/balancer/health-checks.ts';
import {
  clusterFactsOfDescription,
  SLOW_CHECK_THRESHOLD_MS,
  withClientCertificateAdvice,
} from '../../../../lint/cluster-facts.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../../../record/capabilities.ts';
import type { Sample, ScenarioRecord } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import {
  type InjectedFault,
  injectedFaults,
  recordEndMs,
  probeSeriesOf,
} from '../../../timeline/scenario-view.ts';
import { healthCheckHistories, statesDuring } from '../../../timeline/health-checks.ts';
import { type Span, spansOverlap } from '../../../timeline/span.ts';
import { vipHoldersAt } from '../../../timeline/vip-view.ts';
import {
  API_DEPENDENT_SUBJECTS,
  type Cause,
  apiClientSamples,
  outagesOverUserLimit,
  hasViolationDuring,
  targetsHost,
  injectionStep,
  type CauseProof,
  outageSpan,
  type ProofStep,
} from '../cause.ts';

/**
 * Requests must still fail in this last part of the fault. It is long because a probe can miss one server of a round-robin balancer for
 * seconds.
 */
const FAULT_END_WINDOW_MS = 20_000;
/** The threshold is below one seventh, the share of requests that one of seven apiservers gets. */
const MIN_FAILED_REQUEST_SHARE = 0.1;

export const balancerKeepsLostServer: Cause = {
  name: 'balancer-keeps-lost-server',
  title: 'The load balancer keeps using an apiserver that fails',
  explanation:
    'A check that only connects succeeds for an apiserver that hangs or has no etcd. Its share of the requests then fails until it is repaired.',
  setting: 'health checks of the balancer',
  explains: [...API_DEPENDENT_SUBJECTS, 'survivor'],
  isReportedWithinLimits: true,
  prove(record, result) {
    const { topology } = record.run;
    const { balancer, vip } = topology.cluster;
    if (!balancer && (hasVipHolder(topology) || vip.bgp)) return undefined;
    const forbidden = outagesOverUserLimit(result).map(outageSpan);
    const [proof] = injectedFaults(record).flatMap((fault) => {
      const time = { fromMs: fault.injected.toMs, toMs: fault.healingMs ?? recordEndMs(record) };
      const matters =
        result.verdict === 'pass' ||
        hasViolationDuring(result, time) ||
        forbidden.some((span) => spansOverlap(span, time));
      return matters ? proveLostServerInUse(time.toMs, record, fault) : [];
    });
    const remedy = withClientCertificateAdvice(
      `${balancer?.program === 'nginx' ? 'nginx has no health checks, so replace it. ' : ''}Let the load balancer request /readyz of each apiserver every few seconds (HAProxy: option httpchk GET /readyz, and check-ssl verify none)`,
      HAPROXY_CLIENT_CERT_HINT,
      clusterFactsOfDescription(topology),
    );
    return proof && { ...proof, remedy: `${remedy}. ${proof.remedy}` };
  },
};

function proveLostServerInUse(toMs: number, record: ScenarioRecord, fault: InjectedFault): CauseProof[] {
  const since = (fromMs: number): readonly Sample[] =>
    apiClientSamples(record).filter(({ atMs, durationMs }) => atMs >= fromMs && atMs + durationMs < toMs);
  const lateMs = toMs - FAULT_END_WINDOW_MS;
  const late = since(lateMs);
  const failed = late.filter(({ ok }) => !ok);
  const last = failed.at(-1);
  if (!last || failed.length < MIN_FAILED_REQUEST_SHARE * late.length || failed.length === late.length)
    return [];
  const down = probeSeriesOf(record).flatMap(({ definition: { capability, host = '' }, outages }) => {
    const own = capability === 'apiserver' ? outages : [];
    return own
      .filter(({ startMs, lastFailedMs }) => startMs < toMs && lastFailedMs >= lateMs)
      .map(({ startMs, endMs = Infinity }) => ({ host, startMs, endMs }));
  });
  const lost = down.find(
    ({ startMs, endMs }) => startMs < lateMs - SLOW_CHECK_THRESHOLD_MS && endMs > last.atMs,
  );
  const suspects = [...down.map(({ host }) => host), ...failed.flatMap(({ answeredBy }) => answeredBy ?? [])];
  if (!lost || !suspects.every((host) => targetsHost(fault, host))) return [];
  const all = since(lost.startMs);
  const failures = all.filter(({ ok }) => !ok).length;
  const share = `${failures} of ${all.length}`;
  // Behind a round-robin balancer, another probe can still fail after this probe's last failure
  // (test/fixtures/runs/cases/balancer-takes-turns.jsonl.gz).
  const lastMs = probeSeriesOf(record)
    .filter(
      ({ definition }) =>
        CAPABILITIES_THROUGH_VIP.has(definition.capability) && definition.connection === 'new',
    )
    .flatMap(({ samples }) => samples.findLast(({ ok, atMs }) => !ok && atMs < toMs) ?? [])
    .reduce((latestMs, { atMs }) => Math.max(latestMs, atMs), last.atMs);
  const steps = [
    injectionStep(fault),
    { atMs: lost.startMs, text: `the apiserver of ${lost.host} fails when it is asked directly` },
    ...stillUsedSteps(record, lost.host, { fromMs: lost.startMs, toMs: lastMs }),
    {
      atMs: lastMs,
      text: `new connections still fail (${share} since then), while the other apiservers serve`,
    },
  ];
  const effectMs = lastMs - lost.startMs;
  const remedy = `${Math.round((100 * failures) / all.length)} % of new connections failed for ${formatDuration(effectMs)}.`;
  return [{ steps, effectMs, remedy, untilMs: toMs }];
}

/** Returns a step if the log of the holder's HAProxy shows that it never marked the server down. */
function stillUsedSteps(record: ScenarioRecord, server: string, time: Span): ProofStep[] {
  const holders = vipHoldersAt(record, time.toMs);
  return healthCheckHistories(record)
    .filter((one) => one.server === server && holders.includes(one.host))
    .filter((one) => statesDuring(one, time).every(({ state }) => state === 'up'))
    .map(({ host, name }) => ({ atMs: time.toMs, text: `HAProxy on ${host} has not marked ${name} down` }));
}
