// Official images of pause and CoreDNS, pulled by a fake engine on loopback.
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import Docker from 'dockerode';
import { expect, onTestFinished, test } from 'vitest';
import { obtainOfficialImages, type OfficialImagesOptions } from './official-images.ts';
import { DEFAULT_PROFILE, releaseProfile } from './profiles/index.ts';

const profile = releaseProfile('v1.36.2');
const PAUSE = 'registry.k8s.io/pause:3.10.2';
const COREDNS = 'registry.k8s.io/coredns/coredns:v1.14.2';

interface FakeEngine extends OfficialImagesOptions {
  /** The images that it was asked to pull. */
  readonly pulls: string[];
}

async function engineWith(registry: readonly string[]): Promise<FakeEngine> {
  const present = new Set<string>();
  const pulls: string[] = [];
  const server = createServer((request, response) => {
    const url = new URL(request.url ?? '', 'http://engine');
    if (request.method === 'POST') {
      const image = ['fromImage', 'tag'].map((name) => url.searchParams.get(name)).join(':');
      pulls.push(image);
      if (registry.includes(image)) present.add(image);
      const answer = registry.includes(image) ? { status: 'Pull complete' } : { error: 'no such host' };
      response.end(`${JSON.stringify(answer)}\n`);
      return;
    }
    const [, image = ''] = /images\/(.*)\/json$/.exec(decodeURIComponent(url.pathname)) ?? [];
    response.writeHead(present.has(image) ? 200 : 404).end('{}');
  });
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return { docker: new Docker({ protocol: 'http', host: '127.0.0.1', port }), profile, pulls };
}

test('pulls the images of the release once, and only if that is allowed', async () => {
  const engine = await engineWith([PAUSE, COREDNS]);
  expect(await obtainOfficialImages(engine, false)).toBeUndefined();
  expect(engine.pulls).toEqual([]);
  expect(await obtainOfficialImages(engine, true)).toEqual({ pause: PAUSE, coreDns: COREDNS });
  expect(await obtainOfficialImages(engine, false)).toEqual({ pause: PAUSE, coreDns: COREDNS });
  expect(engine.pulls.toSorted()).toEqual([COREDNS, PAUSE]);
});

test('returns undefined if an image cannot be pulled or the release has no official images', async () => {
  expect(await obtainOfficialImages(await engineWith([PAUSE]), true)).toBeUndefined();
  const engine = await engineWith([PAUSE, COREDNS]);
  expect(await obtainOfficialImages({ ...engine, profile: DEFAULT_PROFILE }, true)).toBeUndefined();
  expect(engine.pulls).toEqual([]);
});
