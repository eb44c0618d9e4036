// Image tags depend only on the content of an image and its parents.
import { expect, test } from 'vitest';
import { imageSpecs } from './catalogue.ts';
import { type ImageSpec, parentImageNames } from './recipes.ts';
import type { BuildContextFile } from './context.ts';
import { planImagesFromContexts, planImages } from './plan.ts';
import { DEFAULT_PROFILE, releaseProfile } from './profiles/index.ts';
import type { OfficialImages } from './profiles/profile.ts';

function spec(name: string, parents: readonly string[], args: Record<string, string> = {}): ImageSpec {
  const byArgument = Object.fromEntries(parents.map((parent) => [`${parent.toUpperCase()}_IMAGE`, parent]));
  return { name, recipe: { kind: 'build', context: name, parents: byArgument, args } };
}

function files(content: string, mode = 0o644): (context: string) => readonly BuildContextFile[] {
  return (context) => [{ path: 'Dockerfile', mode, content: Buffer.from(context === 'base' ? content : '') }];
}

const family = [spec('host', ['base', 'kubernetes']), spec('kubernetes', ['base']), spec('base', [])];
const other = spec('other', []);

function tags(specs: readonly ImageSpec[], filesOf = files('FROM scratch')): Record<string, string> {
  return Object.fromEntries(
    [...planImagesFromContexts(specs, filesOf)].map(([name, image]) => [name, image.tag]),
  );
}

test('a tag is the name and twelve digits of the content hash', () => {
  expect(tags(family).host).toMatch(/^holdfast\/host:amd64-[0-9a-f]{12}$/);
  expect(tags(family)).toEqual(tags([...family].reverse()));
});

test('changed content changes the tags of the image and its descendants only', () => {
  const before = tags([...family, other]);
  const after = tags([...family, other], files('FROM scratch\nLABEL a=b'));
  const changed = Object.keys(before).filter((name) => before[name] !== after[name]);
  expect(changed.sort()).toEqual(['base', 'host', 'kubernetes']);
});

test('file modes and build arguments also change the tag', () => {
  expect(tags(family, files('FROM scratch', 0o755)).base).not.toBe(tags(family).base);
  expect(tags([spec('base', [], { VERSION: 'v2' })]).base).not.toBe(tags([spec('base', [])]).base);
});

test('rejects an unknown parent', () => {
  expect(() => planImagesFromContexts([spec('host', ['bass'])], files(''))).toThrow(
    'image host needs "bass"',
  );
});

test('rejects circular dependencies', () => {
  const circle = [spec('a', ['b']), spec('b', ['a'])];
  expect(() => planImagesFromContexts(circle, files(''))).toThrow('a ← b ← a');
});

test('official images replace the stand-in for pause and the package of CoreDNS', () => {
  const stored = 'sha256-0';
  const image = { archive: stored, reference: 'kube:v1.36.2' };
  const release = {
    version: 'v1.36.2',
    programs: { kubelet: stored, kubeadm: stored, kubectl: stored },
    images: {
      'kube-apiserver': image,
      'kube-controller-manager': image,
      'kube-scheduler': image,
      'kube-proxy': image,
    },
  };
  const contextsWith = (official?: OfficialImages): unknown[] =>
    imageSpecs(releaseProfile('v1.36.2'), release, official)
      .filter(({ name }) => ['pause', 'kube-dns'].includes(name))
      .map(({ recipe }) => (recipe.kind === 'build' ? [recipe.context, recipe.args] : recipe.kind));
  expect(contextsWith()).toEqual([
    ['pause', {}],
    ['coredns', {}],
  ]);
  expect(contextsWith({ pause: 'registry/pause:3', coreDns: 'registry/coredns:1' })).toEqual([
    ['pause-official', { PAUSE_IMAGE: 'registry/pause:3' }],
    ['coredns', { COREDNS_IMAGE: 'registry/coredns:1' }],
  ]);
});

test('Debian packages are installed once, and more only for profile v1.4.5, control machines and virtual machines', async () => {
  const plan = await planImages(imageSpecs(DEFAULT_PROFILE));
  const installing = [...plan].filter(([, { files }]) =>
    files.some(
      ({ path, content }) => path === 'Dockerfile' && /^RUN .*install-packages /m.test(String(content)),
    ),
  );
  expect(installing.map(([name]) => name)).toEqual([
    'base',
    'rpm-host',
    'server-control',
    'machine-image-control',
    'machine',
  ]);
});

test('every image of the catalogue is needed for a host, a virtual machine, a balancer, the observer or init', async () => {
  const specs = imageSpecs(DEFAULT_PROFILE);
  const plan = await planImages(specs);
  const needed = new Set<string>();
  const visit = (name: string): void => {
    needed.add(name);
    for (const parent of parentImageNames(
      plan.get(name)?.spec.recipe ?? { kind: 'debian', suite: '', registryImage: '' },
    ))
      visit(parent);
  };
  visit('host');
  visit('rpm-host');
  visit('observer');
  visit('machine');
  visit('portable');
  visit('portable-observer');
  visit('haproxy');
  visit('machine-image-control');
  visit('server');
  visit('server-control');
  visit('reader');
  expect([...needed].sort()).toEqual(specs.map(({ name }) => name).sort());
});
