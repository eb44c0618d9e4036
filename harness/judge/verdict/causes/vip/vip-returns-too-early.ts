// keepalived: a host that was cut off for a few seconds takes the VIP back before its apiserver has reached etcd again.
//
// The host became master while it heard no adverts, so preempt_delay does not apply. Its health check has not failed yet, so its first
// advert has the full priority, and the working holder gives way (test/fixtures/runs/cases/vip-returns-too-early.jsonl.gz).
import { hasVrrp, isApiServedByVipHolder } from '../../../../domain/facts.ts';
import { effectivePriority, type VrrpInstance } from '../../../../domain/vrrp.ts';
import { MAX_ETCD_CHECK_DELAY_MS } from '../../../../model/timers.ts';
import type { ScenarioRecord, VipAddressEvent } from '../../../../record/events.ts';
import { formatDuration } from '../../../../util/text.ts';
import {
  eventsOfType,
  injectedFaults,
  probeSeriesOf,
  vrrpInstancesAt,
} from '../../../timeline/scenario-view.ts';
import { vipHoldersAt } from '../../../timeline/vip-view.ts';
import {
  API_DEPENDENT_SUBJECTS,
  type Cause,
  type CauseProof,
  findHealthyApiserverHost,
  hasViolationDuring,
  injectionStep,
  proofSpan,
  targetsHost,
  vipReleases,
} from '../cause.ts';

/** The advert and the release that it causes are recorded on different hosts, within this time. */
const ADVERT_TO_RELEASE_MS = 500;

export const vipReturnsTooEarly: Cause = {
  name: 'vip-returns-too-early',
  title: 'A host takes the VIP back before its apiserver works again',
  explanation:
    'The host was cut off so briefly that its health check had not failed yet. When its link returns, it takes the VIP from the working holder, while its apiserver still waits for etcd.',
  setting: 'keepalived.conf',
  explains: API_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const { topology } = record.run;
    if (!hasVrrp(topology) || !isApiServedByVipHolder(topology)) return undefined;
    return vipReleases(record)
      .flatMap((release) => proveEarlyReturn(record, release) ?? [])
      .findLast((proof) => hasViolationDuring(result, proofSpan(proof)));
  },
};

function proveEarlyReturn(
  record: ScenarioRecord,
  { host: loser, atMs }: VipAddressEvent,
): CauseProof | undefined {
  const [host = ''] = vipHoldersAt(record, atMs - 1).filter((one) => one !== loser);
  const fault = injectedFaults(record).findLast((one) => targetsHost(one, host) && one.beganMs < atMs);
  const instance = vrrpInstancesAt(record, atMs)?.find((one) => one.host === host);
  const advert = eventsOfType(record.events, 'vrrp.advert').find(
    (one) => one.host === host && Math.abs(one.atMs - atMs) <= ADVERT_TO_RELEASE_MS,
  );
  if (!fault || !instance || advert?.priority !== effectivePriority(instance)) return undefined;
  const { samples = [] } =
    probeSeriesOf(record).find(
      ({ definition }) => definition.capability === 'apiserver' && definition.host === host,
    ) ?? {};
  const workedMs = samples.findLast((one) => one.ok && one.atMs <= atMs)?.atMs ?? -Infinity;
  const readyMs = samples.find((one) => one.ok && one.atMs > atMs)?.atMs ?? Infinity;
  const hasErrors = samples.some((one) => one.failure === 'status' && one.atMs > atMs && one.atMs < readyMs);
  // A check that has had time to fail and did not is another weakness, and so is an apiserver that stays down.
  const isBrief = Math.max(atMs - workedMs, readyMs - atMs) <= checkDelayMs(instance);
  if (!hasErrors || !isBrief || !findHealthyApiserverHost(record, { fromMs: atMs, toMs: readyMs }, [loser]))
    return undefined;
  return {
    steps: [
      injectionStep(fault),
      { atMs, text: `${host} is back with its full priority, and ${loser} gives up the VIP` },
      { atMs: readyMs, text: `the apiserver on ${host} is ready` },
    ],
    remedy: `Put a load balancer behind the VIP, so that clients use the other apiservers meanwhile. Requests failed for ${formatDuration(readyMs - atMs)}.`,
    effectMs: readyMs - atMs,
    sinceMs: atMs,
  };
}

/** Returns how long the instance's slowest check can take to notice that the apiserver has lost etcd. */
function checkDelayMs({ trackScripts }: VrrpInstance): number {
  const delaysS = trackScripts.map(({ intervalS, fall, timeoutS }) => intervalS * fall + timeoutS);
  return delaysS.length === 0 ? 0 : MAX_ETCD_CHECK_DELAY_MS + 1000 * Math.max(...delaysS);
}
