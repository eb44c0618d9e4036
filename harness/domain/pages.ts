// Reads Kubernetes API lists page by page, because one response with thousands of objects keeps an apiserver busy for seconds.

/** How often a list is restarted after its continue token has expired, before holdfast gives up. */
const MAX_LIST_RESTARTS = 3;

export interface ListPage<T> {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items?: readonly T[];
}

export interface VersionedList<T> {
  /** The list's resourceVersion, from which a watch can continue. */
  readonly version: string;
  readonly items: readonly T[];
}

/**
 * Reads all pages of one resource version. If that version expires on the server, the list starts again.
 * @param what the name of the list, for error messages
 * @param read fetches the first page, or the page for a continue token. It returns "expired" for HTTP status 410.
 */
export async function readAllPages<T>(
  what: string,
  read: (token?: string) => Promise<ListPage<T> | 'expired'>,
): Promise<VersionedList<T>> {
  for (let restarts = 0; restarts <= MAX_LIST_RESTARTS; restarts += 1) {
    const items: T[] = [];
    for (let page = await read(); page !== 'expired'; page = await read(page.metadata.continue)) {
      for (const item of page.items ?? []) items.push(item);
      if (!page.metadata?.continue) return { version: page.metadata?.resourceVersion ?? '', items };
    }
  }
  throw new Error(`${what}: the list expired ${MAX_LIST_RESTARTS + 1} times before it was complete`);
}

/**
 * Adds the query parameters that request one page.
 * @param path the API path of the collection, with or without a query
 */
export function withPageQuery(path: string, limit: number, token?: string): string {
  return withQuery(
    path,
    `limit=${limit}${token === undefined ? '' : `&continue=${encodeURIComponent(token)}`}`,
  );
}

export function withQuery(path: string, query: string): string {
  return `${path}${path.includes('?') ? '&' : '?'}${query}`;
}
