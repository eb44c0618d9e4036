// Removes the namespaces that the clients of --load leave in a cluster if their run is killed.
import type { Testbed } from '../../hosts/provider.ts';
import { removeLoadNamespaces } from '../../kube/namespace.ts';
import { asError } from '../../util/errors.ts';
import { withTimeout } from '../../util/wait.ts';
import { withCluster } from '../testbeds/find.ts';

const NAMESPACE_REMOVAL_TIMEOUT_MS = 15_000;

/**
 * Deletes the load namespaces of killed runs; Kubernetes then deletes their content. Do not call this while a run uses the cluster. If the
 * API does not answer, the function shows a note instead of failing.
 */
export async function removeLeftoverLoadNamespaces(
  testbed: Testbed,
  note: (text: string) => void,
): Promise<void> {
  const { name } = testbed.descriptor.topology;
  const removal = withCluster(testbed, async (cluster) => {
    for (const namespace of await removeLoadNamespaces(cluster))
      note(`${name}: removed the namespace ${namespace}, which a killed run with --load had left`);
  });
  await withTimeout('an answer of the API', NAMESPACE_REMOVAL_TIMEOUT_MS, removal).catch((thrown: unknown) =>
    note(`${name}: cannot look for what runs with --load have left: ${asError(thrown).message}`),
  );
}
