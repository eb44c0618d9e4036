import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { readEngineResponse } from './engine.ts';

async function* answer(...pieces: (string | Error)[]): AsyncGenerator<Buffer> {
  for (const piece of pieces) {
    if (piece instanceof Error) throw piece;
    yield await Promise.resolve(Buffer.from(piece));
  }
}

test("reads the engine's output, and rejects with its error or that of the connection", async () => {
  const texts: string[] = [];
  const follow = (...pieces: (string | Error)[]): Promise<void> =>
    readEngineResponse(Readable.from(answer(...pieces)), (text) => texts.push(text));
  await follow('{"stream":"Step 1/2', ' : FROM a\\n"}\r\n{"status":"Pulling","id":"b"}\n');
  expect(texts).toEqual(['Step 1/2 : FROM a\n', 'b: Pulling\n']);
  await expect(follow('{"error":"no space left"}\n')).rejects.toThrow('no space left');
  await follow('{"status":"Downloading","id":"b","progressDetail":{"current":1,"total":9}}\n');
  expect(texts).toHaveLength(2);
  await expect(follow('{"errorDetail":{"message":"no such image"}}\n')).rejects.toThrow('no such image');
  await expect(follow('{"stream":"x"}\n', new Error('aborted'))).rejects.toThrow('aborted');
});
