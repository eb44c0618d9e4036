// The standard outputs of the process. Loaded by every command, so it imports nothing.

/** So that `holdfast run | head` still heals and cleans up, and a run whose terminal was closed (EIO). */
export function tolerateClosedPipe(stream: NodeJS.WritableStream): void {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE' && error.code !== 'EIO') throw error;
  });
}

/** Resolves when the stream is flushed or closed. Unflushed output would be lost when the process exits. */
export async function flushed(stream: NodeJS.WritableStream): Promise<void> {
  await new Promise<void>((resolve) => stream.write('', () => resolve()));
}
