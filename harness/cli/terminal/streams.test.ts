import { PassThrough, Writable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { waitUntilFlushed, tolerateClosedPipe } from './streams.ts';

function emits(code: string): () => boolean {
  const stream = new PassThrough();
  tolerateClosedPipe(stream);
  return () => stream.emit('error', Object.assign(new Error(code), { code }));
}

describe('an output', () => {
  it('ignores a closed pipe', () => {
    expect(emits('EPIPE')).not.toThrow();
  });

  it('reports other errors', () => {
    expect(emits('ENOSPC')).toThrow('ENOSPC');
  });

  it('is flushed before exit, unless the reader is gone', async () => {
    let read = '';
    const slow = new Writable({
      write: (chunk, _, done) => {
        read += String(chunk);
        setTimeout(done, 20);
      },
    });
    for (const part of ['a', 'b', 'c']) slow.write(part);
    expect(read).toBe('a');
    await waitUntilFlushed(slow);
    expect(read).toBe('abc');
    slow.destroy();
    await waitUntilFlushed(slow);
  });
});
