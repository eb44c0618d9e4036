// Allows for moves of the VIP that the loss of an apiserver causes, although a load balancer hides that loss from its clients in the end.
import { masterDownMs, type VrrpInstance } from '../../domain/vrrp.ts';
import { balancerCheckKind, checkedBalancerOn } from '../../model/balancer-checks.ts';
import { balancerDetectionMs } from '../../model/control-plane.ts';
import { controlPlaneUnderEffects } from '../../model/impact.ts';
import { sumOfTermsMs } from '../../model/time-limit.ts';
import { vipHandoverTerms } from '../../model/worst-case.ts';
import { CAPABILITIES_THROUGH_VIP } from '../../record/capabilities.ts';
import { recordedCluster } from './expectations/recorded-cluster.ts';
import { eventsOfType } from '../timeline/scenario-view.ts';
import { windowAfter } from '../timeline/window.ts';
import type { OutageAllowance, PromiseContext } from './promise.ts';

/**
 * keepalived's check is a client of the balancer too, and may be sent to the lost apiserver until the balancer has noticed the loss. The
 * VIP then leaves a healthy host and returns, and each move breaks the open connections
 * (test/fixtures/runs/cases/check-reaches-lost-apiserver.jsonl.gz). Only recorded moves count, and only until the checks must have settled.
 */
export function allowancesForChecksThroughBalancer({
  record,
  phase,
  series,
}: PromiseContext): readonly OutageAllowance[] {
  const { topology } = record.run;
  if (phase.kind !== 'fault' || !CAPABILITIES_THROUGH_VIP.has(series.definition.capability)) return [];
  const targets = phase.inForce.flatMap(({ prepared }) => prepared.target.split(','));
  const exposed = phase.instances.filter(({ host, trackScripts }) => {
    const balancer = checkedBalancerOn(topology, host);
    const isClient = trackScripts.some(
      (script) => balancer && ['answer', 'request', 'unknown'].includes(balancerCheckKind(script, balancer)),
    );
    return isClient && !targets.includes(host);
  });
  if (exposed.length === 0) return [];
  const effects = phase.inForce.flatMap(({ effect }) => effect ?? []);
  const noticeMs = balancerDetectionMs(
    controlPlaneUnderEffects({ ...recordedCluster(record), vrrp: phase.instances }, effects),
  );
  if (noticeMs === 0 || noticeMs === Infinity) return [];
  const settledMs = phase.since.toMs + noticeMs + Math.max(...exposed.map(moveAndReturnMs));
  const releases = eventsOfType(record.events, 'vip.address').filter(
    ({ host, present, source, atMs }) =>
      !present &&
      source === 'event' &&
      exposed.some((one) => one.host === host) &&
      atMs >= phase.since.fromMs &&
      atMs <= Math.min(settledMs, phase.untilMs),
  );
  const terms = vipHandoverTerms(phase.instances);
  const windows = releases.map(({ atMs }) => windowAfter(atMs, sumOfTermsMs(terms)));
  const because = "keepalived's check may reach the lost apiserver through the balancer, and move the VIP";
  return [{ terms, windows, because, isHandover: true }];
}

/** Returns the time from the start of the last failing check until its host has the VIP again. */
function moveAndReturnMs(instance: VrrpInstance): number {
  const checksMs = instance.trackScripts.map(
    ({ intervalS, timeoutS, rise }) => 1000 * (timeoutS + intervalS * rise),
  );
  return Math.max(...checksMs) + masterDownMs(instance);
}
