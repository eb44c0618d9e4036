// Checks whether the sites still have what a saved lab has downloaded, because its commands do not run again.
import { createHash } from 'node:crypto';
import pRetry from 'p-retry';
import { asError } from '../../util/errors.ts';
import { USER_AGENT } from '../../util/user-agent.ts';
import { headersByName } from './headers.ts';
import type { HeaderList } from './inside/protocol.ts';
import type { DownloadRecord } from './record.ts';
import { digestInAddress, isRegistryRequest } from './requests.ts';
import { SiteTimeoutError } from './transport.ts';
import { Upstream, type UpstreamOptions } from './upstream.ts';

/** What a site must still answer. The size and the digest count only if the site has repeated those of the lab's download. */
export interface ExpectedDownload {
  readonly url: string;
  readonly status: number;
  readonly bytes?: number | undefined;
  readonly sha256?: string | undefined;
}

export interface RecheckOptions extends UpstreamOptions {
  readonly signal: AbortSignal;
}

const PARALLEL_REQUESTS = 8;
const WAIT_MS = 8_000;
/** Scripts and manifests are smaller than this. */
const MAX_COMPARED_BYTES = 2 ** 20;
/** A package never changes under its name. */
const PACKAGE_PATTERN = /\.(deb|rpm|whl)$/;
/** A distribution rewrites its indexes several times a day, mostly for packages that the lab lacks. */
const INDEX_PATTERN = /\/(dists|repodata|by-hash)\/|\/((In)?Release|Release\.gpg|Packages(\.\w+)?)$/;
const MANIFEST_TYPES = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ');

/**
 * Requests each download once more, right after the build. A record has neither the query nor the headers of its request, and no secret.
 * So only the addresses that work without those can be checked later.
 */
export async function expectDownloads(
  records: readonly DownloadRecord[],
  options: RecheckOptions,
): Promise<readonly ExpectedDownload[]> {
  const received = records.filter(({ sha256, status = 0 }) => sha256 !== undefined && status < 400);
  const byUrl = Map.groupBy(received, ({ url }) => url);
  const urls = [...byUrl.keys()].filter((url) => !INDEX_PATTERN.test(url) || url.endsWith('/InRelease'));
  return (await requestAll(urls, options)).flatMap((answer) => {
    if (answer instanceof Error || answer.status >= 400) return [];
    const { url, status, bytes, sha256 } = answer;
    const same = INDEX_PATTERN.test(url) ? [] : (byUrl.get(url) ?? []);
    return {
      url,
      status,
      ...(same.some((one) => one.bytes === bytes) && { bytes }),
      ...(same.some((one) => one.sha256 === sha256) && { sha256 }),
    };
  });
}

/** Returns a sentence about the first download that is gone or has changed, or undefined if there is none. */
export async function describeChangedDownload(
  expected: readonly ExpectedDownload[],
  options: RecheckOptions,
): Promise<string | undefined> {
  const answers = await requestAll(
    expected.map(({ url }) => url),
    options,
  );
  for (const [index, { url, status, bytes, sha256 }] of expected.entries()) {
    const now = answers[index];
    if (!now || now instanceof Error) return `${url} cannot be downloaded (${now?.message})`;
    if (now.status !== status) return `${url} now answers with ${now.status}`;
    const hasOtherSize = bytes !== undefined && now.bytes !== undefined && now.bytes !== bytes;
    if (hasOtherSize || (sha256 !== undefined && now.sha256 !== sha256)) return `${url} has changed`;
  }
  return undefined;
}

async function requestAll(
  urls: readonly string[],
  { signal, ...options }: RecheckOptions,
): Promise<readonly (ExpectedDownload | Error)[]> {
  const upstream = new Upstream(options);
  const answers: (ExpectedDownload | Error)[] = [];
  // The files of an unreachable site must not wait for their timeouts in turn.
  const failures = new Map<string | undefined, Error>();
  const queue = urls.entries();
  const work = async (): Promise<void> => {
    for (const [index, url] of queue) {
      const origin = URL.parse(url)?.origin;
      const answer =
        failures.get(origin) ??
        (await pRetry(() => request(upstream, url), { retries: 1, minTimeout: 50, signal }).catch(asError));
      if (answer instanceof SiteTimeoutError) failures.set(origin, answer);
      answers[index] = answer;
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_REQUESTS }, work));
  upstream.close();
  signal.throwIfAborted();
  return answers;
}

/** Many sites refuse HEAD, so the request is a GET that reads only small files. */
async function request(upstream: Upstream, address: string): Promise<ExpectedDownload> {
  const url = new URL(address.replace(/\/info\/refs$/, '$&?service=git-upload-pack'));
  // Docker Hub counts each GET of a manifest against its limit.
  const isManifest = isRegistryRequest(url) && url.pathname.includes('/manifests/');
  const headers: HeaderList = [
    ['User-Agent', USER_AGENT],
    ['Accept', isManifest ? MANIFEST_TYPES : '*/*'],
  ];
  const { head, body } = await upstream.fetch(
    { method: isManifest ? 'HEAD' : 'GET', url, target: `${url.pathname}${url.search}`, headers },
    { waitMs: WAIT_MS },
  );
  const length = headersByName(head.headers)['content-length'];
  const answer = { url: address, status: head.status };
  const isFixed = isManifest || PACKAGE_PATTERN.test(address) || digestInAddress(url) !== undefined;
  if (head.status !== 200 || isFixed) {
    body.destroy();
    return answer;
  }
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (Math.max(bytes, Number(length ?? 0)) > MAX_COMPARED_BYTES)
      return { ...answer, bytes: length === undefined ? undefined : Number(length) };
    hash.update(chunk);
  }
  return { ...answer, bytes, sha256: hash.digest('hex') };
}
