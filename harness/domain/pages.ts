// Reads lists of the Kubernetes API page by page, because one answer with thousands of objects keeps an apiserver busy for seconds.

/** A list that expires more often than this takes too long. */
const RESTARTS_MAX = 3;

export interface Page<T> {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items?: readonly T[];
}

export interface List<T> {
  /** From which a watch continues. */
  readonly version: string;
  readonly items: readonly T[];
}

/**
 * All pages belong to one version. If the server no longer has it, the list starts again.
 * @param what for errors
 * @param read gets the first page, or the one of a token; "expired" for HTTP status 410
 */
export async function readPages<T>(
  what: string,
  read: (token?: string) => Promise<Page<T> | 'expired'>,
): Promise<List<T>> {
  for (let restarts = 0; restarts <= RESTARTS_MAX; restarts += 1) {
    const items: T[] = [];
    for (let page = await read(); page !== 'expired'; page = await read(page.metadata.continue)) {
      for (const item of page.items ?? []) items.push(item);
      if (!page.metadata?.continue) return { version: page.metadata?.resourceVersion ?? '', items };
    }
  }
  throw new Error(`${what}: the list expired ${RESTARTS_MAX + 1} times before it was complete`);
}

/** @param path of the collection, with or without a query */
export function withPage(path: string, limit: number, token?: string): string {
  return withQuery(
    path,
    `limit=${limit}${token === undefined ? '' : `&continue=${encodeURIComponent(token)}`}`,
  );
}

export function withQuery(path: string, query: string): string {
  return `${path}${path.includes('?') ? '&' : '?'}${query}`;
}
