// Validation of a fault's parameters, which also fills in the defaults.
import { UsageError } from '../util/errors.ts';
import { unknownNameError } from '../util/suggest.ts';
import type { Fault, FaultParams, FaultParameter } from './fault.ts';

type FaultParamValue = FaultParams[string];

/**
 * @param given values from a scenario, or text from the command line
 * @throws UsageError for an unknown, missing or invalid parameter
 */
export function resolveFaultParams(
  fault: Pick<Fault, 'name' | 'parameters'>,
  given: FaultParams,
): FaultParams {
  const known = fault.parameters ?? {};
  for (const name of Object.keys(given)) {
    if (!(name in known)) throw unknownNameError(`parameter of ${fault.name}`, name, Object.keys(known));
  }
  return Object.fromEntries(
    Object.entries(known).map(([name, parameter]) => {
      const value = given[name] ?? parameter.default;
      if (value === undefined) {
        throw new UsageError(`${fault.name}: missing parameter ${name} (${parameter.summary})`);
      }
      return [name, parseParamValue(`${fault.name}: invalid ${name}`, parameter, value)];
    }),
  );
}

/** Validates one value. Text from the command line is converted if the parameter is a number or a boolean. */
function parseParamValue(
  errorPrefix: string,
  parameter: FaultParameter,
  given: FaultParamValue,
): FaultParamValue {
  const { values, min, max } = parameter;
  const text = String(given).trim();
  let expected = values?.join(', ') ?? '';
  if (min !== undefined && max !== undefined) {
    if (text !== '' && Number(text) >= min && Number(text) <= max) return Number(text);
    expected = `a number from ${min} to ${max}`;
  } else if (typeof parameter.default === 'boolean') {
    if (text === 'true' || text === 'false') return text === 'true';
    expected = 'true or false';
  } else if (!values || values.includes(String(given))) {
    return given;
  }
  throw new UsageError(`${errorPrefix} "${String(given)}": expected ${expected}`);
}
