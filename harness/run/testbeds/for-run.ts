// Gets the cluster for a run: an attached cluster, an idle lab, or a new lab.
import { join } from 'node:path';
import type { Provider, Testbed } from '../../hosts/provider.ts';
import type { NewCluster, NewClusterOptions } from '../../lab/build/make-cluster.ts';
import { ensureGateway } from '../../lab/gateway/start.ts';
import { providerDefinition } from '../../lab/providers/providers.ts';
import { describeLabAgain } from '../../lab/provision/describe-again.ts';
import { asError, explainError } from '../../util/errors.ts';
import type { ExperimentFrame } from '../experiment.ts';
import { openLabAccess } from '../labs/access/kubeconfig.ts';
import { makeLabOfBase } from '../labs/base.ts';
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
import { hasDied, markAsKept, readOwners, recordOwner, removeTestbed } from './owners.ts';

interface TestbedRequestContext extends ExperimentFrame {
  readonly request: ResolvedRunRequest;
  readonly signal: AbortSignal;
  readonly progress: { readonly done: number };
  /** The run's own lab, to which it has applied a commit. */
  readonly changedLab: Testbed | undefined;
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

interface ObtainedTestbed {
  readonly testbed: Testbed;
  /** The request as it is for that cluster. */
  readonly request: ResolvedRunRequest;
  readonly facts: NewCluster['facts'];
  /** Handles a mistake in the application or its probes, and keeps the lab for the next attempt. CI has no next attempt. */
  readonly keepLabAndThrow: (thrown: unknown) => Promise<never>;
}

export async function obtainTestbedForRun(
  context: TestbedRequestContext,
  provider: Provider,
): Promise<ObtainedTestbed> {
  const { signal, journal, clock, note, changedLab } = context;
  const idle = changedLab
    ? await context.phase('reading the changed lab', () =>
        describeLabAgain(changedLab, context.request.topology, provider, signal),
      )
    : await findAndClaimTestbed(signal, () => findReusableTestbed(context, provider));
  const { lab: testbed, facts } = idle ? { lab: idle } : await createLab(context, provider);
  const { descriptor } = testbed;
  const keepLabAndThrow = changedLab
    ? (thrown: unknown) => Promise.reject(asError(thrown))
    : await registerLabRemoval(context, testbed, provider);
  const request = await withBuiltTopology(context.request, descriptor.topology);
  const isAdapted = request !== context.request;
  const plan = isAdapted && {
    plan: scenariosWithRepeats(request).map(scenarioName),
    ...(request.shard && { wholePlan: request.shard.wholePlan }),
  };
  journal.append({ type: 'lab.ready', atMs: clock.now(), descriptor, reused: idle !== undefined, ...plan });
  // The process behind the gateway of a kept lab may have been killed.
  if (idle && descriptor.topology.provision) await ensureGateway(descriptor, provider, signal);
  for (const text of isAdapted ? request.selection : []) note(text);
  return { testbed, request, facts, keepLabAndThrow };
}

async function createLab(
  { request, phase, signal, folder, note, progress: { done } }: TestbedRequestContext,
  provider: Provider,
): Promise<NewCluster> {
  const { topology, build, instance } = request;
  await makeRoomForLab(provider, topology, {
    note,
    signal,
    command: request.command,
    spares: request.isOnOwnLab,
  });
  if (!request.force) await requireCapacity(providerDefinition(provider.name), topology);
  await claimTestbed(folder.id);
  await recordOwner(folder.id, provider.name, request.topologySource);
  // A lab that follows a drill is built from the working tree.
  const base = done === 0 ? request.baseRevision : undefined;
  const make = (options: NewClusterOptions): Promise<NewCluster> =>
    base ? makeLabOfBase(base, options, (own) => build.make(own)) : build.make(options);
  return phase('cluster', (progress) =>
    make({
      provider,
      topology,
      fresh: request.fresh === true,
      runId: folder.id,
      progress,
      note,
      signal,
      logFolder: join(folder.path, 'hosts'),
      ...(instance !== undefined && { instance }),
    }),
  ).catch(async (thrown: unknown) => {
    // If this fails too, the record stays, so that the next run tries again.
    await removeTestbed(provider, folder.id, note).catch(() => undefined);
    throw thrown;
  });
}

/** Registers the removal of a lab that exists only for this run, or for one that has died. */
async function registerLabRemoval(
  { request, folder, atEnd, signal, note }: TestbedRequestContext,
  lab: Testbed,
  provider: Provider,
): Promise<ObtainedTestbed['keepLabAndThrow']> {
  const { runId, topology } = lab.descriptor;
  const wasKept =
    topology.application !== undefined &&
    !request.lab &&
    (await readLabUse(lab).catch(() => undefined))?.isTemporary === true;
  const owner = readOwners().find(({ id }) => id === runId);
  const isOrphan = owner !== undefined && !request.lab && (await hasDied(owner));
  const isTemporary = !request.keep && (runId === folder.id || wasKept || isOrphan);
  const work = (): Promise<unknown> => removeTestbed(provider, runId, note);
  const cancelRemoval = isTemporary ? atEnd({ name: 'removing the cluster', what: 'lab', work }) : undefined;
  if (request.keep) markAsKept(runId);
  await recordLabUse(lab, request.topologySource);
  if (request.drills && !isTemporary)
    note(`no run can use the lab ${runId} after its drill; holdfast down removes it`);
  const keep = async (): Promise<void> => {
    await recordLabUse(lab, request.topologySource, isTemporary);
    note(keptLabNote(await openLabAccess(lab)));
    markAsKept(runId);
    cancelRemoval?.();
  };
  return async (thrown) => {
    const isLastAttempt = [request.fresh, request.isOnOwnLab, request.shard, process.env['CI']].some(Boolean);
    if (topology.application && !signal.aborted && !(isTemporary && isLastAttempt))
      await keep().catch((also: unknown) => note(explainError(also)));
    throw thrown;
  };
}
