// Checks whether a cluster can be created on existing hosts. All hosts are checked before any is changed, and all problems are
// reported together.
import type { Host } from '../../../hosts/host.ts';
import type { Testbed, ProvisionOptions } from '../../../hosts/provider.ts';
import { EnvironmentError, explainError, HoldfastError, UsageError } from '../../../util/errors.ts';
import { runSteps, type StepWithDependencies } from '../../../util/steps.ts';
import { unmetObserverRequirements, unmetRequirements } from './prepare-host.ts';
import {
  type HostMissingSoftware,
  describeMissingSoftware,
  findMissingSoftware,
} from './missing-software.ts';
import { connectionError } from './ssh-hosts.ts';

const CHECK_TIMEOUT_MS = 90_000;

/**
 * @returns the hosts that lack programs or images
 * @throws UsageError that lists the problems of every host; EnvironmentError if the only problem is that hosts are unreachable
 */
export async function requireSuitableHosts(
  testbed: Testbed,
  options: ProvisionOptions,
): Promise<readonly HostMissingSoftware[]> {
  const { topology, needs } = options;
  const problems: string[] = [];
  const unreachable: Error[] = [];
  const lacking: HostMissingSoftware[] = [];
  const check = (host: Host, unmet: () => Promise<readonly string[]>): StepWithDependencies<Testbed> => ({
    name: `${host.name} checked`,
    needs: [],
    timeoutMs: CHECK_TIMEOUT_MS,
    // The step never throws, so that the other hosts are checked too.
    run: async () => {
      const connectError = await connectionError(host);
      if (connectError) return void unreachable.push(connectError);
      try {
        problems.push(...(await unmet()).map((problem) => `${host.name}: ${problem}`));
      } catch (cause) {
        unreachable.push(new HoldfastError(`${host.name}: the check of the host failed`, { cause }));
      }
    },
  });
  const hosts = topology.hosts.map((plan) => {
    const host = testbed.host(plan.name);
    return check(host, async () => {
      const lacks = await findMissingSoftware(host, options);
      if (lacks) lacking.push(lacks);
      return unmetRequirements(host, plan, topology, needs, lacks && describeMissingSoftware(lacks));
    });
  });
  const observer = check(testbed.observer, () => unmetObserverRequirements(testbed.observer));
  await runSteps([...hosts, observer], testbed, options);

  if (problems.length + unreachable.length === 0) return lacking;
  const lines = [...problems.toSorted(), ...unreachable.map((error) => explainError(error))];
  const text = `cannot create a cluster on the hosts of ${topology.name}; nothing was changed:\n${lines.join('\n')}`;
  if (problems.length === 0 && !unreachable.some((error) => error instanceof UsageError)) {
    throw new EnvironmentError(text);
  }
  throw new UsageError(text, {
    ...(problems.length > 0 && {
      hint: 'to test a cluster that already runs on these hosts, use holdfast attach',
    }),
  });
}
