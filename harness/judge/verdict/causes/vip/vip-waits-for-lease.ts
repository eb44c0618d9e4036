// kube-vip: clients wait for the VIP until the lease of its lost holder has expired.
//
// Another host may take a lease only when it has not seen a renewal for the lease's duration (client-go, tools/leaderelection). A shorter
// lease has other drawbacks: see kube-vip-settings.ts.
import { TAKEOVER_ALLOWANCE_MS } from '../../../../domain/vrrp.ts';
import { formatDuration } from '../../../../util/text.ts';
import { leaseTakeoverMs } from '../../../../model/lease-election.ts';
import {
  apiRecoverySteps,
  type Cause,
  outagesOverUserLimit,
  targetsHost,
  injectionStep,
  VIP_DEPENDENT_SUBJECTS,
} from '../cause.ts';
import { faultThatEndedLease } from './kube-vip-lease.ts';

/** With its defaults, keepalived takes over after three adverts of 1 s, plus a skew time of less than 1 s. */
const KEEPALIVED_TAKEOVER_MS = 3 * 1_000 + 1_000 + TAKEOVER_ALLOWANCE_MS;

/** On a busy machine, the kernel's event about a new VIP holder can be recorded this late. */
const MAX_ADDRESS_EVENT_DELAY_MS = 1_000;

export const vipWaitsForLease: Cause = {
  name: 'vip-waits-for-lease',
  title: 'The VIP moves only when the lease of its lost holder has expired',
  explanation:
    'With kube-vip, the holder of a lease has the VIP. When the holder fails, other hosts wait until the lease expires, and no host serves clients meanwhile.',
  setting: 'lease of kube-vip',
  explains: VIP_DEPENDENT_SUBJECTS,
  prove(record, result) {
    const lease = record.run.topology.cluster.vip.lease;
    if (!lease || lease.isGuess) return undefined;
    const [wait] = result.vip.moves.flatMap(({ from, to, atMs }) => {
      const fault = faultThatEndedLease(record, atMs);
      const outage = outagesOverUserLimit(result).find(
        ({ startMs, endMs = Infinity }) => startMs < atMs && atMs <= endMs + MAX_ADDRESS_EVENT_DELAY_MS,
      );
      if (from === undefined || to === undefined || !outage || !fault || !targetsHost(fault, from)) return [];
      return [{ fault, outage, from, to, atMs }];
    });
    if (!wait) return undefined;
    const { fault, outage, from, to, atMs } = wait;
    const { startMs, endMs = atMs } = outage;
    return {
      steps: [
        injectionStep(
          fault,
          `${from}, which has the VIP, no longer renews its lease of ${lease.durationS} s`,
        ),
        { atMs: Math.min(atMs, endMs), text: `the lease has expired, and ${to} takes the VIP` },
        ...apiRecoverySteps(outage.endMs),
      ],
      remedy: `Let keepalived manage the VIP: with its defaults, another host takes it within ${formatDuration(KEEPALIVED_TAKEOVER_MS)} instead of ${formatDuration(leaseTakeoverMs(lease))}.`,
      effectMs: endMs - startMs,
      untilMs: atMs,
    };
  },
};
