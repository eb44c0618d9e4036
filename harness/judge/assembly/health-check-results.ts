// The results of keepalived's and HAProxy's own health checks in one scenario.
import type { ScenarioRecord } from '../../record/events.ts';
import type { ScenarioResult } from '../result/result.ts';
import { healthCheckHistories } from '../timeline/health-checks.ts';
import { findRefutations } from '../verdict/user-files/refutations.ts';

export function healthCheckResults(
  record: ScenarioRecord,
): Pick<ScenarioResult, 'healthChecks' | 'refutations'> {
  const healthChecks = healthCheckHistories(record);
  const refutations = record.run.lint ? findRefutations(record) : [];
  return {
    ...(healthChecks.length > 0 && { healthChecks }),
    ...(refutations.length > 0 && { refutations }),
  };
}
