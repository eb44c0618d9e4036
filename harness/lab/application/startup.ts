// Follows the start of the user's application, and ends the wait as soon as it is clear that a pod cannot start.
import type { V1ContainerStatus, V1Pod } from '@kubernetes/client-node';
import { readEventsOf, withEvidence } from '../../cluster/state/application-evidence.ts';
import {
  findUnreadyParts,
  listApplicationPods,
  unreadyContainersOf,
  type UnreadyPart,
  whyUnschedulable,
  isUnreadyPod,
} from '../../cluster/state/application.ts';
import type { KubeApi } from '../../kube/client.ts';
import { HoldfastError, UsageError } from '../../util/errors.ts';
import { createSecretMasker } from '../../util/secrets.ts';
import { scaleTimeout } from '../../util/timeout-scale.ts';
import { sleepFor, waitFor } from '../../util/wait.ts';

const READY_TIMEOUT_MS = 180_000;
const POLL_INTERVAL_MS = 1_000;
/** An operator creates its pods some time after it is ready itself. */
const SETTLING_MS = 3_000;
/** A pod may fail only because it needs another pod, so the wait ends when every pod that is not ready has been failing for this long. */
const PATIENCE_MS = 15_000;
/** A command that still runs may be about to create what the pods lack. */
const PATIENCE_DURING_COMMAND_MS = 45_000;
/** Beside pods that may still get ready, a pod that has never started gets this many times the patience. */
const PATIENCE_FACTOR = 3;
const MIN_RUN_AFTER_CRASH_MS = 10_000;
const MIN_REPEATED_FAILURES = 2;
const MISSING_IMAGE_REASON = /^(ErrImagePull|ImagePullBackOff|ErrImageNeverPull|InvalidImageName)$/;

export interface StartupState {
  readonly unready: readonly UnreadyPart[];
  /** The parts that further waiting does not help. */
  readonly stuck: readonly UnreadyPart[];
  readonly unchangedMs: number;
}

/** Returns a function that reads the state, and compares it with the states that it has read before. */
export function createStartupPoller(
  api: KubeApi,
  patienceMs: number,
  now = (): number => performance.now(),
): () => Promise<StartupState> {
  let first:
    { readonly names: string; readonly atMs: number; readonly failures: readonly number[] } | undefined;
  return async () => {
    const pods = await listApplicationPods(api);
    const waiting = pods.filter((pod) => isUnreadyPod(pod) || isPendingOrCrashing(pod));
    const unready = await findUnreadyParts(api, waiting);
    const failures = await Promise.all(unready.map((part) => countFailures(api, part)));
    const names = unready.map(({ name }) => name).join();
    const isJobAwaited =
      unready.length > 0 &&
      pods.some((pod) => pod.spec?.restartPolicy !== 'Always' && !waiting.includes(pod));
    if (first?.names !== names || isJobAwaited) first = { names, atMs: now(), failures };
    const [unchangedMs, earlier] = [now() - first.atMs, first.failures];
    const keepsFailing = ({ pod = {} }: UnreadyPart, index: number): boolean =>
      whyUnschedulable(pod) !== undefined ||
      ((failures[index] ?? 0) - (earlier[index] ?? 0) >= MIN_REPEATED_FAILURES &&
        !unreadyContainersOf(pod).some(({ state }) => state?.running));
    const failing = unchangedMs >= scaleTimeout(patienceMs) ? unready.filter(keepsFailing) : [];
    const isOverdue = unchangedMs >= scaleTimeout(PATIENCE_FACTOR * patienceMs);
    const stuck = failing.filter(
      (part) => failing.length === unready.length || (isOverdue && !hasRestarted(part)),
    );
    return { unready, stuck: stuck.length > 0 ? stuck : unready.filter(lacksImage), unchangedMs };
  };
}

/**
 * The pod of a Job must start, but need not end: it may be a load generator. A pod without a readiness probe is ready for a moment after
 * each crash.
 */
function isPendingOrCrashing({ status }: V1Pod): boolean {
  const hasJustCrashed = ({ restartCount, state }: V1ContainerStatus): boolean =>
    restartCount > 0 &&
    Date.now() - new Date(state?.running?.startedAt ?? Date.now()).getTime() < MIN_RUN_AFTER_CRASH_MS;
  return status?.phase === 'Pending' || (status?.containerStatuses ?? []).some(hasJustCrashed);
}

function hasRestarted({ pod = {} }: UnreadyPart): boolean {
  return unreadyContainersOf(pod).some(({ restartCount }) => restartCount > 0);
}

function lacksImage({ pod = {} }: UnreadyPart): boolean {
  return unreadyContainersOf(pod).some(({ state }) =>
    MISSING_IMAGE_REASON.test(state?.waiting?.reason ?? ''),
  );
}

/** Counts restarts, and events such as FailedMount and FailedCreate. */
async function countFailures(api: KubeApi, part: UnreadyPart): Promise<number> {
  const events = (await readEventsOf(api, part)).filter(({ reason }) => reason?.includes('Failed'));
  return [
    ...events.map(({ count = 1 }) => count),
    ...unreadyContainersOf(part.pod ?? {}).map(({ restartCount }) => restartCount),
  ].reduce((sum, count) => sum + count, 0);
}

/** @throws UsageError if a pod cannot start, or HoldfastError if the application is not ready in time */
export async function awaitApplicationReady(api: KubeApi, signal: AbortSignal): Promise<void> {
  const poll = createStartupPoller(api, PATIENCE_MS);
  const limit = { timeoutMs: READY_TIMEOUT_MS, intervalMs: POLL_INTERVAL_MS, signal };
  const hopeless = await waitFor('the pods of the application', limit, async () => {
    const { unready, stuck, unchangedMs } = await poll();
    const isOver = stuck.length > 0 || (unready.length === 0 && unchangedMs >= SETTLING_MS);
    return isOver ? { done: stuck } : { missing: unready.map(({ name }) => name).join(', ') };
  }).catch(async (thrown: unknown) => {
    signal.throwIfAborted();
    const details = await describeParts(api, (await poll()).unready);
    throw new HoldfastError(`the application is not ready:\n${details}`, { cause: thrown });
  });
  if (hopeless.length > 0) throw await cannotStartError(api, hopeless);
}

/**
 * Runs work that may wait for pods itself, as helm install --wait does.
 * @throws UsageError if a pod cannot start meanwhile
 */
export async function unlessPodsAreStuck<T>(
  api: KubeApi,
  parent: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const ending = new AbortController();
  const signal = AbortSignal.any([parent, ending.signal]);
  const poll = createStartupPoller(api, PATIENCE_DURING_COMMAND_MS);
  const monitor = async (): Promise<void> => {
    while (!signal.aborted) {
      await sleepFor(2 * POLL_INTERVAL_MS, signal);
      // The wait for readiness follows, and reports an API that does not answer.
      const { stuck = [] } = (await poll().catch(() => undefined)) ?? {};
      if (stuck.length > 0) ending.abort(await cannotStartError(api, stuck));
    }
  };
  const monitoring = monitor().catch(() => undefined);
  try {
    return await work(signal);
  } finally {
    ending.abort();
    await monitoring;
  }
}

async function cannotStartError(api: KubeApi, parts: readonly UnreadyPart[]): Promise<UsageError> {
  return new UsageError(`the application cannot start:\n${await describeParts(api, parts)}`, {
    hint: parts.some(lacksImage)
      ? 'a lab reaches no registry: add the image to application.images, set imagePullPolicy to IfNotPresent, and run the command again'
      : 'correct the application, and run the command again',
  });
}

async function describeParts(api: KubeApi, unready: readonly UnreadyPart[]): Promise<string> {
  const { parts, output } = await withEvidence(api, unready);
  return [
    ...parts.map(({ name, reason }) => `${name}: ${reason}`).map(createSecretMasker()),
    ...output.map(({ title, text }) => `${title}:\n${text.replaceAll(/^/gm, '  ')}`),
  ].join('\n');
}
