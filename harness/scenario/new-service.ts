// Tests whether the nodes notice changes of Services and pods. kube-proxy watches them over one idle connection. When the VIP moves,
// kube-proxy stays connected to the former holder until its next keepalive, which it sends every 30 s.
import { callTypedApi, ignoreHttpStatus } from '../kube/calls.ts';
import type { Stage } from './definition.ts';

const TEMPORARY_SERVICE_NAME = 'logapi-changed';
const namespace = 'default';

/** Creates a temporary second Service for logapi, and demands that it answers on every node. */
export async function demandNewService(
  { cluster, demand }: Pick<Stage, 'cluster' | 'demand'>,
  timeoutMs: number,
): Promise<void> {
  const remove = (): Promise<unknown> =>
    callTypedApi(cluster, ({ core }) =>
      core.deleteNamespacedService({ namespace, name: TEMPORARY_SERVICE_NAME }),
    ).catch(ignoreHttpStatus(404));
  // A killed run may have left the Service behind.
  await remove();
  const body = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: TEMPORARY_SERVICE_NAME },
    spec: { type: 'NodePort', selector: { app: 'logapi' }, ports: [{ port: 8080 }] },
  };
  const { spec } = await callTypedApi(cluster, ({ core }) =>
    core.createNamespacedService({ namespace, body }),
  );
  const port = spec?.ports?.[0]?.nodePort;
  try {
    await demand('a new Service answers on every node', timeoutMs, async () => {
      const nodes = await cluster.nodesWithoutLogapi(port);
      return nodes.length === 0 ? undefined : `not on ${nodes.join(', ')}`;
    });
  } finally {
    await remove();
  }
}
