// The workload driver with a store of one deployment and its pods, including object versions.
import { describe, expect, it } from 'vitest';
import type { KubeApi } from '../../kube/client.ts';
import { releaseFacts } from '../../domain/release-facts.ts';
import { Logapi, describeIncompleteRollout } from './logapi.ts';

const CURRENT = releaseFacts('v1.20.2');

interface Stored {
  metadata: { resourceVersion: number; generation: number; labels: object };
  spec: { replicas: number; template: { spec: { nodeSelector: object; containers: { image: string }[] } } };
  status: object;
}

class Store {
  deployment: Stored = {
    metadata: { resourceVersion: 1, generation: 1, labels: { app: 'logapi' } },
    spec: {
      replicas: 6,
      template: { spec: { nodeSelector: { role: 'node' }, containers: [{ image: 'holdfast/logapi:v1' }] } },
    },
    status: { replicas: 6, availableReplicas: 6, updatedReplicas: 6, observedGeneration: 1 },
  };
  /** Number of conflicting changes just before ours. */
  rivals = 0;
  readonly deleted: string[] = [];

  readonly ask: KubeApi['request'] = (method, path, body) => {
    if (method === 'DELETE') {
      this.deleted.push(path);
      return answer(200, {});
    }
    if (path.includes('/pods')) return answer(200, { items: PODS });
    if (method === 'GET') return answer(200, this.deployment);
    const { metadata, spec } = body as Stored;
    if (this.rivals > 0) {
      this.rivals -= 1;
      this.deployment.metadata.resourceVersion += 1;
    }
    if (metadata.resourceVersion !== this.deployment.metadata.resourceVersion) {
      return answer(409, 'the object has been modified');
    }
    const { resourceVersion, generation, labels } = this.deployment.metadata;
    this.deployment = {
      ...this.deployment,
      spec,
      metadata: { labels, resourceVersion: resourceVersion + 1, generation: generation + 1 },
    };
    return answer(200, this.deployment);
  };
}

function answer(status: number, body: unknown): ReturnType<KubeApi['request']> {
  return Promise.resolve({ status, body: JSON.stringify(body) });
}

const PODS = [
  {
    metadata: { name: 'logapi-b', deletionTimestamp: '2026-01-31T06:27:20Z' },
    spec: { nodeName: 'n2', containers: [{ image: 'holdfast/logapi:v2' }] },
  },
  {
    metadata: { name: 'logapi-a' },
    spec: {
      nodeName: 'n1',
      containers: [{ image: 'holdfast/logapi:v1' }],
      tolerations: [{ key: 'node.kubernetes.io/unreachable', tolerationSeconds: 300 }],
    },
    status: { conditions: [{ type: 'Ready', status: 'True' }], containerStatuses: [{ restartCount: 3 }] },
  },
];

describe('logapi', () => {
  it('scales without other changes', async () => {
    const store = new Store();
    await new Logapi({ request: store.ask }, CURRENT).scaleTo(12);
    expect(store.deployment.spec).toEqual({ ...new Store().deployment.spec, replicas: 12 });
  });

  it('updates to another version without other changes', async () => {
    const store = new Store();
    await new Logapi({ request: store.ask }, CURRENT).rollTo('v2');
    const { template } = store.deployment.spec;
    expect(template.spec).toEqual({
      nodeSelector: { role: 'node' },
      containers: [{ image: 'holdfast/logapi:v2' }],
    });
    expect(store.deployment.spec.replicas).toBe(6);
  });

  it('retries conflicting changes a limited number of times', async () => {
    const store = new Store();
    store.rivals = 4;
    await new Logapi({ request: store.ask }, CURRENT).scaleTo(3);
    expect(store.deployment.spec.replicas).toBe(3);
    store.rivals = 5;
    await expect(new Logapi({ request: store.ask }, CURRENT).scaleTo(6)).rejects.toThrow('HTTP 409');
  });

  it('restores its initial state, and changes nothing if that is already the case', async () => {
    const store = new Store();
    const logapi = new Logapi({ request: store.ask }, CURRENT);
    expect(await logapi.restore()).toBe(false);
    expect(store.deployment.metadata.generation).toBe(1);
    await logapi.scaleTo(12);
    await logapi.rollTo('v2');
    expect(await logapi.restore()).toBe(true);
    expect(store.deployment.spec).toEqual(new Store().deployment.spec);
  });

  it('is incomplete until the controller has processed the change', async () => {
    const store = new Store();
    const logapi = new Logapi({ request: store.ask }, CURRENT);
    expect(describeIncompleteRollout(await logapi.state(), { replicas: 6, version: 'v1' })).toBeUndefined();
    await logapi.rollTo('v2');
    expect(describeIncompleteRollout(await logapi.state(), { replicas: 6, version: 'v2' })).toBe(
      '6 of 6 replicas available, 6 of 6 pods run v2, not yet processed by the controller',
    );
  });

  it.each([
    { what: 'a pod too many', status: { replicas: 7, availableReplicas: 6, updatedReplicas: 6 } },
    { what: 'an old pod', status: { replicas: 6, availableReplicas: 6, updatedReplicas: 5 } },
    {
      what: 'a pod that is not available',
      status: { replicas: 6, availableReplicas: 5, updatedReplicas: 6 },
    },
    { what: 'none', status: {} },
  ])('is incomplete with $what', async ({ status }) => {
    const store = new Store();
    store.deployment.status = { ...status, observedGeneration: 1 };
    expect(
      describeIncompleteRollout(await new Logapi({ request: store.ask }, CURRENT).state(), {
        replicas: 6,
        version: 'v1',
      }),
    ).toBeDefined();
  });

  it('lists its pods, including those being deleted', async () => {
    expect(await new Logapi({ request: new Store().ask }, CURRENT).pods()).toEqual([
      {
        name: 'logapi-a',
        node: 'n1',
        version: 'v1',
        ready: true,
        deleting: false,
        restarts: 3,
        staysMs: 300_000,
      },
      { name: 'logapi-b', node: 'n2', version: 'v2', ready: false, deleting: true, restarts: 0, staysMs: 0 },
    ]);
  });

  it('reports the error of the apiserver', async () => {
    const ask: KubeApi['request'] = () => Promise.resolve({ status: 403, body: 'forbidden' });
    await expect(new Logapi({ request: ask }, CURRENT).scaleTo(3)).rejects.toThrow(
      'deployments/logapi: HTTP 403 forbidden',
    );
    await expect(new Logapi({ request: ask }, CURRENT).deletePod('x')).rejects.toThrow('HTTP 403 forbidden');
  });
});
