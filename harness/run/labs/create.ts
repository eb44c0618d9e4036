// `holdfast up`: creates a lab that keeps running after the command has ended, or installs the application again in such a lab.
import { join } from 'node:path';
import { surveyOrLoadDescription } from '../../cluster/survey/known-cluster.ts';
import { defaultTopology } from '../../config/project.ts';
import { loadTopology } from '../../config/read-topology.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';
import {
  providerDefinition,
  topologyPurposeOf,
  type ProviderDefinition,
} from '../../lab/providers/providers.ts';
import type { AppliedRepair } from '../../lab/v1.4.5/install/repairs.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { describeUntested } from '../../domain/topology/owners.ts';
import { describePlan, type DescribedTopology } from '../../domain/topology/topology.ts';
import { newRunId } from '../../record/run-folder.ts';
import type { StepDuration } from '../../util/steps.ts';
import { withDefaultHooks, type CallerHooks } from '../caller.ts';
import { CREATE_OPTIONS, type CreateRequest } from '../options/options.ts';
import { requireValidOptions } from '../options/request.ts';
import { openProviders } from '../testbeds/find.ts';
import { openLabFacts } from '../testbeds/lab-facts.ts';
import { claimTestbed, findAndClaimTestbed, releaseTestbed } from '../testbeds/leases.ts';
import { markAsKept, recordOwner, removeTestbed } from '../testbeds/owners.ts';
import { openLabAccess } from './access/kubeconfig.ts';
import { loadTopologyApplication, installApplicationInLab } from './application.ts';
import { requireCapacity } from './capacity.ts';
import { chooseClusterBuildMethod } from './cluster-builder.ts';
import { findIdleCluster } from './idle-cluster.ts';
import { keptLabNote, recordLabUse } from './lab-use.ts';
import { makeRoomForLab } from './obsolete-labs.ts';
import { withDockerEngine } from './prepare-images.ts';

export interface CreatedLab {
  /** The run ID, by which other commands refer to the cluster. */
  readonly cluster: string;
  readonly lab: TestbedDescriptor;
  /** The path of a kubeconfig that works on this machine until the cluster is removed. */
  readonly kubeconfig?: string;
  readonly totalMs: number;
  /** The list is empty if the lab was running already. */
  readonly steps: readonly StepDuration[];
  /** The repairs that the installation needed. Only the profile v1.4.5 sets this field. */
  readonly repairs?: readonly AppliedRepair[];
}

type BuiltLab = Pick<CreatedLab, 'totalMs' | 'steps' | 'repairs'> & { readonly lab: Testbed };

/** @throws UsageError or EnvironmentError if the request is invalid or this machine is unsuitable; nothing has been created then */
export function createPersistentLab(
  request: CreateRequest = {},
  hooks: CallerHooks = {},
): Promise<CreatedLab> {
  requireValidOptions('create', CREATE_OPTIONS, request);
  const topology = request.topology ?? defaultTopology();
  return withDockerEngine(() => createLab({ ...request, topology }, withDefaultHooks(hooks)));
}

async function createLab(request: CreateRequest, caller: Required<CallerHooks>): Promise<CreatedLab> {
  const { note, phase, signal } = caller;
  const { instance, sequential = false, fresh = sequential, force = false } = request;
  const kind = providerDefinition(request.provider ?? CREATE_OPTIONS.provider.default);
  const { topology, warnings } = loadTopology(request.topology, topologyPurposeOf(kind));
  const build = await chooseClusterBuildMethod({ ...request, plan: topology }, kind);
  for (const text of [...warnings, ...build.notes]) note(text);
  const plan = describePlan({ ...topology, kubernetesVersion: build.kubernetesVersion });
  const application = await loadTopologyApplication(plan, { phase, signal });
  const asksForAnother = fresh || force || instance !== undefined;
  const idle =
    application && !asksForAnother ? await claimIdleLab(kind, plan, build.name, caller) : undefined;
  const buildLab = async (): Promise<BuiltLab> => {
    for (const existing of await openProviders([kind]))
      await makeRoomForLab(existing, plan, { note, signal, command: request.command });
    if (!force) await requireCapacity(kind, topology);
    const provider = await build.openProvider(phase, signal);
    const runId = newRunId(new Date());
    await claimTestbed(runId);
    await recordOwner(runId, provider.name, request.topology);
    const logFolder = join(stateDirectory(), 'failed-clusters', runId);
    const options = { provider, topology: plan, runId, signal, note, logFolder, sequential, fresh };
    const startedAt = performance.now();
    const { facts, ...made } = await phase('cluster', (progress) =>
      build.make({ ...options, progress, ...(instance !== undefined && { instance }) }),
    ).catch(async (thrown: unknown) => {
      await removeTestbed(provider, runId, note).catch(() => undefined);
      throw thrown;
    });
    if (facts && !application) await (await openLabFacts(made.lab))?.keep(facts);
    return { ...made, totalMs: performance.now() - startedAt };
  };
  const { lab, ...built } = idle ? { lab: idle, steps: [], totalMs: 0 } : await buildLab();
  try {
    markAsKept(lab.descriptor.runId);
    const untested = describeUntested(lab.descriptor.topology);
    if (untested !== undefined) note(untested);
    const [kubeconfig, survey] = await Promise.all([
      openLabAccess(lab),
      idle ? undefined : surveyOrLoadDescription(lab),
      recordLabUse(lab, request.topology),
    ]);
    await installApplicationInLab(lab, application, { phase, signal }).catch((thrown: unknown) => {
      note(keptLabNote(kubeconfig));
      throw thrown;
    });
    // As in a run, a new lab of holdfast's own design is not searched for hidden defects.
    if (survey && survey.problem === undefined && !plan.userFiles)
      await (await openLabFacts(lab))?.keep(survey);
    return { cluster: lab.descriptor.runId, lab: lab.descriptor, kubeconfig, ...built };
  } finally {
    lab.close?.();
    await releaseTestbed(lab.descriptor.runId);
  }
}

async function claimIdleLab(
  kind: ProviderDefinition,
  plan: DescribedTopology,
  build: string,
  { note, signal }: Required<CallerHooks>,
): Promise<Testbed | undefined> {
  const [provider] = await openProviders([kind]);
  return provider && findAndClaimTestbed(signal, () => findIdleCluster(provider, plan, build, note));
}
