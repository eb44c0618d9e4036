// The interface of release mirrors.

export interface MirrorFile {
  /** 0 if the mirror does not support resuming. */
  readonly startsAtByte: number;
  /** Size of the whole file, if known. */
  readonly totalBytes?: number;
  readonly bytes: AsyncIterable<Uint8Array>;
}

export interface Mirror {
  /** The full path or URL of a file. */
  where(path: string): string;
  /**
   * undefined when the mirror has no such file.
   * @throws EnvironmentError when the mirror does not respond or the download is interrupted
   */
  open(path: string, fromByte: number, signal: AbortSignal): Promise<MirrorFile | undefined>;
}

const SHORT_TEXT_BYTES = 4096;

/** Reads a small file, or the beginning of a larger one; undefined when it does not exist. */
export async function readText(
  mirror: Mirror,
  path: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const file = await mirror.open(path, 0, signal);
  if (!file) return undefined;
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of file.bytes) {
    chunks.push(chunk);
    bytes += chunk.byteLength;
    if (bytes > SHORT_TEXT_BYTES) break;
  }
  return Buffer.concat(chunks).toString('utf8', 0, SHORT_TEXT_BYTES);
}
