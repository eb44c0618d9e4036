// What clients ask of an apiserver beyond its health. No question stores anything, and no value of a Secret is transferred.
import type * as k8s from '@kubernetes/client-node';
import { call, findAt, messageOf, reasonOf, unless } from '../../kube/calls.ts';
import type { Api, ApiAnswer, KubeClient } from '../../kube/client.ts';
import type { Answer } from '../../domain/inspection.ts';
import { minorOf } from '../../domain/versions.ts';
import { asError } from '../../util/errors.ts';
import { letTimePass } from '../../util/wait.ts';
import { isReady } from '../state/readiness.ts';
import { sampleOf } from './coverage.ts';

export interface Question extends Pick<Answer, 'kind' | 'about'> {
  readonly path: string;
  /** It is posted. */
  readonly body?: object;
  readonly accept?: string;
  /** What is wrong with an answer, if anything. Default: a status other than 2xx. */
  readonly problem?: (answer: ApiAnswer) => string | undefined;
  /** The nodes without which no apiserver could answer. */
  readonly nodes?: readonly string[];
}

/** Anonymous clients may not ask this, and all others may. */
export const LOGIN: Question = { kind: 'login', about: '', path: '/api' };

/**
 * The apiserver has to decrypt each Secret, and then sends a table of names, types and ages. Metadata would not do: `kubectl apply` copies
 * the values into an annotation.
 */
const SECRETS: Question = {
  kind: 'secret',
  about: '',
  path: '/api/v1/secrets?limit=250&includeObject=None',
  accept: 'application/json;as=Table;g=meta.k8s.io;v=v1',
};
/** Older apiservers refuse that table, and the oldest send whole Secrets instead. */
const TABLES_SINCE_MINOR = 15;

/** @returns undefined if the API is not known to answer it without the values */
export async function secretQuestion(api: Api): Promise<Question | undefined> {
  const version = await findAt<k8s.VersionInfo>(api, '/version');
  return minorOf(version?.gitVersion ?? '') >= TABLES_SINCE_MINOR ? SECRETS : undefined;
}

/** Their service accounts "default" usually have no rights. The API user of fixtures/access may only use the second. */
const NAMESPACES = ['kube-public', 'holdfast'];
/** The API issues no shorter tokens. */
const SHORTEST_S = 600;

/** Apiservers that disagree about an aggregated API mark it as available and unavailable in turn, for all of them. */
const REPEATS = 10;

/** Never rejects. */
export async function ask(client: Pick<KubeClient, 'requestOnce'>, question: Question): Promise<Answer> {
  const { kind, about, path, body, accept, problem = badStatus } = question;
  const method = body ? 'POST' : 'GET';
  const request = `${method} ${path}`;
  try {
    let answer = await client.requestOnce(method, path, body, accept);
    for (let left = REPEATS; left > 0 && answer.body.trim() === 'service unavailable'; left -= 1) {
      await letTimePass(100);
      answer = await client.requestOnce(method, path, body, accept);
    }
    const isForbidden =
      answer.status === 403 && /is forbidden: User |^forbidden: User /.test(messageOf(answer));
    const wrong = isForbidden ? reasonOf(answer) : problem(answer);
    if (wrong === undefined) return { kind, about, outcome: 'ok' };
    return { kind, about, outcome: isForbidden ? 'forbidden' : 'failed', detail: `${request}: ${wrong}` };
  } catch (thrown) {
    const [reason = ''] = asError(thrown).message.replace(`${request}: `, '').split('\n');
    const outcome = /certificate|altnames/i.test(reason) ? 'failed' : 'silent';
    return { kind, about, outcome, detail: `${request}: ${reason}` };
  }
}

function badStatus(answer: ApiAnswer): string | undefined {
  return answer.status < 300 ? undefined : reasonOf(answer);
}

/**
 * Lets an apiserver issue a token as for a pod. The API does not store it, and holdfast only in memory.
 * @returns undefined without the right to do so
 */
export async function tokenQuestion(issuer: string, api: Api, forMs = 0): Promise<Question | undefined> {
  const body = { spec: { audiences: [], expirationSeconds: SHORTEST_S + Math.ceil(forMs / 1000) } };
  for (const namespace of NAMESPACES) {
    const issued = await call(api, ({ core }) =>
      core.createNamespacedServiceAccountToken({ namespace, name: 'default', body }),
    ).catch(unless(401, 403, 404));
    if (!issued?.status) continue;
    return {
      kind: 'token',
      about: issuer,
      path: '/apis/authentication.k8s.io/v1/tokenreviews',
      body: { spec: { token: issued.status.token } },
      problem: (answer) => badStatus(answer) ?? rejectionIn(JSON.parse(answer.body) as k8s.V1TokenReview),
    };
  }
  return undefined;
}

function rejectionIn({ status }: k8s.V1TokenReview): string | undefined {
  return status?.authenticated ? undefined : (status?.error ?? 'not authenticated');
}

/** The way that logs, exec and port-forward take. */
export function kubeletQuestions(nodes: readonly k8s.V1Node[], most: number): readonly Question[] {
  const ready = nodes.filter(({ status }) => isReady(status));
  return sampleOf(ready, most).map(({ metadata: { name = '' } = {} }) => ({
    kind: 'kubelet',
    about: name,
    path: `/api/v1/nodes/${name}/proxy/healthz`,
    nodes: [name],
  }));
}
