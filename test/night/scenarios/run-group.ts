// Runs scenarios of a group on an idle lab or a new one, without retries.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import type { CallerHooks } from '../../../harness/run/caller.ts';
import type { ExperimentOutcome } from '../../../harness/run/experiment.ts';
import { runScenarios } from '../../../harness/run/run.ts';
import { EnvironmentError } from '../../../harness/util/errors.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import type { Group } from './groups.ts';
import { programPath, whyNotWith } from '../programs.ts';

/** @throws EnvironmentError if the group needs a program that is missing */
export async function runGroup(group: Group, hooks: CallerHooks, seed?: number): Promise<ExperimentOutcome> {
  const { name, scenarios, accept, kubernetes = DEFAULT_PROFILE.kubernetesVersion } = group;
  const reports = keptFolder(name);
  const topology = group.hasKubeVip ? topologyWithKubeVip(reports) : group.topology;
  const outcome = await runScenarios(
    { scenarios, seed, accept, retries: 0, kubernetes, topology, reports },
    hooks,
  );
  hooks.signal?.throwIfAborted();
  return outcome;
}

function topologyWithKubeVip(folder: string): string {
  const reason = whyNotWith('kube-vip');
  if (reason !== undefined) throw new EnvironmentError(`the group kube-vip ${reason}`);
  const path = join(folder, 'kube-vip.yaml');
  writeFileSync(path, JSON.stringify({ vip: { by: 'kube-vip', program: programPath('kube-vip') } }));
  return path;
}
