// keepalived: the VIP stays on a host that cannot serve clients, because of a setting that `holdfast lint` also finds.
import { formatDuration } from '../../../util/text.ts';
import { clusterFactsOfDescription } from '../../../lint/cluster-facts.ts';
import { applyAllVrrpRules } from '../../../lint/keepalived/instances.ts';
import { judgedPromises } from '../../promises/judged.ts';
import { vipHoldersAt } from '../../timelines/vip-view.ts';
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

export const vipDoesNotMove: Cause = {
  name: 'vip-does-not-move',
  title: 'The VIP stays on a host whose apiserver does not work',
  explanation:
    'keepalived moves the VIP only if a health check fails on its holder, and another host may then take it. Otherwise clients are sent to that host until it is repaired, although other apiservers work.',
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
    const findings = applyAllVrrpRules(
      phase.instances,
      undefined,
      clusterFactsOfDescription(record.run.topology),
    );
    const [finding] = STUCK_VIP_FINDING_IDS.flatMap((id) =>
      findings.filter((one) => one.id === id && (one.where === holder || !id.includes('check'))),
    );
    if (!finding) return undefined;
    const effectMs = phase.untilMs - open.startMs;
    return {
      steps: [
        injectionStep(phase.fault),
        { atMs: open.startMs, text: `requests to ${holder}, which has the VIP, fail` },
        { atMs: phase.untilMs, text: `${holder} still has the VIP: ${finding.what}` },
      ],
      remedy: `In keepalived.conf, ${finding.what}: ${finding.remedy}. Clients waited ${formatDuration(effectMs)}, until the repair.`,
      effectMs,
    };
  },
};
