// keepalived: the VIP stays on a host that cannot serve clients, because of a setting that `holdfast lint` also finds.
import type { LintFinding } from '../../../../domain/finding.ts';
import type { VrrpInstance } from '../../../../domain/vrrp.ts';
import type { ScenarioRecord } from '../../../../record/events.ts';
import { clusterFactsOfDescription } from '../../../../lint/cluster-facts.ts';
import { applyAllVrrpRules } from '../../../../lint/keepalived/instances.ts';
import { judgedPromises } from '../../../promise/judged.ts';
import { vipHoldersAt } from '../../../timeline/vip-view.ts';
import { type Cause, injectionStep, VIP_DEPENDENT_SUBJECTS } from '../cause.ts';

/** The ids of the lint findings that keep the VIP from moving, the most direct reason first. */
const STUCK_VIP_FINDING_IDS = [
  'no-check',
  'check-ignored',
  'owner-ignores-checks',
  'check-reversed',
  'weight-too-small',
  'weight-makes-equal',
  'nopreempt',
];

/** Returns the finding about keepalived.conf that explains why a failed check does not take the VIP from its holder. */
export function findStuckVipFinding(
  record: ScenarioRecord,
  instances: readonly VrrpInstance[],
  holder: string,
): LintFinding | undefined {
  const findings = applyAllVrrpRules(instances, undefined, clusterFactsOfDescription(record.run.topology));
  return STUCK_VIP_FINDING_IDS.flatMap((id) =>
    findings.filter((one) => one.id === id && (one.where === holder || !id.includes('check'))),
  )[0];
}

export const vipDoesNotMove: Cause = {
  name: 'vip-does-not-move',
  title: 'The VIP stays on a host whose apiserver does not work',
  explanation:
    'keepalived moves the VIP only if a health check fails on its holder, and another host may then take it. Otherwise clients are sent to that host until it is repaired, although other apiservers work.',
  setting: 'keepalived.conf',
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record) {
    const broken = judgedPromises(record).find(
      ({ part, verdict }) =>
        verdict === 'fail' && part.open && part.phase.predictions.some((one) => one.isAvoidable),
    );
    const { phase, open } = broken?.part ?? {};
    if (!phase?.fault || !open) return undefined;
    const [holder, rival] = vipHoldersAt(record, phase.untilMs);
    if (holder === undefined || rival !== undefined) return undefined;
    const finding = findStuckVipFinding(record, phase.instances, holder);
    if (!finding) return undefined;
    const effectMs = phase.untilMs - open.startMs;
    return {
      steps: [
        injectionStep(phase.fault),
        { atMs: open.startMs, text: `requests to ${holder}, which has the VIP, fail` },
        { atMs: phase.untilMs, text: `${holder} still has the VIP: ${finding.what}` },
      ],
      remedy: `In keepalived.conf, ${finding.what}: ${finding.remedy}.`,
      effectMs,
    };
  },
};
