// Helpers for stdout and stderr. Every command loads this module, so it imports nothing.

/**
 * Ignores write errors from a closed pipe (EPIPE) or a closed terminal (EIO), so that `holdfast run | head` still heals its faults and
 * cleans up.
 */
export function tolerateClosedPipe(stream: NodeJS.WritableStream): void {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE' && error.code !== 'EIO') throw error;
  });
}

/** Resolves when the stream is flushed or closed. Unflushed output would be lost when the process exits. */
export async function waitUntilFlushed(stream: NodeJS.WritableStream): Promise<void> {
  await new Promise<void>((resolve) => stream.write('', () => resolve()));
}
