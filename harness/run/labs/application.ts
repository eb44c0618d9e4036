// Loads and installs the user's application, for the commands that create or use a lab.
import { type Application, readApplication } from '../../lab/application/application.ts';
import { installApplication } from '../../lab/application/install.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { ensureEngine } from '../../lab/providers/engine/engine.ts';
import type { Description } from '../../domain/description.ts';
import { releaseFactsOf } from '../../domain/facts.ts';
import { UsageError } from '../../util/errors.ts';
import type { PhaseRunner } from '../../util/progress.ts';
import { withCluster } from '../testbeds/find.ts';

interface ApplicationHooks {
  readonly phase: PhaseRunner;
  readonly signal: AbortSignal;
}

/**
 * Reads and validates the application of a topology. Returns undefined if the topology has no application.
 * @throws UsageError for an invalid manifest or a missing image
 */
export async function loadTopologyApplication(
  topology: Description,
  { phase, signal }: ApplicationHooks,
): Promise<Application | undefined> {
  const { application } = topology;
  if (!application) return undefined;
  if (!releaseFactsOf(topology).hasOwnSteps)
    throw new UsageError(`application does not work with Kubernetes ${topology.cluster.kubernetesVersion}`, {
      hint: 'choose another profile, or a topology without application',
    });
  return phase('checking the application', (progress) =>
    readApplication(topology, () => ensureEngine({ progress, signal })),
  );
}

/** Does nothing if there is no application, or if the lab already runs this version of it. */
export async function installApplicationInLab(
  lab: Testbed,
  application: Application | undefined,
  { phase, signal }: ApplicationHooks,
): Promise<void> {
  if (!application) return;
  await phase('application', (progress) =>
    withCluster(lab, (cluster) => installApplication(cluster, application, { progress, signal })),
  );
}
