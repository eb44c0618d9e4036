// A proxy in front of a real apiserver that tampers with the answers about the objects whose changes holdfast compares.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import { request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { PEM } from './cluster.ts';

export interface Lie {
  /** After how many milliseconds it passes an event on, for each copy. */
  readonly event?: (line: string) => readonly number[];
  /** It repeats its first answer to each read. */
  readonly caches?: true;
}

/** Until the test ends. @returns its URL */
export async function startLyingProxy(port: number, { event = () => [0], caches }: Lie): Promise<string> {
  const pem = readFileSync(PEM);
  const cache = new Map<string, string>();
  const server = createSecureServer({ key: pem, cert: pem, allowHTTP1: true }, (asked, answer) => {
    const { method, url: path } = asked;
    const headers = Object.fromEntries(
      Object.entries(asked.headers).filter(([name]) => !name.startsWith(':')),
    );
    const upstream = request({ host: '127.0.0.1', port, ca: pem, method, path, headers }, (real) => {
      answer.writeHead(real.statusCode ?? 502);
      real.on('error', () => undefined);
      if (!path.includes('%3Danswers-')) real.pipe(answer);
      else if (path.includes('watch=1'))
        createInterface(real)
          .on('error', () => undefined)
          .on('line', (line) => {
            for (const afterMs of event(line)) setTimeout(() => answer.write(`${line}\n`), afterMs);
          });
      else
        text(real).then(
          (body) => {
            if (!caches || !cache.has(path)) cache.set(path, body);
            answer.end(cache.get(path) ?? body);
          },
          () => undefined,
        );
    });
    answer.on('error', () => undefined).on('close', () => upstream.destroy());
    asked.on('error', () => undefined).pipe(upstream.on('error', () => answer.destroy()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
