// Gets the cluster for a run: an attached cluster, an idle lab, or a new lab.
import { join } from 'node:path';
import type { Provider, Testbed } from '../../hosts/provider.ts';
import { providerDefinition } from '../../lab/providers/providers.ts';
import type { ExperimentFrame } from '../experiment.ts';
import { requireCapacity } from '../labs/capacity.ts';
import { findIdleCluster } from '../labs/idle-cluster.ts';
import type { ResolvedRunRequest } from '../options/complete-request.ts';
import { findAndClaimTestbed, claimTestbed } from './leases.ts';

interface TestbedRequestContext extends ExperimentFrame {
  readonly request: ResolvedRunRequest;
  readonly signal: AbortSignal;
}

/** Returns a running cluster that the run can use, or undefined if a lab has to be created. */
async function findReusableTestbed(
  { request, note }: TestbedRequestContext,
  provider: Provider,
): Promise<Testbed | undefined> {
  const { attached, fresh, isOnOwnLab, topology, build } = request;
  if (attached) return provider.attach(attached);
  return fresh || isOnOwnLab ? undefined : findIdleCluster(provider, topology, build.name, note);
}

export async function obtainTestbedForRun(
  context: TestbedRequestContext,
  provider: Provider,
): Promise<Testbed> {
  const { request, phase, signal, folder, journal, clock } = context;
  const { topology, build, instance } = request;
  const idle = await findAndClaimTestbed(signal, () => findReusableTestbed(context, provider));
  if (idle) {
    journal.append({ type: 'lab.ready', atMs: clock.now(), descriptor: idle.descriptor, reused: true });
    return idle;
  }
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
  journal.append({ type: 'lab.ready', atMs: clock.now(), descriptor: lab.descriptor, reused: false });
  return lab;
}
