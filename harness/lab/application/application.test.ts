import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type Docker from 'dockerode';
import { expect, onTestFinished, test, vi } from 'vitest';
import { dockerSaveEntries, sha256, tarOf } from '../../../test/support/images/archive-writer.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { UsageError } from '../../util/errors.ts';
import { kubeVipArchive } from '../images/index.ts';
import { type Application, readApplication } from './application.ts';
import { fullImageName } from './images.ts';

const engine = {
  getImage: (name: string) => ({
    inspect: () =>
      name.includes('/example/')
        ? Promise.resolve({ Id: `id of ${name}`, Architecture: name.includes('/arm') ? 'arm64' : 'amd64' })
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

test('objects of folders and lists pull no image', async () => {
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
  expect(manifests.map(({ object }) => object)).toMatchObject([
    { spec: { containers: [{ imagePullPolicy: 'IfNotPresent' }] } },
    { kind: 'Secret' },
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
  [
    'another architecture',
    pod('example/arm'),
    [],
    /a\.yaml:6: found example\/arm for arm64, expected .* amd64/,
  ],
  [
    'an item without a name',
    'apiVersion: v1\nkind: PodList\nitems:\n  - metadata: {}',
    [],
    /a\.yaml:4:\d+: items\[0\]\.metadata\.name/,
  ],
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
  ['localhost:5000/a:1@sha256:00', 'localhost:5000/a@sha256:00'],
  ['ghcr.io/shop/a:1', 'ghcr.io/shop/a:1'],
])('%s is %s', (name, full) => {
  expect(fullImageName(name)).toBe(full);
});

test('manifests have the values and objects that kubectl reads', async () => {
  const path = new URL('../../../test/fixtures/application/dialect.yaml', import.meta.url).pathname;
  const { manifests } = await readFiles({ manifests: [path] }, {});
  expect(manifests.map(({ reference }) => reference.kind)).toEqual(['Scalars', 'Role', 'Role']);
  expect(manifests[0]?.object).toMatchObject({
    numbers: [493, 256, 493, 31, 5, 1000, 1000, 89, -8, 0.5],
    truths: [true, true, true, false, false, false],
    texts: ['0755', 'yes', '2027-01-03', '12:30', '1.2.3', '12e4567', '_1', 'oN', '1Gi'],
  });
});

test('a file can have several JSON objects, and only the hooks of an installation count', async () => {
  const hook = (name: string): string =>
    JSON.stringify(
      { apiVersion: 'v1', kind: 'Pod', metadata: { name, annotations: { 'helm.sh/hook': name } } },
      null,
      2,
    );
  const text = ['test', 'pre-delete', 'pre-install,pre-upgrade'].map(hook).join('\n');
  const { manifests } = await readFiles({ manifests: ['a.json'] }, { 'a.json': text });
  expect(manifests.map(({ at }) => at.split('/').at(-1))).toEqual(['a.json:21']);
});

test('the version of a command follows what the command and its scripts name', async () => {
  const files = {
    'install.sh': 'helm install a ./chart --values=my.yaml --set tag=$TAG',
    'chart/a': '',
    'my.yaml': '',
    other: '',
  };
  const [command] = (await readFiles({ commands: ['sh install.sh --password=hunter2'] }, files)).commands;
  expect(command?.name).toBe('application.commands[0] (sh)');
  const version = async () => (await read(join(command?.folder ?? '', 'lab.yaml'))).commands[0]?.version;
  const edit = (file: string) => () => writeFileSync(join(command?.folder ?? '', file), 'edited');
  edit('other')();
  expect(await version()).toBe(command?.version);
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const change of [edit('chart/a'), edit('chart/new'), edit('my.yaml'), () => vi.stubEnv('TAG', 'v2')]) {
    const before = await version();
    change();
    expect(await version()).not.toBe(before);
  }
});

test('an archive may have zstd layers, and its version follows its content alone', async () => {
  const zstd = Buffer.from('28b52ffd2000010000', 'hex');
  const entries = await dockerSaveEntries(['shop/agent:1']);
  const archive = await tarOf(
    entries.map((one) => (one.name.endsWith('layer.tar') ? { ...one, content: zstd } : one)),
  );
  const { images } = await readFiles({ images: ['a.tar'] }, { 'a.tar': archive });
  expect(images).toMatchObject([{ references: ['docker.io/shop/agent:1'], version: sha256(archive) }]);
});
