// Retries requests to a mirror after connection problems, but not after invalid responses.
import pRetry, { AbortError } from 'p-retry';
import { asError, EnvironmentError, UsageError } from '../../../util/errors.ts';

export interface RetryOptions {
  readonly retries: number;
  readonly signal: AbortSignal;
  readonly onFailure: (text: string) => void;
}

/** @param where the URL or path, which is added to errors that do not include it */
export async function withRetries<T>(
  where: string,
  { retries, signal, onFailure }: RetryOptions,
  work: () => Promise<T>,
): Promise<T> {
  const attempt = async (): Promise<T> => {
    try {
      return await work();
    } catch (thrown) {
      signal.throwIfAborted();
      // A UsageError means that the file is wrong or missing, which a retry would not change.
      if (thrown instanceof UsageError) throw new AbortError(thrown);
      if (thrown instanceof EnvironmentError) throw thrown;
      // p-retry does not retry after a TypeError, which fetch throws for network errors.
      throw new EnvironmentError(`${where}: ${asError(thrown).message}`, { cause: asError(thrown) });
    }
  };
  return pRetry(attempt, {
    retries,
    minTimeout: 500,
    maxTimeout: 5000,
    signal,
    onFailedAttempt: ({ error }) => onFailure(`${error.message}; retrying`),
  });
}
