// Uses the discovery documents of a v1.20.2 cluster (recorded and shortened), and variations of them.
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { KubeApi } from '../../kube/client.ts';
import { releaseFacts } from '../../domain/release-facts.ts';
import { readLeaseDurationsS, requireApiResources } from './api.ts';

type Documents = Record<string, unknown>;

const RECORDED = readFileSync(
  new URL('../../../test/fixtures/runs/discovery-v1.20.2.json', import.meta.url),
  'utf8',
);
const CURRENT = releaseFacts('v1.20.2');
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';

interface Document {
  groups: { name: string; versions: { version: string }[] }[];
  resources: { name: string; verbs: string[] }[];
}

function api(change: (documents: Record<string, Document>) => void = () => undefined): KubeApi {
  const documents = JSON.parse(RECORDED) as Documents;
  change(documents as Record<string, Document>);
  return {
    request: (_, path) =>
      Promise.resolve(
        documents[path] === undefined
          ? { status: 404, body: 'not found' }
          : { status: 200, body: JSON.stringify(documents[path]) },
      ),
  };
}

describe('the API that holdfast needs', () => {
  test('is served by v1.20.2', async () => {
    await expect(requireApiResources(api(), CURRENT)).resolves.toBeUndefined();
  });

  test('is served where beta versions are gone, as in later releases', async () => {
    const later = api((documents) => {
      for (const group of documents['/apis']?.groups ?? []) {
        group.versions = group.versions.filter(({ version }) => /^v\d+$/.test(version));
      }
    });
    await expect(requireApiResources(later, CURRENT)).resolves.toBeUndefined();
  });

  test('is reported as missing, with the available versions', async () => {
    const older = api((documents) => {
      delete documents['/apis/coordination.k8s.io/v1'];
      const group = documents['/apis']?.groups.find(({ name }) => name === 'coordination.k8s.io');
      if (group) group.versions = [{ version: 'v1beta1' }];
      delete documents['/apis/apps/v1'];
      if (documents['/apis'])
        documents['/apis'].groups = documents['/apis'].groups.filter(({ name }) => name !== 'apps');
    });
    await expect(requireApiResources(older, CURRENT)).rejects.toThrow(
      'apps/v1 (no other version available); coordination.k8s.io/v1 (available: v1beta1)',
    );
  });

  test('includes every verb', async () => {
    const lame = api((documents) => {
      const core = documents['/api/v1'];
      if (!core) return;
      core.resources = core.resources.filter(({ name }) => name !== 'services');
      for (const one of core.resources) one.verbs = one.verbs.filter((verb) => verb !== 'watch');
    });
    await expect(requireApiResources(lame, CURRENT)).rejects.toThrow(
      /configmaps in \/api\/v1 \(missing verbs: watch\).*; services in/,
    );
  });

  test('is not reported as missing when the request itself fails', async () => {
    const denied: KubeApi = { request: () => Promise.resolve({ status: 403, body: 'forbidden' }) };
    await expect(requireApiResources(denied, CURRENT)).rejects.toThrow('HTTP 403 forbidden');
  });
});

test('the older API of v1.4 lists no verbs and has no leases', async () => {
  const documents: Documents = {
    '/api/v1': {
      resources: ['namespaces', 'configmaps', 'nodes', 'pods', 'services', 'endpoints'].map((name) => ({
        name,
      })),
    },
    '/apis/extensions/v1beta1': { resources: [{ name: 'deployments' }, { name: 'daemonsets' }] },
    '/api/v1/namespaces/kube-system/endpoints/kube-scheduler': {},
  };
  const old: KubeApi = {
    request: (_, path) =>
      Promise.resolve({ status: path in documents ? 200 : 404, body: JSON.stringify(documents[path] ?? '') }),
  };
  const release = releaseFacts('v1.4.5');
  await expect(requireApiResources(old, release)).resolves.toBeUndefined();
  expect(await readLeaseDurationsS(old, release)).toEqual({
    'kube-controller-manager': undefined,
    'kube-scheduler': 0,
  });
  await expect(requireApiResources(old, CURRENT)).rejects.toThrow('apps/v1 (no other version available)');
});

test('the duration of a lease is the one that its leader has written', async () => {
  const some = api((documents) => {
    (documents as Documents)[`${LEASES}/kube-scheduler`] = {
      spec: { holderIdentity: 'cp-1_9c', leaseDurationSeconds: 137 },
    };
  });
  expect(await readLeaseDurationsS(some, CURRENT)).toEqual({
    'kube-controller-manager': undefined,
    'kube-scheduler': 137,
  });
});
