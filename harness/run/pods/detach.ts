// The part of `holdfast down` that removes the access pods from an attached cluster.
import { ACCESS_PORT, REMOVE_ACCESS_ARGV } from '../../hosts/pod-access/host-access.ts';
import { COMMAND_POD, ACCESS_NAMESPACE } from '../../hosts/pod-access/manifest.ts';
import { callTypedApi, ignoreHttpStatus } from '../../kube/calls.ts';
import { connectWithKubeconfig } from '../../kube/login/access.ts';
import { ManagedNamespace } from '../../kube/namespace.ts';
import { EXIT_CODES, HoldfastError, UsageError } from '../../util/errors.ts';
import { runInPod } from './command-in-pod.ts';
import { type PodsRecord, removePodsRecord } from './records.ts';

interface RemovePodsOptions {
  readonly force: boolean | undefined;
  readonly note: (text: string) => void;
}

/**
 * If holdfast itself runs in one of the pods, that holdfast first heals and detaches the cluster.
 * @returns a description of what was removed
 * @throws HoldfastError if that fails, in which case the pods and their record are kept
 */
export async function removeAccessPods(record: PodsRecord, options: RemovePodsOptions): Promise<string> {
  const { cluster, choice, fromNode } = record;
  const access = await connectWithKubeconfig(choice);
  const { client } = access;
  try {
    if (fromNode !== undefined) {
      const pod = await callTypedApi(client, ({ core }) =>
        core.readNamespacedPod({ namespace: ACCESS_NAMESPACE, name: COMMAND_POD }),
      ).catch(ignoreHttpStatus(404));
      if (pod?.status?.phase === 'Running') await detachInPod(record, options);
      else {
        options.note(
          `${cluster}: the pod ${COMMAND_POD} does not run, so the nodes may keep an SSH server on port ${ACCESS_PORT}\n` +
            `→ attach and detach the cluster again, or run as root on each node: ${REMOVE_ACCESS_ARGV.join(' ')}`,
        );
      }
    }
    await new ManagedNamespace(client, { name: ACCESS_NAMESPACE, labels: {} }).remove();
  } finally {
    access.close();
  }
  removePodsRecord(cluster);
  return `the namespace ${ACCESS_NAMESPACE} of ${cluster}`;
}

async function detachInPod(record: PodsRecord, { force, note }: RemovePodsOptions): Promise<void> {
  const stderrChunks: Buffer[] = [];
  const exitCode = await runInPod(record, {
    words: ['down', '--cluster', record.cluster, ...(force ? ['--force'] : [])],
    stdout: () => undefined,
    stderr: (bytes) => stderrChunks.push(bytes),
  });
  const text = Buffer.concat(stderrChunks).toString().trim();
  if (exitCode !== EXIT_CODES.pass)
    throw exitCode === EXIT_CODES.usage ? new UsageError(text) : new HoldfastError(text);
  for (const line of text.split('\n').filter(Boolean)) note(line.replace(/^\[[^\]]*\] /, ''));
}
