import { expect, test } from 'vitest';
import { groupImportsByArchive } from './bake-image.ts';

test('an image with two names, and a group of images, are imported once each', () => {
  const imports = groupImportsByArchive([
    { from: 'holdfast/pause:1', as: 'k8s.gcr.io/pause:3.10.1' },
    { archive: 'proxy.tar', reference: 'registry.k8s.io/kube-proxy-amd64:v1', as: 'kube-proxy:v1' },
    { from: 'holdfast/pause:1', as: 'k8s.gcr.io/pause:3.2' },
    { from: 'holdfast/logapi-v1:1', as: 'logapi:v1', group: 'logapi' },
    { from: 'holdfast/logapi-v2:1', as: 'logapi:v2', group: 'logapi' },
  ]);
  expect(imports.map((images) => images.map(({ as }) => as))).toEqual([
    ['k8s.gcr.io/pause:3.10.1', 'k8s.gcr.io/pause:3.2'],
    ['kube-proxy:v1'],
    ['logapi:v1', 'logapi:v2'],
  ]);
});
