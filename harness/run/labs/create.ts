// `holdfast up`: creates a lab that keeps running after the command has ended.
import { join } from 'node:path';
import { surveyOrLoadDescription } from '../../cluster/survey/known-cluster.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { stateDirectory } from '../../hosts/state-directory.ts';
import { providerDefinition, topologyPurposeOf } from '../../lab/providers/providers.ts';
import type { AppliedRepair } from '../../lab/v1.4.5/install/repairs.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { describePlan } from '../../domain/topology/topology.ts';
import { newRunId } from '../../record/run-folder.ts';
import type { StepDuration } from '../../util/steps.ts';
import { withDefaultHooks, type CallerHooks } from '../caller.ts';
import { CREATE_OPTIONS, type CreateRequest } from '../options/options.ts';
import { requireValidOptions } from '../options/request.ts';
import { claimTestbed } from '../testbeds/leases.ts';
import { openLabAccess } from './access/kubeconfig.ts';
import { loadTopologyApplication, installApplicationInLab } from './application.ts';
import { requireCapacity } from './capacity.ts';
import { chooseClusterBuildMethod } from './cluster-builder.ts';
import { withDockerEngine } from './prepare-images.ts';

export interface CreatedLab {
  /** The run ID, by which other commands refer to the cluster. */
  readonly cluster: string;
  readonly lab: TestbedDescriptor;
  /** The path of a kubeconfig that works on this machine until the cluster is removed. */
  readonly kubeconfig?: string;
  readonly totalMs: number;
  readonly steps: readonly StepDuration[];
  /** The repairs that the installation needed. Only the profile v1.4.5 sets this field. */
  readonly repairs?: readonly AppliedRepair[];
}

/** @throws UsageError or EnvironmentError if the request is invalid or this machine is unsuitable; nothing has been created then */
export function createPersistentLab(
  request: CreateRequest = {},
  hooks: CallerHooks = {},
): Promise<CreatedLab> {
  requireValidOptions('create', CREATE_OPTIONS, request);
  return withDockerEngine(() => createLab(request, withDefaultHooks(hooks)));
}

async function createLab(
  request: CreateRequest,
  { note, phase, signal }: Required<CallerHooks>,
): Promise<CreatedLab> {
  const { instance, sequential = false, fresh = sequential, force = false } = request;
  const kind = providerDefinition(request.provider ?? CREATE_OPTIONS.provider.default);
  const { topology, warnings } = loadTopology(request.topology, topologyPurposeOf(kind));
  const build = await chooseClusterBuildMethod({ ...request, plan: topology }, kind);
  for (const text of [...warnings, ...build.notes]) note(text);
  if (!force) await requireCapacity(kind, topology);
  const plan = describePlan({ ...topology, kubernetesVersion: build.kubernetesVersion });
  const application = await loadTopologyApplication(plan, { phase, signal });
  const provider = await build.openProvider(phase, signal);
  const cluster = newRunId(new Date());
  await claimTestbed(cluster);
  const startedAt = performance.now();
  const {
    lab: testbed,
    steps,
    repairs,
  } = await phase('cluster', (progress) =>
    build.make({
      provider,
      topology: plan,
      runId: cluster,
      progress,
      signal,
      logFolder: join(stateDirectory(), 'failed-clusters', cluster),
      ...(instance !== undefined && { instance }),
      sequential,
      fresh,
    }),
  );
  const totalMs = performance.now() - startedAt;
  try {
    const [kubeconfig] = await Promise.all([openLabAccess(testbed), surveyOrLoadDescription(testbed)]);
    await installApplicationInLab(testbed, application, { phase, signal }).catch((thrown: unknown) => {
      note(`the lab keeps running until holdfast down; its kubeconfig is ${kubeconfig}`);
      throw thrown;
    });
    return { cluster, lab: testbed.descriptor, kubeconfig, totalMs, steps, ...(repairs && { repairs }) };
  } finally {
    testbed.close?.();
  }
}
