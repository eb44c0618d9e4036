// Decides which checks of the apiservers are repeated, so that a lost request is no defect, and dropped packets show as an error.
import type { ApiserverTestResult } from '../../domain/inspection.ts';
import type { ApiserverCheck } from './apiserver-checks.ts';

/** The number of concurrent requests to each apiserver. */
export const SOCKETS_PER_APISERVER = 8;
/** The timeout for TLS handshakes and for retries of failed requests. */
export const LONG_REQUEST_TIMEOUT_MS = 5_000;
/** An apiserver gives up on a webhook or a connection attempt after at most 30 s, and on a dead HTTP/2 connection after 45 s. */
const FORWARDED_REQUEST_TIMEOUT_MS = 50_000;

/** The results of one apiserver, in the order of the checks. Empty if it was not asked. */
type Answers = readonly ApiserverTestResult[];

/** Sends checks to the apiserver with this index. */
export type CheckSender = (
  server: number,
  checks: readonly ApiserverCheck[],
  how: { readonly timeoutMs: number; readonly sockets: number },
) => Promise<Answers>;

interface Attempt {
  readonly check: ApiserverCheck;
  readonly outcome: ApiserverTestResult['outcome'];
  readonly isPassedElsewhere: boolean;
  /** All results of the same apiserver. */
  readonly own: Answers;
}

function isSuspicious({ check, outcome, isPassedElsewhere, own }: Attempt): boolean {
  // If other requests also got no response, a kubelet's timeout may be caused by the connection to the apiserver.
  const isSlow = own.some((one) => one.kind !== 'kubelet' && one.outcome === 'silent');
  return isPassedElsewhere || (outcome === 'silent' && (isSlow || !check.nodes));
}

/**
 * The wait is in vain if the apiserver does not even answer by itself. A kubelet that is silent everywhere is not worth it either, because
 * no failover would change that.
 */
function awaitsOwnError({ check, outcome, isPassedElsewhere, own }: Attempt): boolean {
  const isResponsive = own.some((one) => one.kind === 'login' && one.outcome === 'ok');
  const isForwarded = check.nodes !== undefined;
  return (
    outcome === 'silent' && isForwarded && isResponsive && (isPassedElsewhere || check.kind !== 'kubelet')
  );
}

/**
 * First repeats the suspicious checks with a longer timeout. Then waits for the apiserver's own result of each forwarded request that is
 * still silent. That comes second, because a busy apiserver may have missed all of the first attempt.
 */
export async function retryFailedChecks(
  send: CheckSender,
  checks: readonly ApiserverCheck[],
  first: readonly Answers[],
): Promise<readonly Answers[]> {
  const retry = (
    all: readonly Answers[],
    isDue: (attempt: Attempt) => boolean,
    how: Parameters<CheckSender>[2],
  ): Promise<readonly Answers[]> =>
    Promise.all(
      all.map(async (own, server) => {
        const due = checks.filter((check, index) => {
          const { outcome = 'ok' } = own[index] ?? {};
          const isPassedElsewhere = all.some((answers) => answers[index]?.outcome === 'ok');
          return outcome !== 'ok' && isDue({ check, outcome, isPassedElsewhere, own });
        });
        const again = due.length === 0 ? [] : await send(server, due, how);
        return checks.flatMap((check, index) => again[due.indexOf(check)] ?? own[index] ?? []);
      }),
    );
  const second = await retry(first, isSuspicious, {
    timeoutMs: LONG_REQUEST_TIMEOUT_MS,
    sockets: SOCKETS_PER_APISERVER,
  });
  return retry(second, awaitsOwnError, { timeoutMs: FORWARDED_REQUEST_TIMEOUT_MS, sockets: checks.length });
}
