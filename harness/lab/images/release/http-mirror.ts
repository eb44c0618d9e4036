// A release mirror at a base URL with the official layout. Interrupted downloads are resumed.
import { asError, EnvironmentError } from '../../../util/errors.ts';
import { fetchThroughProxy } from '../../../util/proxy.ts';
import type { ReleaseMirror, MirrorFile } from './mirror.ts';

const RESPONSE_TIMEOUT_MS = 5_000;
const IDLE_TIMEOUT_MS = 30_000;
const MIRROR_ERROR_HINT =
  'check the network connection, or set another source with --kubernetes <version> --mirror <dir|url> ' +
  '(see docs/release.md)';

export class HttpMirror implements ReleaseMirror {
  readonly #base: URL;
  readonly #idleLimitMs: number;

  constructor(base: URL, idleLimitMs = IDLE_TIMEOUT_MS) {
    this.#base = new URL(base.href.endsWith('/') ? base : `${base.href}/`);
    this.#idleLimitMs = idleLimitMs;
  }

  where(path: string): string {
    return new URL(path, this.#base).href;
  }

  async open(path: string, fromByte: number, signal: AbortSignal): Promise<MirrorFile | undefined> {
    const idleTimeout = new IdleTimeout(this.where(path), signal);
    // Compression is turned off, because a compressed download could not be resumed, and its length would differ from the file's.
    const headers = { 'accept-encoding': 'identity', ...(fromByte > 0 && { range: `bytes=${fromByte}-` }) };
    const response = await idleTimeout.limit(RESPONSE_TIMEOUT_MS, () =>
      fetchThroughProxy(this.where(path), { headers, signal: idleTimeout.signal }),
    );
    const { status, body } = response;
    if (!response.ok || !body) {
      await body?.cancel();
      if (status === 404 || status === 410) return undefined;
      // HTTP 416 means that the partial download is already as long as the file, or belongs to another file, so the download starts again.
      if (status === 416) return this.open(path, 0, signal);
      throw new EnvironmentError(
        `${this.where(path)}: the mirror returned ${status} ${response.statusText}`,
        { hint: MIRROR_ERROR_HINT },
      );
    }
    const range = response.headers.get('content-range') ?? '';
    const [, start, total] = /^bytes (\d+)-\d+\/(\d+)$/.exec(range) ?? [];
    const length = status === 206 ? total : (response.headers.get('content-length') ?? undefined);
    return {
      startsAtByte: status === 206 ? Number(start ?? 0) : 0,
      ...(length !== undefined && { totalBytes: Number(length) }),
      // The iterator is created immediately, because Node.js cuts off an unread body when it garbage-collects the response.
      bytes: withTimeoutPerChunk((body as AsyncIterable<Uint8Array>)[Symbol.asyncIterator](), (next) =>
        idleTimeout.limit(this.#idleLimitMs, next),
      ),
    };
  }
}

/** Yields the chunks, with a timeout for the arrival of each. The time that the consumer takes does not count. */
async function* withTimeoutPerChunk<T>(
  chunks: AsyncIterator<T>,
  limit: <R>(work: () => Promise<R>) => Promise<R>,
): AsyncGenerator<T> {
  try {
    for (;;) {
      const next = await limit(() => chunks.next());
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    // Closing can fail after a read error, which is harmless because the stream is already closed.
    await chunks.return?.().catch(() => undefined);
  }
}

/** Aborts a connection that is idle for too long. The total duration is not limited. */
class IdleTimeout {
  readonly #where: string;
  readonly #controller = new AbortController();
  /** This signal is aborted by the idle timeout, or by the caller's signal. */
  readonly signal: AbortSignal;

  constructor(where: string, parent: AbortSignal) {
    this.#where = where;
    this.signal = AbortSignal.any([parent, this.#controller.signal]);
  }

  async limit<T>(limitMs: number, work: () => Promise<T>): Promise<T> {
    const timer = setTimeout(() => {
      const problem = `no data from the mirror for ${limitMs / 1000} s`;
      this.#controller.abort(new EnvironmentError(`${this.#where}: ${problem}`, { hint: MIRROR_ERROR_HINT }));
    }, limitMs);
    try {
      return await work();
    } catch (thrown) {
      this.signal.throwIfAborted();
      const { message, cause } = asError(thrown);
      const detail = cause instanceof Error ? `${message} (${cause.message})` : message;
      throw new EnvironmentError(`${this.#where}: ${detail}`, {
        cause: asError(thrown),
        hint: MIRROR_ERROR_HINT,
      });
    } finally {
      clearTimeout(timer);
    }
  }
}
