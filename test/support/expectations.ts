// What the model predicts for a healthy cluster.
import { impact } from '../../harness/model/impact.ts';
import type { CapabilityPrediction } from '../../harness/model/prediction.ts';
import type { Description } from '../../harness/domain/description.ts';
import type { VrrpInstance } from '../../harness/domain/vrrp.ts';
import type { FaultEffect } from '../../harness/record/events.ts';

export function expectationsOf(
  design: Description,
  vrrp: readonly VrrpInstance[],
  effects: readonly FaultEffect[],
  holder?: string,
  etcdLeader?: string,
): readonly CapabilityPrediction[] {
  return impact({ design, vrrp, holder, etcdLeader }, effects);
}
