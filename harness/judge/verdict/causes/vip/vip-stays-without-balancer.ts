// The VIP stays on a host whose HAProxy or nginx is down or hangs, although another host has a working one.
import { programOfCommand } from '../../../../config/keepalived/keepalived-scripts.ts';
import { balancerPortOf, hasVrrp } from '../../../../domain/facts.ts';
import { effectivePriority } from '../../../../domain/vrrp.ts';
import { clusterFactsOfDescription, withClientCertificateAdvice } from '../../../../lint/cluster-facts.ts';
import { CURL_CLIENT_CERT_HINT } from '../../../../lint/keepalived/requests.ts';
import {
  balancerCheckKind,
  checkedBalancerOn,
  noticesLostBalancer,
} from '../../../../model/balancer-checks.ts';
import { lostBalancerOn } from '../../../../model/control-plane.ts';
import { damageFromFaults } from '../../../../model/damage.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { formatNameList } from '../../../../util/text.ts';
import {
  eventsOfType,
  injectedFaults,
  recordEndMs,
  vrrpInstancesAt,
} from '../../../timeline/scenario-view.ts';
import type { Span } from '../../../timeline/span.ts';
import { vipHoldersAt } from '../../../timeline/vip-view.ts';
import { apiClientSamples, type Cause, injectionStep, VIP_DEPENDENT_SUBJECTS } from '../cause.ts';
import { findStuckVipFinding } from './vip-does-not-move.ts';

export const vipStaysWithoutBalancer: Cause = {
  name: 'vip-stays-without-balancer',
  title: 'The VIP stays on a host whose load balancer does not work',
  explanation:
    'The VIP moves only if a health check fails on its holder. If no check notices the loss of HAProxy or nginx, clients are sent to that host until it is repaired, although all apiservers work.',
  setting: 'check of keepalived',
  explains: VIP_DEPENDENT_SUBJECTS,
  consequences: ['vip-does-not-move'],
  prove(record) {
    const [proof] = injectedFaults(record).flatMap((fault) => {
      const time = { fromMs: fault.injected.toMs, toMs: fault.healingMs ?? recordEndMs(record) };
      const [holder = '', rival] = vipHoldersAt(record, time.toMs);
      const lost = lostBalancerOn(record.run.topology, damageFromFaults(fault), holder);
      const samples = apiClientSamples(record).filter(
        ({ atMs, durationMs }) => atMs >= time.fromMs && atMs + durationMs < time.toMs,
      );
      const [first] = samples;
      if (!lost || rival !== undefined || !first || samples.some(({ ok }) => ok)) return [];
      const reason = whyVipStays(record, holder, lost.how === 'paused', time);
      if (!reason) return [];
      const effectMs = time.toMs - first.atMs;
      return {
        steps: [
          injectionStep(fault, `${lost.process} ${lost.how === 'paused' ? 'hangs' : 'is down'}`),
          { atMs: first.atMs, text: `requests to ${holder}, which has the VIP, fail` },
          { atMs: time.toMs, text: `${holder} still has the VIP: ${reason.what}` },
        ],
        sinceMs: fault.injected.fromMs,
        remedy: `${reason.remedy}.`,
        effectMs,
      };
    });
    return proof;
  },
};

function whyVipStays(
  record: ScenarioRecord,
  holder: string,
  isPaused: boolean,
  time: Span,
): { readonly what: string; readonly remedy: string } | undefined {
  const { topology } = record.run;
  const balancer = checkedBalancerOn(topology, holder);
  if (!balancer) return undefined;
  const { program } = balancer;
  const request = withClientCertificateAdvice(
    `request https://127.0.0.1:${balancerPortOf(topology)}/readyz with curl -fk`,
    CURL_CLIENT_CERT_HINT,
    clusterFactsOfDescription(topology),
  );
  if (!hasVrrp(topology)) {
    const what = `${topology.cluster.vip.by} does not check ${program}`;
    return { what, remedy: `Let keepalived manage the VIP, and let its check ${request}` };
  }
  const instances = vrrpInstancesAt(record, time.fromMs) ?? [];
  const instance = instances.find(({ host }) => host === holder);
  if (!instance) return undefined;
  const checks = [
    ...instance.trackScripts,
    ...(instance.otherChecks ?? []).filter(({ kind }) => kind === 'process'),
  ];
  const noticed = checks.map((check) => noticesLostBalancer(balancerCheckKind(check, balancer), isPaused));
  const isBlind = checks.length > 0 && noticed.every((one) => one === false);
  const finding = isBlind ? undefined : findStuckVipFinding(record, instances, holder);
  if (finding)
    return { what: finding.what, remedy: `In keepalived.conf, ${finding.what}: ${finding.remedy}` };
  // If the commands of a check do not show what it tests, the adverts prove that it still succeeded when it should have failed.
  const dueMs = Math.max(
    ...instance.trackScripts.map(({ intervalS, timeoutS, fall }) => 1000 * (intervalS + timeoutS) * fall),
  );
  const last = eventsOfType(record.events, 'vrrp.advert').findLast(
    ({ host, atMs }) => host === holder && atMs > time.fromMs + dueMs && atMs <= time.toMs,
  );
  if (checks.length === 0 || (!isBlind && last?.priority !== effectivePriority(instance))) return undefined;
  const names = formatNameList(
    checks.map((check) =>
      'kind' in check
        ? `vrrp_track_process ${check.name}`
        : `vrrp_script ${check.name} (${check.content === undefined ? check.command : programOfCommand(check.command)})`,
    ),
  );
  const what = `${names} ${checks.length === 1 ? 'does' : 'do'} not notice that ${program} ${isPaused ? 'hangs' : 'is down'}`;
  return { what, remedy: `In keepalived.conf, ${what}: let a script ${request}` };
}
