// Numbers on the command lines of the tests.
import { UsageError } from '../../harness/util/errors.ts';

/** @throws UsageError */
export function wholeNumber(flag: string, text: string, least = 0): number {
  if (/^\d{1,9}$/.test(text) && Number(text) >= least) return Number(text);
  throw new UsageError(`${flag} ${text}: expected a whole number from ${least} to 999999999`);
}
