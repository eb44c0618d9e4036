import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type Docker from 'dockerode';
import { expect, onTestFinished, test } from 'vitest';
import { loadTopology } from '../../config/read-topology.ts';
import { UsageError } from '../../util/errors.ts';
import { kubeVipArchive } from '../images/index.ts';
import { type Application, readApplication } from './application.ts';
import { fullImageName } from './images.ts';

const engine = {
  getImage: (name: string) => ({
    inspect: () =>
      name.includes('/example/')
        ? Promise.resolve({ Id: `id of ${name}` })
        : Promise.reject(Object.assign(new Error('no such image'), { statusCode: 404 })),
  }),
} as unknown as Docker;

function read(topology: string): Promise<Application> {
  return readApplication(loadTopology(topology, 'lab').topology, () => Promise.resolve(engine));
}

function readFiles(
  application: object,
  files: Readonly<Record<string, string | Buffer>>,
): Promise<Application> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-application-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries({ ...files, 'lab.yaml': JSON.stringify({ application }) })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return read(join(folder, 'lab.yaml'));
}

const pod = (image: string): string => `apiVersion: v1
kind: Pod
metadata: { name: one }
spec:
  containers:
    - image: ${image}
      imagePullPolicy: Always
`;

test.each(['patient', 'hasty'])('the example %s has its image and DNS', async (name) => {
  const path = new URL(`../../../examples/operator/${name}.yaml`, import.meta.url).pathname;
  expect((await read(path)).images).toMatchObject([{ version: 'id of docker.io/example/operator:latest' }]);
  expect(loadTopology(path, 'lab').topology.dns).toBe('deployment');
});

test('objects of folders and lists get the label, and pull no image', async () => {
  const list = {
    kind: 'List',
    items: [{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'key' }, data: {} }],
  };
  const files = {
    'deploy/a.yaml': `---\n${pod('example/a')}---\n`,
    'deploy/b.json': JSON.stringify(list),
    'deploy/README.md': '#',
  };
  const { manifests } = await readFiles({ manifests: ['deploy'] }, files);
  const metadata = { labels: { 'holdfast.purpose': 'application' } };
  expect(manifests.map(({ object }) => object)).toMatchObject([
    { metadata, spec: { containers: [{ imagePullPolicy: 'IfNotPresent' }] } },
    { metadata, kind: 'Secret' },
  ]);
  expect(manifests[1]?.reference).toEqual({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'key' } });
});

test('an image in an archive need not be in the engine', async () => {
  const plan = { image: 'shop/agent:1', program: new URL(import.meta.url).pathname };
  const archive = await kubeVipArchive(
    plan as never,
    () => Promise.resolve(engine),
    new AbortController().signal,
  );
  const files = { 'a.yaml': pod('docker.io/shop/agent:1'), 'agent.tar': archive };
  const { images } = await readFiles({ manifests: ['a.yaml'], images: ['agent.tar'] }, files);
  expect(images).toHaveLength(1);
  const opened = await images[0]?.open();
  expect(Buffer.concat((await opened?.toArray()) ?? [])).toEqual(archive);
});

test.each([
  ['a missing image', pod('shop/none'), [], /a\.yaml:6: the image shop\/none is not in the Docker Engine/],
  ['a digest', pod(`example/a@sha256:${'0'.repeat(64)}`), [], /a\.yaml:6: .*a name with a tag/],
  ['a missing archive', pod('example/a'), ['b.tar'], /application\.images\[0\]: found no archive .*b\.tar/],
  ['an object without kind', 'apiVersion: v1\nmetadata: { name: a }', [], /a\.yaml:1:1: kind: found nothing/],
  ['a template', 'metadata:\n  name: {{ .Release.Name }}\n  {{- end }}', [], /invalid manifest .*a\.yaml/],
  ['an empty file', '# later', [], /a\.yaml: found no manifest/],
])('%s is bad input', async (_, text, images, message) => {
  const error = await readFiles({ manifests: ['a.yaml'], images }, { 'a.yaml': text }).catch(
    (thrown) => thrown,
  );
  expect(error).toBeInstanceOf(UsageError);
  expect(error.message).toMatch(message);
});

test.each([
  ['nginx', 'docker.io/library/nginx:latest'],
  ['docker.io/nginx:1', 'docker.io/library/nginx:1'],
  ['shop/a:dev', 'docker.io/shop/a:dev'],
  ['localhost:5000/a', 'localhost:5000/a:latest'],
  ['ghcr.io/shop/a:1', 'ghcr.io/shop/a:1'],
])('%s is %s', (name, full) => {
  expect(fullImageName(name)).toBe(full);
});
