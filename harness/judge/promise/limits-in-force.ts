// Decides which of the user's limits apply to a scenario.
import type { ProbedCapability, ScenarioRecord } from '../../record/events.ts';
import { memoize } from '../../util/memoize.ts';
import { matchesWildcard } from '../../util/text.ts';
import { faultSetsOf } from '../timeline/fault-sets.ts';
import { isLossOfOnePlace } from '../timeline/fault-labels.ts';
import { limitAppliesTo, parseLimit, SINGLE_FAILURES, type UserLimit, DEFAULT_LIMIT } from './limits.ts';
import type { ScenarioResult } from '../result/result.ts';

export const limitsInForce = memoize(
  (record: ScenarioRecord): readonly UserLimit[] =>
    (record.started.limits ?? [])
      .map(parseLimit)
      .filter(({ scenarios = ['*'] }) =>
        scenarios.some((name) =>
          name === SINGLE_FAILURES
            ? hasOnlySingleFailures(record)
            : matchesWildcard(record.started.scenario, name),
        ),
      ),
  ({ events }) => events.length,
);

/**
 * Whether each set of faults takes away one host, one program or one zone. A host that is only slow or loses packets is not gone. What the
 * model predicts must not count, or a worse design would escape the limit. A change that is applied may cost no more than such a failure.
 */
function hasOnlySingleFailures(record: ScenarioRecord): boolean {
  return faultSetsOf(record).every(
    ({ faults, losses }) =>
      (faults.length === 0 ? record.started.applies !== undefined : isLossOfOnePlace(losses)) &&
      faults.every(({ effect }) => !effect?.impaired?.length),
  );
}

/** Users expect a limit on `api` to cover reads and writes, so the result lists those that have none. */
export function limitFieldsOf(
  record: ScenarioRecord,
): Pick<ScenarioResult, 'limits' | 'hasDefaultLimit' | 'leftOutOfLimits'> {
  const limits = limitsInForce(record);
  const has = (capability: ProbedCapability): boolean =>
    limits.some(({ subject }) => limitAppliesTo(subject, { name: capability, capability }));
  const open = has('api') ? (['api-read', 'api-write'] as const).filter((one) => !has(one)) : [];
  return {
    ...(limits.length > 0 && { limits: limits.map(({ text }) => text) }),
    ...(record.started.hasDefaultLimit &&
      limits.some(({ text }) => text === DEFAULT_LIMIT) && { hasDefaultLimit: true }),
    ...(open.length > 0 && { leftOutOfLimits: open }),
  };
}
