// Defines how holdfast reads files from a mirror of Kubernetes releases.

export interface MirrorFile {
  /** The offset in the file at which `bytes` starts. It is 0 if the mirror cannot resume downloads. */
  readonly startsAtByte: number;
  /** The size of the whole file, if the mirror reports it. */
  readonly totalBytes?: number;
  readonly bytes: AsyncIterable<Uint8Array>;
}

export interface ReleaseMirror {
  /** Returns the full path or URL of a file on the mirror. */
  where(path: string): string;
  /**
   * Opens a file for reading. Returns undefined if the mirror has no such file.
   * @throws EnvironmentError if the mirror does not respond or the download is interrupted
   */
  open(path: string, fromByte: number, signal: AbortSignal): Promise<MirrorFile | undefined>;
}

const MAX_TEXT_BYTES = 4096;

/** Reads a small file, or the beginning of a larger file. Returns undefined if the file does not exist. */
export async function readMirrorText(
  mirror: ReleaseMirror,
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
    if (bytes > MAX_TEXT_BYTES) break;
  }
  return Buffer.concat(chunks).toString('utf8', 0, MAX_TEXT_BYTES);
}
