// Sends requests to the Kubernetes API through the typed calls of @kubernetes/client-node. Raw paths are used only where the library has no
// call: for resources that differ between releases, such as the leases of v1.4.5, and for endpoints such as /readyz.
import type * as k8s from '@kubernetes/client-node';
import { type Page, readPages, withPage, withQuery } from '../domain/pages.ts';
import { HoldfastError } from '../util/errors.ts';
import type { Api, ApiAnswer } from './client.ts';

const PAGE = 250;

interface Groups {
  readonly core: k8s.CoreV1Api;
  readonly apps: k8s.AppsV1Api;
  readonly batch: k8s.BatchV1Api;
  readonly admission: k8s.AdmissionregistrationV1Api;
  readonly authorization: k8s.AuthorizationV1Api;
  readonly discovery: k8s.DiscoveryV1Api;
  readonly registration: k8s.ApiregistrationV1Api;
}

/** Thrown when the API responds with an error status. */
export class StatusError extends HoldfastError {
  readonly answer: ApiAnswer;

  constructor(method: string, path: string, answer: ApiAnswer) {
    super(`${method} ${path}: ${reasonOf(answer)}`);
    this.answer = answer;
  }
}

/** Returns a text such as "HTTP 403 nodes is forbidden: …". */
export function reasonOf(answer: ApiAnswer): string {
  return `HTTP ${answer.status} ${messageOf(answer).slice(0, 300)}`.trim();
}

/** Extracts the message of a Status object or the failed checks of a health endpoint, or else returns the whole body. */
export function messageOf({ body }: ApiAnswer): string {
  if (body.trimStart().startsWith('<'))
    return 'with a web page, such as a sign-in page, instead of an answer of the API';
  const [, quoted] = /"message": ?("(?:[^"\\]|\\.)*")/.exec(body) ?? [];
  return quoted === undefined
    ? (body.match(/^\[-\].*/gm)?.join(', ') ?? body.trim())
    : (JSON.parse(quoted) as string);
}

/**
 * @returns the response body
 * @throws StatusError unless the response is a success
 */
async function send(api: Api, method: string, path: string, body?: object): Promise<string> {
  const answer = await api.request(method, path, body);
  if (answer.status >= 200 && answer.status < 300 && !/^\s*<(!doctype|html)/i.test(answer.body))
    return answer.body;
  throw new StatusError(method, path, answer);
}

/**
 * Makes a typed call of @kubernetes/client-node over holdfast's own connection.
 * @throws StatusError unless the response is a success
 */
export async function call<T>(api: Api, ask: (groups: Groups) => Promise<T>): Promise<T> {
  // The library is imported on demand, because loading it takes a third of a second and many commands never call the API.
  const library = await import('./api-groups.ts');
  const httpApi = library.wrapHttpLibrary({
    send: async (request) => {
      const { pathname, search } = new URL(request.getUrl());
      const json = request.getBody();
      const body = typeof json === 'string' ? (JSON.parse(json) as object) : undefined;
      const text = await send(api, request.getHttpMethod(), `${pathname}${search}`, body);
      const content = { text: () => Promise.resolve(text), binary: () => Promise.resolve(Buffer.from(text)) };
      return new library.ResponseContext(200, { 'content-type': 'application/json' }, content);
    },
  });
  const baseServer = new library.ServerConfiguration('https://api', {});
  const configuration = library.createConfiguration({ baseServer, httpApi });
  return ask({
    core: new library.CoreV1Api(configuration),
    apps: new library.AppsV1Api(configuration),
    batch: new library.BatchV1Api(configuration),
    admission: new library.AdmissionregistrationV1Api(configuration),
    authorization: new library.AuthorizationV1Api(configuration),
    registration: new library.ApiregistrationV1Api(configuration),
    discovery: new library.DiscoveryV1Api(configuration),
  });
}

/** Returns a `catch` handler that turns the given HTTP statuses into undefined and rethrows all other errors. */
export function unless(...statuses: readonly number[]): (thrown: unknown) => undefined {
  return (thrown) => {
    if (thrown instanceof StatusError && statuses.includes(thrown.answer.status)) return undefined;
    throw thrown;
  };
}

type ListCall<T> = (
  groups: Groups,
  page: { readonly limit: number; readonly _continue?: string },
) => Promise<{ readonly items: readonly T[]; readonly metadata?: k8s.V1ListMeta }>;

/**
 * Lists all objects of a collection page by page, at one consistent revision.
 * @throws HoldfastError if the collection cannot be read completely
 */
export async function listAll<T>(api: Api, list: ListCall<T>, limit = PAGE): Promise<readonly T[]> {
  const { items } = await readPages<T>('a list', async (token) => {
    const page = { limit, ...(token !== undefined && { _continue: token }) };
    const found = await call(api, (groups) => list(groups, page)).catch(unless(410));
    return found
      ? { items: found.items, metadata: { continue: found.metadata?._continue ?? '' } }
      : 'expired';
  });
  return items;
}

export function listNodes(api: Api, labelSelector?: string): Promise<readonly k8s.V1Node[]> {
  return listAll(api, ({ core }, page) =>
    core.listNode({ ...page, ...(labelSelector && { labelSelector }) }),
  );
}

export function listPods(
  api: Api,
  which: k8s.CoreV1ApiListNamespacedPodRequest,
): Promise<readonly k8s.V1Pod[]> {
  return listAll(api, ({ core }, page) => core.listNamespacedPod({ ...which, ...page }));
}

/**
 * Sends a request to a raw path and parses the JSON response.
 * @throws StatusError unless the response is a success
 */
export async function sendTo<T>(api: Api, method: string, path: string, body?: object): Promise<T> {
  return JSON.parse(await send(api, method, path, body)) as T;
}

/** Returns the object at this path, or undefined if it does not exist. */
export function findAt<T>(api: Api, path: string): Promise<T | undefined> {
  return sendTo<T>(api, 'GET', path).catch(unless(404));
}

/**
 * Like `listAllPages`, but for a raw path.
 * @param keep reduces each object to the fields that are needed, so that only one full page is in memory
 */
export async function listAt<T, Kept = T>(
  api: Api,
  path: string,
  keep = (object: T): Kept => object as unknown as Kept,
): Promise<readonly Kept[]> {
  const { items } = await readPages<Kept>(path, async (token) => {
    const page = await sendTo<Page<T>>(api, 'GET', withPage(path, PAGE, token)).catch(unless(410));
    return page ? { ...page, items: (page.items ?? []).map((object) => keep(object)) } : 'expired';
  });
  return items;
}

export async function isListable(api: Api, path: string): Promise<boolean> {
  return (await api.request('GET', withPage(path, 1, undefined)).catch(() => undefined))?.status === 200;
}

/** Tests both listing and watching, because RBAC roles often allow only one of them. The test takes one second. */
export async function areWatchable(api: Api, paths: readonly string[]): Promise<boolean> {
  const trials = paths.map(async (path) => {
    const empty = withQuery(path, 'watch=1&timeoutSeconds=1&fieldSelector=metadata.name%3Dholdfast-none');
    const watch = (): Promise<ApiAnswer | undefined> => api.request('GET', empty).catch(() => undefined);
    return (await isListable(api, path)) && (await watch())?.status === 200;
  });
  return !(await Promise.all(trials)).includes(false);
}
