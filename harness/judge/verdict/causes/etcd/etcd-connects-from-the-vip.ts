// An etcd member loses its leader when the VIP moves, because their connection used the VIP as its source address.
//
// A VIP with a longer prefix than its network adds a more specific route, which new connections to other control-plane nodes take.
import { ETCD_PEER_PORT } from '../../../../domain/ports.ts';
import type { ScenarioRecord, VipAddressEvent } from '../../../../record/events.ts';
import { eventsOfType, recordEndMs } from '../../../timeline/scenario-view.ts';
import {
  type Cause,
  faultsDuring,
  hasViolationDuring,
  logLineStep,
  type CauseProof,
  proofSpan,
  VIP_DEPENDENT_SUBJECTS,
  vipReleases,
} from '../cause.ts';
import { vipNetmaskRemedy } from '../vip/mask.ts';

/** Time for an etcd member to miss its leader, plus the time until holdfast next polls that member. */
const LEADER_LOSS_DETECTION_MS = 4_000;

export const etcdConnectsFromTheVip: Cause = {
  name: 'etcd-connects-from-the-vip',
  title: 'Members of etcd lose each other when the VIP moves',
  explanation:
    'The mask of the VIP makes it the source address of connections that its holder opens to the other masters. They break when the VIP moves, and a member of etcd then no longer hears its leader.',
  consequences: ['slow-health-check', 'hanging-health-check', 'brief-takeover'],
  setting: 'keepalived.conf',
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    return vipReleases(record)
      .flatMap((release) => proveLeaderLossAfterRelease(record, release) ?? [])
      .find((proof) => hasViolationDuring(result, proofSpan(proof)));
  },
};

function proveLeaderLossAfterRelease(
  record: ScenarioRecord,
  { host, atMs: releasedMs }: VipAddressEvent,
): CauseProof | undefined {
  const { vip } = record.run.topology;
  const reports = eventsOfType(record.events, 'etcd.member').filter(({ atMs }) => atMs > releasedMs);
  const lost = reports.find(
    ({ leaderId, atMs }) => leaderId === undefined && atMs < releasedMs + LEADER_LOSS_DETECTION_MS,
  );
  const fromVip = new RegExp(`tcp ${vip.address.replaceAll('.', '\\.')}:\\d+->[\\d.]+:${ETCD_PEER_PORT}\\b`);
  const line = record.logs?.lines.find(
    (one) => one.host === host && one.program === 'etcd' && one.atMs > releasedMs && fromVip.test(one.text),
  );
  if (!lost || !line) return undefined;
  // A fault can move the VIP and take away etcd's leader at the same time, which proves nothing about source addresses.
  if (faultsDuring(record, { fromMs: lost.atMs, toMs: lost.atMs }).length > 0) return undefined;
  const led = reports.find(
    (one) => one.host === lost.host && one.atMs > lost.atMs && one.leaderId !== undefined,
  );
  return {
    steps: [
      { atMs: releasedMs, text: `${host} gives up the VIP` },
      { atMs: lost.atMs, text: `etcd on ${lost.host} has lost its leader` },
      logLineStep(line),
    ],
    remedy: vipNetmaskRemedy(vip),
    effectMs: (led?.atMs ?? recordEndMs(record)) - releasedMs,
  };
}
