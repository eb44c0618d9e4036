import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readLines } from './lines.ts';

async function linesOf(chunks: readonly Uint8Array[]): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of readLines(Readable.from(chunks))) lines.push(line);
  return lines;
}

test('chunk boundaries do not matter, not even within a character', async () => {
  const text = fc.array(
    fc.string({ unit: fc.constantFrom('a', 'ü', '€', '😀', ' ') }).filter((line) => line !== ''),
  );
  await fc.assert(
    fc.property(text, fc.integer({ min: 1, max: 7 }), async (lines, chunkLength) => {
      const bytes = Buffer.from(lines.map((line) => `${line}\n`).join(''));
      const chunks = Array.from({ length: Math.ceil(bytes.length / chunkLength) }, (_, index) =>
        bytes.subarray(index * chunkLength, (index + 1) * chunkLength),
      );
      expect(await linesOf(chunks)).toEqual(lines);
    }),
  );
});

test('yields empty lines and an unfinished last line', async () => {
  expect(await linesOf([Buffer.from('a\n\nb')])).toEqual(['a', '', 'b']);
});
