// Shows whether the nodes notice changes of Services and pods. kube-proxy learns of them over one idle connection. When the VIP
// moves, it stays connected to the former holder until it asks for a sign of life, which it does every 30 s.
import { call, unless } from '../kube/calls.ts';
import type { Stage } from './definition.ts';

const NAME = 'logapi-changed';
const namespace = 'default';

/** Demands that another Service for logapi, which exists only meanwhile, answers on every node. */
export async function demandNewService(
  { cluster, demand }: Pick<Stage, 'cluster' | 'demand'>,
  timeoutMs: number,
): Promise<void> {
  const remove = (): Promise<unknown> =>
    call(cluster, ({ core }) => core.deleteNamespacedService({ namespace, name: NAME })).catch(unless(404));
  // A run that was killed may have left one.
  await remove();
  const body = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: NAME },
    spec: { type: 'NodePort', selector: { app: 'logapi' }, ports: [{ port: 8080 }] },
  };
  const { spec } = await call(cluster, ({ core }) => core.createNamespacedService({ namespace, body }));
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
