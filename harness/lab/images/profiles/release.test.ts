// Release profiles use the values of the table.
import { expect, test } from 'vitest';
import { profileByName, releaseProfile } from './index.ts';

test.each([
  ['v1.17.0', 'v1beta2', '/run/containerd/containerd.sock', 'pause:3.1'],
  ['v1.20.2', 'v1beta2', '/run/containerd/containerd.sock', 'pause:3.2'],
  ['v1.21.14', 'v1beta2', '/run/containerd/containerd.sock', 'pause:3.4.1'],
  ['v1.22.0', 'v1beta3', '/run/containerd/containerd.sock', 'pause:3.5'],
  ['v1.24.17', 'v1beta3', 'unix:///run/containerd/containerd.sock', 'pause:3.7'],
  ['v1.30.1', 'v1beta3', 'unix:///run/containerd/containerd.sock', 'pause:3.9'],
  ['v1.31.4', 'v1beta4', 'unix:///run/containerd/containerd.sock', 'pause:3.10'],
  ['v1.34.0', 'v1beta4', 'unix:///run/containerd/containerd.sock', 'pause:3.10.1'],
  ['v1.36.2', 'v1beta4', 'unix:///run/containerd/containerd.sock', 'pause:3.10.2'],
])('%s uses %s', (version, api, socket, pause) => {
  const profile = releaseProfile(version);
  expect(profile.kubeadm.apiVersion).toBe(`kubeadm.k8s.io/${api}`);
  expect(profile.kubelet.criSocket).toBe(socket);
  expect(profile.images.pause).toBe(`k8s.gcr.io/${pause}`);
  expect(profile.images.apiServer).toBe(`k8s.gcr.io/kube-apiserver:${version}`);
});

test('finds the profile by its full name', () => {
  expect(profileByName('release-v1.31.4')).toEqual(releaseProfile('v1.31.4'));
});

test.each([
  ['1.31.4', '"1.31.4" is not a Kubernetes version; expected, for example, v1.36.2'],
  ['v1.31', '"v1.31" is not a Kubernetes version'],
  ['../../etc', 'is not a Kubernetes version'],
  ['v1.16.3', 'Kubernetes v1.16.3 is not supported; expected v1.17 or newer'],
  ['v2.0.0', 'is not a Kubernetes version'],
])('rejects %s', (version, message) => {
  expect(() => releaseProfile(version)).toThrow(message);
});

test('a version newer than the table is set up like the newest row, with a note', () => {
  const newest = releaseProfile('v1.36.2');
  const unknown = releaseProfile('v1.99.0');
  expect(unknown.kubeadm).toEqual(newest.kubeadm);
  expect(JSON.stringify(unknown.source)).toContain(
    'v1.99 is newer than this holdfast, which sets it up like v1.37',
  );
  expect(JSON.stringify(newest.source)).not.toContain('newer than');
});

test.each([
  ['v1.21.0', 'bookworm', 'bookworm'],
  ['v1.28.0', 'bookworm', 'trixie'],
  ['v1.29.0', 'trixie', 'trixie'],
  ['v1.36.2', 'trixie', 'trixie'],
])('without a download site, %s has containerd of %s and etcd of %s', (version, containerd, etcd) => {
  expect(releaseProfile(version).programs).toMatchObject({
    containerd: { source: containerd },
    etcd: { source: etcd },
  });
});
