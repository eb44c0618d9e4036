// An API that lists the given objects, for tests of how holdfast reads the state of an application.
import type { KubeApi } from '../../harness/kube/client.ts';

/** @param items by the plural of their kind */
export function listingApi(items: object): KubeApi {
  return {
    request: (_, path) => {
      const listed: unknown = Reflect.get(items, /(\w+)\?/.exec(path)?.[1] ?? '');
      return Promise.resolve({ status: 200, body: JSON.stringify({ items: listed ?? [] }) });
    },
  };
}

/** A pod whose only container is not ready. */
export function podWith(metadata: object, state: object, restartCount = 0): object {
  return {
    metadata: { namespace: 'shop', ...metadata },
    spec: { restartPolicy: 'Always' },
    status: { containerStatuses: [{ name: 'main', image: 'shop/main', state, restartCount }] },
  };
}
