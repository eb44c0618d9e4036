// Validates the arguments of `lab.probe()`.
import { inspect } from 'node:util';
import { defineFunctionProbe } from '../../measure/probes/user-probes.ts';
import type { ProbeDefinition } from '../../record/events.ts';
import { UsageError } from '../../util/errors.ts';
import { PROBE_DURATION_KEYS, withDurationsInMs } from '../options/durations.ts';
import { type RequestOf, requireValidOptions } from '../options/request.ts';
import { durationUpTo } from '../options/values.ts';
import type { ProbeCadenceKeys } from '../options/yaml-keys.ts';

const PROBE_OPTIONS = { intervalMs: durationUpTo('60s', '20ms'), timeoutMs: durationUpTo('60s', '100ms') };

export type LabProbeOptions = ProbeCadenceKeys & RequestOf<typeof PROBE_OPTIONS>;

/**
 * @param taken the names that limits can have as their subject already
 * @throws UsageError for an invalid argument
 */
export function definitionOfFunction(
  [name, call, options]: readonly [name: unknown, call: unknown, options: unknown],
  taken: readonly string[],
): ProbeDefinition {
  if (typeof name !== 'string' || typeof call !== 'function')
    throw new UsageError(
      "lab.probe(): expected a name and a function, as in probe('orders', () => shop.placeOrder())",
    );
  if (typeof options !== 'object' || options === null)
    throw new UsageError(`lab.probe(): expected options such as { every: '500ms' }, not ${inspect(options)}`);
  const cadence = withDurationsInMs('lab.probe()', options, PROBE_DURATION_KEYS);
  requireValidOptions('lab.probe', PROBE_OPTIONS, cadence, PROBE_DURATION_KEYS);
  if (taken.includes(name))
    throw new UsageError(
      `lab.probe(): the lab has a probe with the name ${name} already; choose another name`,
    );
  return defineFunctionProbe(name, cadence);
}
