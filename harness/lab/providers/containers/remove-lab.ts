// Removes labs from this machine. Everything is found by label, including incomplete labs of other processes.
import type Docker from 'dockerode';
import { asError, HoldfastError } from '../../../util/errors.ts';
import { httpStatusOfError } from '../../../util/http-status.ts';
import { waitFor } from '../../../util/wait.ts';
import { findImageWithTools, runOnEngineMachine, withMachineLock } from '../engine/engine-machine.ts';
import { parseBridgeRules, REMOVE_UNUSED_RULES_SCRIPT } from '../engine/firewall.ts';
import { originalInotifyLimits, setInotifyLimitsScript } from '../engine/inotify.ts';
import { readMachineFacts } from '../engine/machine-facts.ts';
import { describeChangedSettings } from '../engine/machine-settings.ts';
import { ALL_LABS_FILTER, labelFilter, runLabels } from './labels.ts';
import { thawContainer } from './thaw.ts';

const REMOVAL_TIMEOUT_MS = 60_000;

/**
 * Removes containers, volumes, firewall rules and the network of one run, or of all runs. Idempotent.
 * @param note gets the kernel settings of the machine that have changed since the lab was created
 * @returns descriptions of what was removed
 * @throws HoldfastError with all failures, after trying everything
 */
export async function removeLab(
  docker: Docker,
  runId?: string,
  note?: (text: string) => void,
): Promise<readonly string[]> {
  const removed: string[] = [];
  const errors: Error[] = [];
  const attempt = async (what: string, removal: () => Promise<unknown>): Promise<void> => {
    try {
      if ((await removal()) !== false) removed.push(what);
    } catch (thrown) {
      const isGone = httpStatusOfError(thrown) === 404;
      if (!isGone) errors.push(new Error(`${what} could not be removed`, { cause: asError(thrown) }));
    }
  };

  const filters = labelFilter(runId);
  // The Docker Engine still completes the requests of a killed run, so new containers can appear during the removal.
  for (const tried = new Set<string>(); ;) {
    const containers = (await docker.listContainers({ all: true, filters })).filter(
      ({ Id }) => !tried.has(Id),
    );
    if (containers.length === 0) break;
    for (const { Id } of containers) tried.add(Id);
    await Promise.all(
      containers.map(({ Id, Names }) =>
        attempt(`container ${Names[0]?.slice(1) ?? Id}`, () => removeContainer(docker, Id)),
      ),
    );
  }
  // Docker 20.10 answers with null if there is no volume.
  const volumes = (await docker.listVolumes({ filters })).Volumes as readonly { Name: string }[] | null;
  for (const { Name } of volumes ?? [])
    await attempt(`volume ${Name}`, () => docker.getVolume(Name).remove());
  await withMachineLock(async () => {
    const networks = await docker.listNetworks({ filters });
    for (const { Id, Name } of networks)
      await attempt(`network ${Name}`, () => docker.getNetwork(Id).remove());
    await attempt('firewall rules', async () => {
      removed.push(...(await restoreMachine(docker, networks, note)));
      return false;
    });
  });

  if (errors.length === 0) return removed;
  throw new HoldfastError('the lab was only partly removed', {
    cause: new AggregateError(errors, errors.map(({ message }) => message).join('; ')),
    hint: 'run holdfast down again',
  });
}

async function removeContainer(docker: Docker, id: string): Promise<void> {
  const remove = (): Promise<unknown> => docker.getContainer(id).remove({ force: true, v: true });
  try {
    await remove();
  } catch (thrown) {
    if (httpStatusOfError(thrown) === 500) {
      // If the cause is another one, the second attempt names it.
      await thawContainer(docker, id).catch(() => undefined);
      await remove();
      return;
    }
    if (httpStatusOfError(thrown) !== 409) throw thrown;
    // Another process is removing the container. The network can only be removed afterwards.
    await waitFor(`the removal of container ${id}`, { timeoutMs: REMOVAL_TIMEOUT_MS }, async () => {
      const left = await docker.listContainers({ all: true, filters: { id: [id] } });
      return left.length === 0 ? { done: true } : { missing: left[0]?.Status ?? 'still there' };
    });
  }
}

/** Removes holdfast's firewall rules for networks that no longer exist. After the last lab, it also restores the inotify limits. */
async function restoreMachine(
  docker: Docker,
  removedNetworks: readonly Docker.NetworkInspectInfo[],
  note: ((text: string) => void) | undefined,
): Promise<readonly string[]> {
  const image = await findImageWithTools(docker);
  const machine = image && (await readMachineFacts(docker, image));
  if (!image || !machine) return [];
  const changes = removedNetworks.flatMap(
    ({ Labels }) => describeChangedSettings(Labels ?? {}, machine.settings) ?? [],
  );
  for (const text of new Set(changes)) note?.(text);
  const isLast = (await docker.listNetworks({ filters: ALL_LABS_FILTER })).length === 0;
  const former = removedNetworks
    .map(({ Labels }) => originalInotifyLimits(Labels ?? {}))
    .find((one) => isLast && one);
  const script = `${REMOVE_UNUSED_RULES_SCRIPT}\n${former ? setInotifyLimitsScript(former) : ''}`;
  const rules = parseBridgeRules(
    await runOnEngineMachine(docker, { image, machine, labels: runLabels('') }, script),
  );
  return [
    ...rules.map((rule) => `firewall rule of run ${rule.runId} on ${rule.bridge}`),
    ...(former ? ['raised inotify limits'] : []),
  ];
}
