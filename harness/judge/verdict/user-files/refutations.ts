// Finds measurements that contradict what a rule of lint has guessed from the text of a check script.
import { lostBalancerOn } from '../../../model/control-plane.ts';
import { damageFromFaults } from '../../../model/damage.ts';
import type { ScenarioRecord } from '../../../record/events.ts';
import type { HealthCheckHistory } from '../../../record/health-checks.ts';
import {
  baselineEndMs,
  injectedFaults,
  latestVrrpInstances,
  probeSeriesOf,
  vrrpInstancesAt,
} from '../../timeline/scenario-view.ts';
import { healthCheckHistories, statesDuring } from '../../timeline/health-checks.ts';
import type { Span } from '../../timeline/span.ts';
import { vipHoldersAt } from '../../timeline/vip-view.ts';
import type { Refutation } from '../../result/user-files.ts';

type Found = readonly [rules: readonly string[], what: string];

/** These rules claim that a check fails on a healthy host. */
const ALWAYS_FAILING_RULES = ['check-refused', 'check-insecure-port'];

export function findRefutations(record: ScenarioRecord): Refutation[] {
  return healthCheckHistories(record)
    .filter(({ program }) => program === 'keepalived')
    .flatMap((history) => {
      const { host, name: script } = history;
      const beforeMs = baselineEndMs(record) ?? Infinity;
      // Only a check that succeeds on a healthy host proves anything by failing.
      if (history.changes.findLast(({ atMs }) => atMs <= beforeMs)?.state !== 'up') return [];
      const found: Found[] = [
        [ALWAYS_FAILING_RULES, 'succeeded before the fault'],
        ...noticedFaults(record, history),
      ];
      const hosts = hostsWithSameScript(record, history);
      return found.flatMap(([rules, what]) =>
        rules.map((id) => ({ id, hosts, script, proof: `vrrp_script ${script} on ${host} ${what}` })),
      );
    });
}

/** A scenario tests the check of one host. That counts for the others if their scripts differ only in their own name and address. */
function hostsWithSameScript(record: ScenarioRecord, { host, name }: HealthCheckHistory): string[] {
  const texts = latestVrrpInstances(record.events).flatMap((instance) =>
    instance.trackScripts
      .filter((script) => script.name === name)
      .map(({ command, content = '' }) => ({
        host: instance.host,
        text: `${command}\n${content}`.replaceAll(instance.address, '').replaceAll(instance.host, ''),
      })),
  );
  const own = texts.find((one) => one.host === host)?.text;
  return texts.filter(({ text }) => text === own).map((one) => one.host);
}

/** A check that fails during several faults may have noticed any of them, so only single faults count. */
function noticedFaults(record: ScenarioRecord, history: HealthCheckHistory): Found[] {
  const { host } = history;
  const faults = injectedFaults(record);
  return faults.flatMap((fault): Found[] => {
    const time = { fromMs: fault.injected.fromMs, toMs: fault.healingMs ?? -Infinity };
    const isAlone = faults.every(
      (one) => one === fault || one.beganMs > time.toMs || (one.healed?.atMs ?? Infinity) < time.fromMs,
    );
    const states = statesDuring(history, time);
    const last = states.at(-1);
    if (!isAlone || states[0]?.state !== 'up' || last?.state !== 'down') return [];
    const damage = damageFromFaults(fault);
    const apiserver = damage.lostProcess(host, 'kube-apiserver');
    const balancer = lostBalancerOn(record.run.topology, damage, host);
    const candidates: readonly (Found | false)[] = [
      [['check-without-shell'], `failed during ${fault.prepared.kind}`],
      apiserver?.how === 'paused' && [['check-proves-little'], 'failed while its apiserver hung'],
      balancer !== undefined &&
        !apiserver && [['check-ignores-balancer'], 'failed while its load balancer was down'],
      answersWithErrors(record, host, { fromMs: states[1]?.atMs ?? last.atMs, toMs: time.toMs }) && [
        ['check-ignores-errors'],
        'failed while its apiserver answered with errors',
      ],
      staysFailedWithoutVip(record, history, { fromMs: last.atMs, toMs: time.toMs }) && [
        ['check-only-on-holder'],
        'failed while its host did not have the VIP',
      ],
    ];
    return candidates.filter((one) => one !== false);
  });
}

/** Behind a balancer, a request also fails because no server is left. */
function answersWithErrors(record: ScenarioRecord, host: string, { fromMs, toMs }: Span): boolean {
  const samples = probeSeriesOf(record)
    .filter(({ definition }) => definition.capability === 'apiserver' && definition.host === host)
    .flatMap((series) =>
      series.samples.filter(({ atMs, durationMs }) => atMs >= fromMs && atMs + durationMs < toMs),
    );
  return (
    !record.run.topology.cluster.balancer &&
    samples.length > 0 &&
    samples.every(({ failure }) => failure === 'status')
  );
}

/** A check that runs only on the holder succeeds again `rise` intervals after its host has lost the VIP. */
function staysFailedWithoutVip(
  record: ScenarioRecord,
  { host, name }: HealthCheckHistory,
  down: Span,
): boolean {
  const script = vrrpInstancesAt(record, down.fromMs)
    ?.find((one) => one.host === host)
    ?.trackScripts.find((one) => one.name === name);
  if (!script) return false;
  const fromMs = down.toMs - 1000 * (script.rise + 1) * (script.intervalS + script.timeoutS);
  const hasMoved = record.events.some(
    (one) => one.type === 'vip.address' && one.host === host && one.atMs > fromMs && one.atMs < down.toMs,
  );
  return fromMs >= down.fromMs && !hasMoved && !vipHoldersAt(record, fromMs).includes(host);
}
