import { expect, test } from 'vitest';
import { groupImportsByArchive } from './bake-image.ts';

test('an image with two names is imported once', () => {
  const imports = groupImportsByArchive([
    { from: 'holdfast/pause:1', as: 'k8s.gcr.io/pause:3.10.1' },
    { archive: 'proxy.tar', reference: 'registry.k8s.io/kube-proxy-amd64:v1', as: 'kube-proxy:v1' },
    { from: 'holdfast/pause:1', as: 'k8s.gcr.io/pause:3.2' },
  ]);
  expect(imports.map(({ reference, names }) => [reference, ...names])).toEqual([
    ['docker.io/holdfast/pause:1', 'k8s.gcr.io/pause:3.10.1', 'k8s.gcr.io/pause:3.2'],
    ['registry.k8s.io/kube-proxy-amd64:v1', 'kube-proxy:v1'],
  ]);
});
