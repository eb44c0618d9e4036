// Prepares a run or a watch on the lab that --cluster names.
import { loadTopology } from '../../config/read-topology.ts';
import type { TestbedDescriptor } from '../../domain/description.ts';
import { type DescribedTopology, requireDescribedTopology } from '../../domain/topology/topology.ts';
import { readCreationMarker } from '../../lab/build/marker.ts';
import { providerDefinition, topologyPurposeOf } from '../../lab/providers/providers.ts';
import { UsageError } from '../../util/errors.ts';
import type { RunRequest } from '../options/options.ts';
import { type FoundTestbed, withTestbed, findNamedCluster } from '../testbeds/find.ts';
import { openLabAccess } from './access/kubeconfig.ts';
import type { ClusterBuildMethod } from './cluster-builder.ts';
import { changedTopologyKeys } from './idle-cluster.ts';
import { readLabUse } from './lab-use.ts';

export interface NamedLab {
  readonly descriptor: TestbedDescriptor;
  readonly topology: DescribedTopology;
  readonly topologySource: string | undefined;
  readonly build: ClusterBuildMethod;
}

/**
 * Reads the lab's topology file again, so that an edit is never tested on the lab from before it.
 * @throws UsageError if the lab is incomplete, or differs from that file or from the flags
 */
export async function resolveNamedLab(found: FoundTestbed, request: RunRequest): Promise<NamedLab> {
  const { descriptor } = found;
  const { kubernetesVersion } = descriptor.topology.cluster;
  const kind = providerDefinition(descriptor.provider);
  const unusable = (why: string): UsageError =>
    new UsageError(`the lab ${descriptor.runId} ${why}`, {
      hint: `remove it with holdfast down --cluster ${descriptor.runId}, and run without --cluster`,
    });
  if (request.fresh) throw unusable('exists already, and --fresh asks for a new one');
  if (
    /^v?\d/.test(request.kubernetes ?? '') &&
    !`${kubernetesVersion}.`.includes(`${request.kubernetes ?? ''}.`)
  )
    throw unusable(`runs Kubernetes ${kubernetesVersion}, not ${request.kubernetes ?? ''}`);
  const [name, use] = await withTestbed(found, (lab) =>
    Promise.all([readCreationMarker(lab), readLabUse(lab)]),
  );
  if (name === undefined) throw unusable('is incomplete, has been upgraded, or has had a drill');
  const topologySource = request.topology ?? use.topology;
  const plan =
    topologySource === undefined ? undefined : loadTopology(topologySource, topologyPurposeOf(kind)).topology;
  const changed = plan ? changedTopologyKeys(descriptor, plan) : [];
  if (changed.length > 0) throw unusable(`was built before the change of ${changed.join(', ')}`);
  const build = {
    name,
    kubernetesVersion,
    notes: [],
    openProvider: () => kind.open(),
    make: () => Promise.reject(unusable('cannot be built again under its name')),
  };
  const topology = {
    ...requireDescribedTopology(descriptor.topology),
    ...(plan?.application && { application: plan.application }),
  };
  return { descriptor, topology, topologySource, build };
}

/** @throws UsageError if no lab has this name or run ID */
export async function kubeconfigOfLab(name: string, note: (text: string) => void): Promise<string> {
  const found = await findNamedCluster(name, note);
  if (found.descriptor.topology.cluster.isLab) return withTestbed(found, openLabAccess);
  throw new UsageError(`${name} is an attached cluster, not a lab`, {
    unknownName: name,
    hint: 'name its context with --context',
  });
}
