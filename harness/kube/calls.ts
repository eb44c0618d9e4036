// Sends requests to the Kubernetes API through the typed calls of @kubernetes/client-node. Raw paths are used only where the library has no
// call: for resources that differ between releases, such as the leases of v1.4.5, and for endpoints such as /readyz.
import type * as k8s from '@kubernetes/client-node';
import { type ListPage, readAllPages, withPageQuery, withQuery } from '../domain/pages.ts';
import { HoldfastError } from '../util/errors.ts';
import type { KubeApi, KubeApiResponse } from './client.ts';

const DEFAULT_PAGE_SIZE = 250;

interface TypedApiClients {
  readonly core: k8s.CoreV1Api;
  readonly apps: k8s.AppsV1Api;
  readonly batch: k8s.BatchV1Api;
  readonly admission: k8s.AdmissionregistrationV1Api;
  readonly authorization: k8s.AuthorizationV1Api;
  readonly discovery: k8s.DiscoveryV1Api;
  readonly registration: k8s.ApiregistrationV1Api;
}

/** Thrown when the API responds with an error status. */
export class ApiStatusError extends HoldfastError {
  readonly answer: KubeApiResponse;

  constructor(method: string, path: string, answer: KubeApiResponse) {
    super(`${method} ${path}: ${describeApiResponse(answer)}`);
    this.answer = answer;
  }
}

/** Returns a text such as "HTTP 403 nodes is forbidden: …". */
export function describeApiResponse(answer: KubeApiResponse): string {
  return `HTTP ${answer.status} ${extractApiMessage(answer).slice(0, 300)}`.trim();
}

/** Extracts the message of a Status object or the failed checks of a health endpoint, or else returns the whole body. */
export function extractApiMessage({ body }: KubeApiResponse): string {
  if (body.trimStart().startsWith('<'))
    return 'with a web page, such as a sign-in page, instead of an answer of the API';
  const [, quoted] = /"message": ?("(?:[^"\\]|\\.)*")/.exec(body) ?? [];
  return quoted === undefined
    ? (body.match(/^\[-\].*/gm)?.join(', ') ?? body.trim())
    : (JSON.parse(quoted) as string);
}

/**
 * @returns the response body
 * @throws ApiStatusError unless the response is a success
 */
async function requestOrThrow(api: KubeApi, method: string, path: string, body?: object): Promise<string> {
  const answer = await api.request(method, path, body);
  if (answer.status >= 200 && answer.status < 300 && !/^\s*<(!doctype|html)/i.test(answer.body))
    return answer.body;
  throw new ApiStatusError(method, path, answer);
}

/**
 * Makes a typed call of @kubernetes/client-node over holdfast's own connection.
 * @throws ApiStatusError unless the response is a success
 */
export async function callTypedApi<T>(
  api: KubeApi,
  ask: (groups: TypedApiClients) => Promise<T>,
): Promise<T> {
  // The library is imported on demand, because loading it takes a third of a second and many commands never call the API.
  const library = await import('./api-groups.ts');
  const httpApi = library.wrapHttpLibrary({
    send: async (request) => {
      const { pathname, search } = new URL(request.getUrl());
      const json = request.getBody();
      const body = typeof json === 'string' ? (JSON.parse(json) as object) : undefined;
      const text = await requestOrThrow(api, request.getHttpMethod(), `${pathname}${search}`, body);
      const content = {
        text: () => Promise.resolve(text),
        binary: () => Promise.resolve(Buffer.from(text)),
        stream: () => null,
      };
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
export function ignoreHttpStatus(...statuses: readonly number[]): (thrown: unknown) => undefined {
  return (thrown) => {
    if (thrown instanceof ApiStatusError && statuses.includes(thrown.answer.status)) return undefined;
    throw thrown;
  };
}

type PagedListCall<T> = (
  groups: TypedApiClients,
  page: { readonly limit: number; readonly _continue?: string },
) => Promise<{ readonly items: readonly T[]; readonly metadata?: k8s.V1ListMeta }>;

/**
 * Lists all objects of a collection page by page, at one consistent revision.
 * @throws HoldfastError if the collection cannot be read completely
 */
export async function listAllPages<T>(
  api: KubeApi,
  list: PagedListCall<T>,
  limit = DEFAULT_PAGE_SIZE,
): Promise<readonly T[]> {
  const { items } = await readAllPages<T>('a list', async (token) => {
    const page = { limit, ...(token !== undefined && { _continue: token }) };
    const found = await callTypedApi(api, (groups) => list(groups, page)).catch(ignoreHttpStatus(410));
    return found
      ? { items: found.items, metadata: { continue: found.metadata?._continue ?? '' } }
      : 'expired';
  });
  return items;
}

export function listNodes(api: KubeApi, labelSelector?: string): Promise<readonly k8s.V1Node[]> {
  return listAllPages(api, ({ core }, page) =>
    core.listNode({ ...page, ...(labelSelector && { labelSelector }) }),
  );
}

export function listPods(
  api: KubeApi,
  which: k8s.CoreV1ApiListNamespacedPodRequest,
): Promise<readonly k8s.V1Pod[]> {
  return listAllPages(api, ({ core }, page) => core.listNamespacedPod({ ...which, ...page }));
}

/**
 * Sends a request to a raw path and parses the JSON response.
 * @throws ApiStatusError unless the response is a success
 */
export async function requestJson<T>(api: KubeApi, method: string, path: string, body?: object): Promise<T> {
  return JSON.parse(await requestOrThrow(api, method, path, body)) as T;
}

/** Returns the object at this path, or undefined if it does not exist. */
export function getObjectIfExists<T>(api: KubeApi, path: string): Promise<T | undefined> {
  return requestJson<T>(api, 'GET', path).catch(ignoreHttpStatus(404));
}

/**
 * Like `listAllPages`, but for a raw path.
 * @param keep reduces each object to the fields that are needed, so that only one full page is in memory
 */
export async function listObjectsAtPath<T, Kept = T>(
  api: KubeApi,
  path: string,
  keep = (object: T): Kept => object as unknown as Kept,
): Promise<readonly Kept[]> {
  const { items } = await readAllPages<Kept>(path, async (token) => {
    const page = await requestJson<ListPage<T>>(
      api,
      'GET',
      withPageQuery(path, DEFAULT_PAGE_SIZE, token),
    ).catch(ignoreHttpStatus(410));
    return page ? { ...page, items: (page.items ?? []).map((object) => keep(object)) } : 'expired';
  });
  return items;
}

export async function isListable(api: KubeApi, path: string): Promise<boolean> {
  return (await api.request('GET', withPageQuery(path, 1, undefined)).catch(() => undefined))?.status === 200;
}

/** Tests both listing and watching, because RBAC roles often allow only one of them. The test takes one second. */
export async function areWatchable(api: KubeApi, paths: readonly string[]): Promise<boolean> {
  const trials = paths.map(async (path) => {
    const empty = withQuery(path, 'watch=1&timeoutSeconds=1&fieldSelector=metadata.name%3Dholdfast-none');
    const watch = (): Promise<KubeApiResponse | undefined> =>
      api.request('GET', empty).catch(() => undefined);
    return (await isListable(api, path)) && (await watch())?.status === 200;
  });
  return !(await Promise.all(trials)).includes(false);
}
