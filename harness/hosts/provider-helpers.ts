// Helpers that several providers share.
import { asError, UsageError } from '../util/errors.ts';
import type { Host } from './host.ts';

/** @throws UsageError that lists the available hosts */
export function requireHostByName(name: string, hosts: readonly Host[], observer: Host): Host {
  const found = [...hosts, observer].find((one) => one.name === name);
  if (found) return found;
  throw new UsageError(`the lab has no host ${name}`, {
    hint: `available hosts: ${hosts.map((one) => one.name).join(', ')}`,
  });
}

/**
 * Removes an incomplete lab.
 * @returns the error to throw: the original failure, combined with the error of the removal if that failed too
 */
export async function removeIncompleteLab(failure: Error, remove: () => Promise<unknown>): Promise<Error> {
  try {
    await remove();
    return failure;
  } catch (thrown) {
    return new AggregateError(
      [failure, asError(thrown)],
      `${failure.message}; removing the incomplete lab failed too`,
    );
  }
}
