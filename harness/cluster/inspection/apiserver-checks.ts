// Requests that check what clients need from an apiserver, beyond its health endpoint. No check stores anything or transfers the value of a
// Secret.
import type * as k8s from '@kubernetes/client-node';
import {
  callTypedApi,
  getObjectIfExists,
  extractApiMessage,
  describeApiResponse,
  ignoreHttpStatus,
} from '../../kube/calls.ts';
import type { KubeApi, KubeApiResponse, KubeClient } from '../../kube/client.ts';
import type { ApiserverTestResult } from '../../domain/inspection.ts';
import { minorVersionOf } from '../../domain/versions.ts';
import { asError, HoldfastError } from '../../util/errors.ts';
import { sleepFor } from '../../util/wait.ts';
import { hasReadyCondition } from '../state/readiness.ts';
import { evenlySpacedSample } from './coverage.ts';

export interface ApiserverCheck extends Pick<ApiserverTestResult, 'kind' | 'about'> {
  readonly path: string;
  /** If a body is given, the request is a POST; otherwise it is a GET. */
  readonly body?: object;
  readonly accept?: string;
  /** Returns what is wrong with a response, or undefined if it is fine. By default, any status other than 2xx is a problem. */
  readonly problem?: (answer: KubeApiResponse) => string | undefined;
  /** Set if the apiserver forwards the request: the nodes that serve it. If they are down, the request fails on every apiserver. */
  readonly nodes?: readonly string[];
}

/** Checks authentication: every authenticated client may read /api, and anonymous clients may not. */
export const AUTHENTICATION_CHECK: ApiserverCheck = { kind: 'login', about: '', path: '/api' };

/**
 * Checks that the apiserver can decrypt Secrets. It must decrypt each Secret, but returns only a table of names, types and ages. Requesting
 * metadata would leak values, because `kubectl apply` copies them into an annotation.
 */
const SECRET_DECRYPTION_CHECK: ApiserverCheck = {
  kind: 'secret',
  about: '',
  path: '/api/v1/secrets?limit=250&includeObject=None',
  accept: 'application/json;as=Table;g=meta.k8s.io;v=v1',
};
/** Apiservers before v1.15 reject a request for a Table, and the oldest return whole Secrets instead. */
const MIN_MINOR_WITH_TABLES = 15;

/** Returns the check for Secrets, or undefined if this Kubernetes version might include their values in the response. */
export async function secretCheckIfSupported(api: KubeApi): Promise<ApiserverCheck | undefined> {
  const version = await getObjectIfExists<k8s.VersionInfo>(api, '/version');
  return minorVersionOf(version?.gitVersion ?? '') >= MIN_MINOR_WITH_TABLES
    ? SECRET_DECRYPTION_CHECK
    : undefined;
}

/**
 * Tokens are requested for the `default` service account of these namespaces, which usually has no permissions. The API user in
 * fixtures/access may use only the `holdfast` namespace.
 */
const TOKEN_NAMESPACES = ['kube-public', 'holdfast'];
/** The shortest token lifetime that the API accepts. */
const MIN_TOKEN_LIFETIME_S = 600;

/**
 * "service unavailable" is retried, because apiservers that disagree about an aggregated API keep toggling its availability for the whole
 * cluster.
 */
const MAX_UNAVAILABLE_RETRIES = 10;

/** Sends the request of a check. Errors are returned as the outcome and never thrown. */
export async function runApiserverCheck(
  client: Pick<KubeClient, 'requestOnce'>,
  question: ApiserverCheck,
): Promise<ApiserverTestResult> {
  const { kind, about, path, body, accept, problem = httpStatusProblem } = question;
  const method = body ? 'POST' : 'GET';
  const request = `${method} ${path}`;
  try {
    let answer = await client.requestOnce(method, path, body, accept);
    for (
      let left = MAX_UNAVAILABLE_RETRIES;
      left > 0 && answer.body.trim() === 'service unavailable';
      left -= 1
    ) {
      await sleepFor(100);
      answer = await client.requestOnce(method, path, body, accept);
    }
    const isForbidden =
      answer.status === 403 && /is forbidden: User |^forbidden: User /.test(extractApiMessage(answer));
    if (hasGivenUp(question, answer))
      return { kind, about, outcome: 'silent', detail: `${request}: ${describeApiResponse(answer)}` };
    const wrong = isForbidden ? describeApiResponse(answer) : problem(answer);
    if (wrong === undefined) return { kind, about, outcome: 'ok' };
    return { kind, about, outcome: isForbidden ? 'forbidden' : 'failed', detail: `${request}: ${wrong}` };
  } catch (thrown) {
    const [reason = ''] = asError(thrown).message.split('\n');
    // The message of a timeout already names the request.
    if (isRequestTimeout(thrown)) return { kind, about, outcome: 'silent', detail: reason };
    const outcome = /certificate|altnames/i.test(reason) ? 'failed' : 'silent';
    return { kind, about, outcome, detail: `${request}: ${reason}` };
  }
}

/**
 * Whether the apiserver shed the request (429), or ran out of time itself (504) or in etcd. A forwarded request that it rejects with another
 * status has failed, as it would for any client. A certificate has passed its check before any response.
 */
function hasGivenUp({ kind, nodes }: ApiserverCheck, answer: KubeApiResponse): boolean {
  if (kind.endsWith('certificate')) return false;
  if (answer.status === 429 || answer.status === 504) return true;
  const isOwnError = nodes === undefined && answer.status >= 500;
  return isOwnError && /request timed out|deadline exceeded|too many requests/i.test(answer.body);
}

/** The client aborts a request at its timeout. Node.js reports that as ABORT_ERR, or as ECONNRESET if the response has begun. */
export function isRequestTimeout(thrown: unknown): boolean {
  if (!(thrown instanceof HoldfastError)) return false;
  const { code } = asError(thrown.cause) as NodeJS.ErrnoException;
  return code === 'ABORT_ERR' || code === 'ECONNRESET';
}

function httpStatusProblem(answer: KubeApiResponse): string | undefined {
  return answer.status < 300 ? undefined : describeApiResponse(answer);
}

/**
 * Requests a service account token from one apiserver, and returns a check that reviews this token. The API does not store the token, and
 * holdfast keeps it in memory only.
 * @returns undefined if the user may not request tokens
 */
export async function createTokenCheck(
  issuer: string,
  api: KubeApi,
  forMs = 0,
): Promise<ApiserverCheck | undefined> {
  const body = { spec: { audiences: [], expirationSeconds: MIN_TOKEN_LIFETIME_S + Math.ceil(forMs / 1000) } };
  for (const namespace of TOKEN_NAMESPACES) {
    const issued = await callTypedApi(api, ({ core }) =>
      core.createNamespacedServiceAccountToken({ namespace, name: 'default', body }),
    ).catch(ignoreHttpStatus(401, 403, 404));
    if (!issued?.status) continue;
    return {
      kind: 'token',
      about: issuer,
      path: '/apis/authentication.k8s.io/v1/tokenreviews',
      body: { spec: { token: issued.status.token } },
      problem: (answer) =>
        httpStatusProblem(answer) ?? tokenReviewError(JSON.parse(answer.body) as k8s.V1TokenReview),
    };
  }
  return undefined;
}

function tokenReviewError({ status }: k8s.V1TokenReview): string | undefined {
  return status?.authenticated ? undefined : (status?.error ?? 'not authenticated');
}

/** Builds checks of the apiserver's connection to kubelets, which `kubectl logs`, `exec` and `port-forward` use. */
export function kubeletProxyChecks(
  nodes: readonly k8s.V1Node[],
  maxCount: number,
): readonly ApiserverCheck[] {
  const ready = nodes.filter(({ status }) => hasReadyCondition(status));
  return evenlySpacedSample(ready, maxCount).map(({ metadata: { name = '' } = {} }) => ({
    kind: 'kubelet',
    about: name,
    path: `/api/v1/nodes/${name}/proxy/healthz`,
    nodes: [name],
  }));
}
