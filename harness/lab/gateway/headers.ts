// Reads the headers of a request or an answer, which the gateway keeps as they were written.
import type { HeaderList } from './inside/protocol.ts';

/** Returns the headers by their names in lower case. The values of a repeated header are joined. */
export function headersByName(headers: HeaderList): Readonly<Record<string, string | undefined>> {
  const groups = Map.groupBy(headers, ([name]) => name.toLowerCase());
  return Object.fromEntries(
    [...groups].map(([name, same]) => [name, same.map(([, value]) => value).join(', ')]),
  );
}

export function withoutHeaders(headers: HeaderList, names: RegExp): HeaderList {
  return headers.filter(([name]) => !names.test(name.toLowerCase()));
}

/** @param text bytes from the head of a request or an answer, in which an address is UTF-8 */
export function parseAddress(text: string, base?: URL): URL | undefined {
  return URL.parse(Buffer.from(text, 'latin1').toString(), base?.href) ?? undefined;
}

export const REDIRECT_STATUSES: readonly number[] = [301, 302, 303, 307, 308];
