// Gets the cluster for a run: an attached cluster, an idle lab, or a new lab.
import { join } from 'node:path';
import type { Provider, Testbed } from '../../hosts/provider.ts';
import { describeMissedDownloads, readDownloads, saveDownloads } from '../../lab/gateway/record.ts';
import { ensureGateway } from '../../lab/gateway/start.ts';
import { providerDefinition } from '../../lab/providers/providers.ts';
import { explainError } from '../../util/errors.ts';
import type { ExperimentFrame } from '../experiment.ts';
import { closeLabAccess, openLabAccess } from '../labs/access/kubeconfig.ts';
import { requireCapacity } from '../labs/capacity.ts';
import { findIdleCluster } from '../labs/idle-cluster.ts';
import { keptLabNote, readLabUse, recordLabUse } from '../labs/lab-use.ts';
import { makeRoomForLab } from '../labs/obsolete-labs.ts';
import {
  type ResolvedRunRequest,
  scenariosWithRepeats,
  withBuiltTopology,
} from '../options/complete-request.ts';
import { scenarioName } from '../../scenario/files.ts';
import { findAndClaimTestbed, claimTestbed, requireTestbedsUnused } from './leases.ts';

interface TestbedRequestContext extends ExperimentFrame {
  readonly request: ResolvedRunRequest;
  readonly signal: AbortSignal;
}

/** Returns a running cluster that the run can use, or undefined if a lab has to be created. */
async function findReusableTestbed(
  { request, note }: TestbedRequestContext,
  provider: Provider,
): Promise<Testbed | undefined> {
  const { attached, lab, fresh, isOnOwnLab, topology, build } = request;
  if (lab) await requireTestbedsUnused([{ descriptor: lab }]);
  const named = attached ?? lab;
  if (named) return provider.attach(named);
  return fresh || isOnOwnLab ? undefined : findIdleCluster(provider, topology, build.name, note);
}

/** @returns the cluster, and the request as it is for that cluster */
export async function obtainTestbedForRun(
  context: TestbedRequestContext,
  provider: Provider,
): Promise<{ readonly testbed: Testbed; readonly request: ResolvedRunRequest }> {
  const { signal, journal, clock, note } = context;
  const idle = await findAndClaimTestbed(signal, () => findReusableTestbed(context, provider));
  const testbed = idle ?? (await createLab(context, provider));
  const { descriptor } = testbed;
  const request = await withBuiltTopology(context.request, descriptor.topology);
  const isAdapted = request !== context.request;
  const plan = isAdapted && {
    plan: scenariosWithRepeats(request).map(scenarioName),
    ...(request.shard && { wholePlan: request.shard.wholePlan }),
  };
  journal.append({ type: 'lab.ready', atMs: clock.now(), descriptor, reused: idle !== undefined, ...plan });
  const { provision } = descriptor.topology;
  // The process behind the gateway of a kept lab may have been killed.
  if (idle && provision)
    await ensureGateway(
      descriptor,
      provider,
      provision.commands.flatMap(({ variables }) => variables),
      signal,
    );
  for (const text of isAdapted ? request.selection : []) note(text);
  return { testbed, request };
}

async function createLab(
  { request, phase, signal, folder, note }: TestbedRequestContext,
  provider: Provider,
): Promise<Testbed> {
  const { topology, build, instance } = request;
  await makeRoomForLab(provider, topology, { note, signal, command: request.command });
  if (!request.force) await requireCapacity(providerDefinition(provider.name), topology);
  await claimTestbed(folder.id);
  const { lab } = await phase('cluster', (progress) =>
    build.make({
      provider,
      topology,
      fresh: request.fresh === true,
      runId: folder.id,
      progress,
      signal,
      logFolder: join(folder.path, 'hosts'),
      ...(instance !== undefined && { instance }),
    }),
  );
  return lab;
}

/** Registers the cleanup that saves the record of the lab's downloads, and reports those that it has missed since its build. */
export function registerDownloadRecord(
  { folder, atEnd, note }: TestbedRequestContext,
  { descriptor }: Testbed,
): void {
  const { runId, topology } = descriptor;
  const earlier = readDownloads(runId).length;
  const work = (): Promise<void> => {
    describeMissedDownloads(readDownloads(runId).slice(earlier), topology.downloads).forEach((text) =>
      note(text),
    );
    return saveDownloads(runId, join(folder.path, 'hosts'));
  };
  atEnd({ name: 'the record of downloads', work });
}

/**
 * Registers the removal of a lab that exists only for this run.
 * @returns a handler for mistakes in the application or its probes, which keeps the lab for the next attempt. CI has no next attempt.
 */
export async function registerLabRemoval(
  { request, folder, atEnd, signal, note }: TestbedRequestContext,
  lab: Testbed,
  provider: Provider,
): Promise<(thrown: unknown) => Promise<never>> {
  const { runId, topology } = lab.descriptor;
  const wasKept =
    topology.application !== undefined &&
    !request.lab &&
    (await readLabUse(lab).catch(() => undefined))?.isTemporary === true;
  const isTemporary = !request.keep && (runId === folder.id || wasKept);
  const work = (): Promise<void> => provider.destroy(runId).then(() => closeLabAccess(runId));
  const cancelRemoval = isTemporary ? atEnd({ name: 'removing the cluster', what: 'lab', work }) : undefined;
  await recordLabUse(lab, request.topologySource);
  if (request.drills && !isTemporary)
    note(`no run can use the lab ${runId} after its drill; holdfast down removes it`);
  const keep = async (): Promise<void> => {
    await recordLabUse(lab, request.topologySource, isTemporary);
    note(keptLabNote(await openLabAccess(lab)));
    cancelRemoval?.();
  };
  return async (thrown) => {
    const isLastAttempt = [request.fresh, request.isOnOwnLab, request.shard, process.env['CI']].some(Boolean);
    if (topology.application && !signal.aborted && !(isTemporary && isLastAttempt))
      await keep().catch((also: unknown) => note(explainError(also)));
    throw thrown;
  };
}
