// keepalived: the VIP stays for seconds on a host whose apiserver has stopped.
//
// The health check must fail several times before it lowers the priority, and the next host then waits for three adverts
// (keepalived.conf(5), vrrp_script; RFC 3768, section 6.4.2).
import { hasVrrp } from '../../../../domain/facts.ts';
import {
  type Design,
  presentSettingValues,
  changesThatLowerTo,
  formatSettingValue,
  applySettingChanges,
} from '../../../../domain/topology/settings.ts';
import { effectivePriority } from '../../../../domain/vrrp.ts';
import type { ScenarioRecord, VrrpAdvert } from '../../../../record/events.ts';
import { isApiClientSeries } from '../../../../record/live-state.ts';
import { formatDuration } from '../../../../util/text.ts';
import { impact } from '../../../../model/impact.ts';
import type { OutageResult, ScenarioResult, VipMove } from '../../../result/result.ts';
import { eventsOfType, vrrpInstancesAt } from '../../../timeline/scenario-view.ts';
import {
  apiRecoverySteps,
  type Cause,
  damageDuring,
  hasViolationDuring,
  outageSpan,
  VIP_DEPENDENT_SUBJECTS,
} from '../cause.ts';

/** Two probes notice the same event within this time of each other. */
const SAME_EVENT_TOLERANCE_MS = 3_000;
/** A busy host may overrun its keepalived timers by this much. */
const TIMER_OVERRUN_TOLERANCE_MS = 1_000;

export const slowHealthCheck: Cause = {
  name: 'slow-health-check',
  title: 'The VIP stays too long on a host whose apiserver has stopped',
  explanation:
    'keepalived moves the VIP only after its health check has failed several times and the next host has missed three adverts. Until then, clients are sent to a host that cannot serve them.',
  setting: 'interval, fall and timeout of vrrp_script',
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const [delay] = hasVrrp(record.run.topology)
      ? result.vip.moves.flatMap((move) => healthCheckDelays(record, result, move))
      : [];
    const remedy = delay && fasterHealthCheckRemedy(record, delay, 'killed');
    if (!remedy) return undefined;
    const { outage, lowered, from, to, movedMs } = delay;
    const { startMs, endMs = movedMs } = outage;
    if (!hasViolationDuring(result, { fromMs: startMs, toMs: endMs })) return undefined;
    return {
      steps: [
        { atMs: startMs, text: `the apiserver on ${from}, which has the VIP, stops answering` },
        {
          atMs: lowered.atMs,
          text: `its health check has failed: ${from} lowers its priority to ${lowered.priority}`,
        },
        { atMs: movedMs, text: `${to} takes the VIP` },
        ...apiRecoverySteps(outage.endMs),
      ],
      remedy,
      effectMs: endMs - startMs,
      untilMs: movedMs,
    };
  },
};

interface HealthCheckDelay {
  /** The outage that API clients saw. */
  readonly outage: OutageResult;
  readonly lowered: VrrpAdvert;
  readonly from: string;
  readonly to: string;
  readonly movedMs: number;
}

/**
 * Describes how the health check delayed a move of the VIP. Empty unless clients waited from the failure of the holder's apiserver until
 * that move.
 */
function healthCheckDelays(
  record: ScenarioRecord,
  result: ScenarioResult,
  move: VipMove,
): HealthCheckDelay[] {
  const { from, to, atMs: movedMs } = move;
  const { probes, outages } = result;
  const client = probes.find(isApiClientSeries);
  const apiserver = probes.find(({ capability, host }) => capability === 'apiserver' && host === from);
  const during = (name: string | undefined): OutageResult | undefined =>
    outages.find(
      ({ probe, startMs, endMs = Infinity }) => probe === name && startMs < movedMs && endMs >= movedMs,
    );
  const [outage, ended] = [during(client?.name), during(apiserver?.name)];
  if (from === undefined || to === undefined || !outage || !ended) return [];
  // The apiserver of a slow host has not stopped, and passes some checks (test/fixtures/runs/cases/holder-with-slow-disk.jsonl.gz).
  if (damageDuring(record, outageSpan(outage)).impairment(from) !== undefined) return [];
  // If clients failed while the apiserver still answered, the outage has another cause
  // (test/fixtures/runs/cases/holder-with-expired-certificate.jsonl.gz).
  if (ended.startMs > outage.startMs + SAME_EVENT_TOLERANCE_MS) return [];
  const design = { topology: record.run.topology, instances: vrrpInstancesAt(record, movedMs) ?? [] };
  // Shorter timers do not help if the failover took longer than the current timers allow
  // (test/fixtures/runs/cases/holder-without-bandwidth.jsonl.gz).
  if (movedMs - outage.startMs > predictedApiOutageMs(design, from, 'paused') + TIMER_OVERRUN_TOLERANCE_MS)
    return [];
  const instance = design.instances.find(({ host }) => host === from);
  const lowered = eventsOfType(record.events, 'vrrp.advert').find(
    ({ atMs, host, priority }) =>
      host === from &&
      atMs > outage.startMs &&
      atMs <= movedMs &&
      instance !== undefined &&
      priority < effectivePriority(instance),
  );
  return lowered ? [{ outage, lowered, from, to, movedMs }] : [];
}

/** How the apiserver failed. A paused apiserver still accepts connections, so health checks wait for their timeout. */
type ApiserverFailureMode = 'killed' | 'paused';

/** Returns the longest API outage that the design allows when the VIP holder's apiserver fails. */
function predictedApiOutageMs(
  { topology, instances }: Design,
  holder: string,
  how: ApiserverFailureMode,
): number {
  const effect = { processesDown: [{ host: holder, process: 'kube-apiserver', how }] } as const;
  const [api] = impact({ design: topology, vrrp: instances, holder }, [effect], ['api']);
  return api?.transitionMs ?? 0;
}

const FAST_KEEPALIVED_TIMERS = {
  'keepalived.advertInterval': 1,
  'keepalived.check.interval': 1,
  'keepalived.check.fall': 2,
} as const;

/** Returns a remedy with shorter keepalived timers, or undefined if they would not move the VIP off the host `from` any sooner. */
export function fasterHealthCheckRemedy(
  record: ScenarioRecord,
  { from, movedMs }: Pick<HealthCheckDelay, 'from' | 'movedMs'>,
  how: ApiserverFailureMode,
): string | undefined {
  const { topology } = record.run;
  const now = { topology, instances: vrrpInstancesAt(record, movedMs) ?? [] };
  const changes = changesThatLowerTo(FAST_KEEPALIVED_TIMERS, now);
  const beforeMs = predictedApiOutageMs(now, from, how);
  const afterMs = predictedApiOutageMs(applySettingChanges(now, changes), from, how);
  if (afterMs >= beforeMs) return undefined;
  const settings = changes.map(({ name, text }) => {
    const present = presentSettingValues(now, name).map((value) => formatSettingValue(name, value));
    return `${text} (now ${present.join(' and ')})`;
  });
  const change = `--change ${changes.map(({ text }) => text).join(',')}`;
  // All hosts must change together, because VRRP 2 discards adverts with a different interval (RFC 3768, section 7.1).
  const reloadWarning = changes.some(({ name }) => name === 'keepalived.advertInterval')
    ? 'Reload keepalived on all hosts at once: while their advert intervals differ, several hold the VIP. '
    : '';
  const run = `holdfast run ${record.started.scenario}`;
  const withChange = topology.cluster.isLab
    ? `To try it: ${run} ${change}`
    : `For the lines to change: ${run} --cluster ${topology.name} ${change}`;
  const command = topology.userFiles
    ? 'To try it, edit your keepalived.conf and run the scenario again.'
    : withChange;
  return `Set ${settings.join(', ')}: the VIP then leaves such a host within ${formatDuration(afterMs)} instead of ${formatDuration(beforeMs)}. ${reloadWarning}${command}`;
}
