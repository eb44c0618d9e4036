// Finds out whether the cluster runs the pods that the probe `new-pod` creates, and with which image.
import { randomBytes } from 'node:crypto';
import type { V1Pod } from '@kubernetes/client-node';
import { callTypedApi, listNodes, ignoreHttpStatus } from '../../kube/calls.ts';
import type { KubeApi } from '../../kube/client.ts';
import { RUN_NAMESPACE } from '../../kube/namespace.ts';
import { HoldfastError } from '../../util/errors.ts';
import { waitFor } from '../../util/wait.ts';
import type { NewPodProbeConfig } from '../probes/protocol.ts';
import { READ_PROBE_CONFIG_MAP } from '../workload/ledger.ts';
import { NEW_POD_LABEL_SELECTOR, newPodManifest, newPodName } from '../workload/new-pod.ts';

/** The timeout of the trial pod is long, because the nodes may have to pull the image. */
const TRIAL_POD_TIMEOUT_MS = 30_000;

/**
 * Removes the pods that killed runs have left, and starts a trial pod.
 * @param image defaults to the pause image that all nodes have
 * @param isKnownToRun if set, the trial pod is only submitted as a dry run, which saves the seconds that it takes to start
 * @throws HoldfastError with the reason if the trial pod does not run
 */
export async function prepareNewPodProbe(
  api: KubeApi,
  image?: string,
  isKnownToRun = false,
): Promise<NewPodProbeConfig> {
  const { name: namespace } = RUN_NAMESPACE;
  await callTypedApi(api, ({ core }) =>
    core.deleteCollectionNamespacedPod({ namespace, labelSelector: NEW_POD_LABEL_SELECTOR }),
  );
  const [owner, found] = await Promise.all([
    callTypedApi(api, ({ core }) =>
      core.readNamespacedConfigMap({ namespace, name: READ_PROBE_CONFIG_MAP }),
    ).catch(ignoreHttpStatus(404)),
    image ?? findCommonPauseImage(api),
  ]);
  if (found === undefined) throw new HoldfastError('the nodes have no pause image in common');
  const newPods = { image: found, owner: { name: READ_PROBE_CONFIG_MAP, uid: owner?.metadata?.uid ?? '' } };
  const name = newPodName(`trial-${randomBytes(3).toString('hex')}`);
  let isCreated = false;
  try {
    await waitFor('a first pod', { timeoutMs: TRIAL_POD_TIMEOUT_MS, intervalMs: 250 }, async () => {
      // A new namespace refuses pods until it has its service account.
      if (!isCreated) {
        await callTypedApi(api, ({ core }) =>
          core.createNamespacedPod({
            namespace,
            body: newPodManifest(name, newPods),
            ...(isKnownToRun && { dryRun: 'All' }),
          }),
        );
        isCreated = true;
      }
      if (isKnownToRun) return { done: true };
      const pod = await callTypedApi(api, ({ core }) => core.readNamespacedPod({ namespace, name })).catch(
        ignoreHttpStatus(404),
      );
      return ['Running', 'Succeeded'].includes(pod?.status?.phase ?? '')
        ? { done: true }
        : { missing: whyPodIsNotRunning(pod) };
    });
  } finally {
    await callTypedApi(api, ({ core }) => core.deleteNamespacedPod({ namespace, name })).catch(
      ignoreHttpStatus(404),
    );
  }
  return newPods;
}

function whyPodIsNotRunning(pod: V1Pod | undefined): string {
  const status = pod?.status;
  const waiting = status?.containerStatuses?.[0]?.state?.waiting;
  const unscheduled = status?.conditions?.find((one) => one.status === 'False')?.message;
  return (
    [waiting?.reason, waiting?.message ?? unscheduled].filter(Boolean).join(': ') ||
    `it is ${status?.phase ?? 'gone'}`
  );
}

/**
 * Finds a pause image that all schedulable nodes have. It needs no pull, because every node needs it for its pods. A node's status lists at
 * most 50 images.
 */
export async function findCommonPauseImage(api: KubeApi): Promise<string | undefined> {
  const nodes = await listNodes(api);
  const images = nodes
    .filter(
      ({ spec }) => !spec?.unschedulable && !spec?.taints?.some(({ effect }) => effect === 'NoSchedule'),
    )
    .map(({ status }) => (status?.images ?? []).flatMap(({ names }) => names ?? []));
  return images[0]?.find(
    (name) => /\bpause\b.*:[^/]+$/.test(name) && images.every((names) => names.includes(name)),
  );
}
