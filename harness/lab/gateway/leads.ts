// The addresses to which a download site has sent the lab's clients, by a redirect or a mirror list. The lab may download from these too.
import { unescape } from 'node:querystring';
import { headersByName, parseAddress } from './headers.ts';
import type { AnswerHead } from './inside/protocol.ts';
import type { DownloadRecord } from './record.ts';

/** After a redirect of one of these files, apt and Git ask the new place for the rest of the repository. */
const FIRST_FILE_PATTERN = /(?:(?:(?<=\/)dists\/.+\/)?(?<=\/)(?:In)?Release|(?<=\/)info\/refs)$/;
/** A mirror list has one address on each line, and a metalink has them in elements named url. */
const MIRROR_PATTERN = /(?:^|<url\b[^>]*>)[ \t]*(https?:\/\/[^\s<]+)/gm;

/** Clients encode an address in their own way before they follow it. */
const pathOf = ({ origin, pathname }: URL): string => `${origin}${unescape(pathname)}`;
const addressOf = (url: URL): string => `${pathOf(url)}${unescape(url.search)}`;

export function isMirrorList({ hostname, pathname }: URL): boolean {
  return /(^|[/.])(mirror[.-]?list|metalink)($|[/.])|\/mirrors\.txt$/.test(`${hostname}${pathname}`);
}

export class Leads {
  readonly #addresses = new Set<string>();
  /** Any address that begins with one of these, or with one of the mirrors, is allowed. */
  readonly #folders = new Set<string>();
  readonly #mirrors = new Set<string>();

  /** @param earlier the downloads of the lab before this gateway started. dnf keeps a mirror list on the host, and does not ask for it again. */
  constructor(earlier: readonly DownloadRecord[] = []) {
    for (const { url, onMirror } of earlier) {
      const address = unescape(url);
      if (onMirror && address.endsWith(onMirror)) this.#mirrors.add(address.slice(0, -onMirror.length));
    }
  }

  allows(url: URL): boolean {
    const path = pathOf(url);
    return (
      this.#addresses.has(addressOf(url)) ||
      [...this.#folders, ...this.#mirrors].some((folder) => path.startsWith(folder))
    );
  }

  /** Returns the part of the address that is the same on every mirror, or undefined if it is on no mirror. */
  pathOnMirror(url: URL): string | undefined {
    const path = pathOf(url);
    const mirror = [...this.#mirrors].find((folder) => path.startsWith(folder));
    return mirror && path.slice(mirror.length);
  }

  learnFromHead(asked: URL, { status, headers }: AnswerHead): void {
    const { location, 'www-authenticate': challenge = '' } = headersByName(headers);
    // For a private image, the client must find out by itself that it lacks a login.
    const realm = parseAddress(/^Bearer .*?realm="([^"]+)"/i.exec(challenge)?.[1] ?? '');
    if (realm && status === 401) this.#folders.add(pathOf(realm));
    const target = location === undefined ? undefined : parseAddress(location, asked);
    if (!target) return;
    this.#addresses.add(addressOf(target));
    if ([asked, target].every(({ pathname }) => FIRST_FILE_PATTERN.test(pathname)))
      this.#folders.add(pathOf(target).replace(FIRST_FILE_PATTERN, ''));
  }

  learnFromMirrorList(text: string): void {
    for (const [, written = ''] of text.matchAll(MIRROR_PATTERN)) {
      // dnf replaces variables such as $basearch.
      const mirror = URL.parse(written.replace(/repodata\/repomd\.xml$|[^/]*\$.*/, ''));
      if (mirror) this.#mirrors.add(pathOf(mirror).replace(/\/?$/, '/'));
    }
  }
}
