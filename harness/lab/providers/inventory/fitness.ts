// Checks whether a cluster can be created on existing hosts. All hosts are checked before any is changed, and all problems are
// reported together.
import type { Host } from '../../../hosts/host.ts';
import type { Testbed, ProvisionOptions } from '../../../hosts/provider.ts';
import { EnvironmentError, explainError, HoldfastError, UsageError } from '../../../util/errors.ts';
import { runSteps, type Step } from '../../../util/steps.ts';
import { unmetObserverRequirements, unmetRequirements } from './bare.ts';
import { type LackingHost, missingParts, whatIsMissing } from './missing.ts';
import { connectionError } from './reach.ts';

const CHECK_TIMEOUT_MS = 90_000;

/**
 * @returns the hosts that lack programs or images
 * @throws UsageError that lists the problems of every host; EnvironmentError if the only problem is that hosts are unreachable
 */
export async function requireFit(
  testbed: Testbed,
  options: ProvisionOptions,
): Promise<readonly LackingHost[]> {
  const { topology, needs } = options;
  const unfit: string[] = [];
  const unreachable: Error[] = [];
  const lacking: LackingHost[] = [];
  const check = (host: Host, unmet: () => Promise<readonly string[]>): Step<Testbed> => ({
    name: `${host.name} checked`,
    needs: [],
    timeoutMs: CHECK_TIMEOUT_MS,
    // The step never throws, so that the other hosts are checked too.
    run: async () => {
      const refusal = await connectionError(host);
      if (refusal) return void unreachable.push(refusal);
      try {
        unfit.push(...(await unmet()).map((problem) => `${host.name}: ${problem}`));
      } catch (cause) {
        unreachable.push(new HoldfastError(`${host.name}: the check of the host failed`, { cause }));
      }
    },
  });
  const hosts = topology.hosts.map((plan) => {
    const host = testbed.host(plan.name);
    return check(host, async () => {
      const lacks = await whatIsMissing(host, options);
      if (lacks) lacking.push(lacks);
      return unmetRequirements(host, plan, topology, needs, lacks && missingParts(lacks));
    });
  });
  const observer = check(testbed.observer, () => unmetObserverRequirements(testbed.observer));
  await runSteps([...hosts, observer], testbed, options);

  if (unfit.length + unreachable.length === 0) return lacking;
  const lines = [...unfit.toSorted(), ...unreachable.map((error) => explainError(error))];
  const text = `cannot create a cluster on the hosts of ${topology.name}; nothing was changed:\n${lines.join('\n')}`;
  if (unfit.length === 0 && !unreachable.some((error) => error instanceof UsageError)) {
    throw new EnvironmentError(text);
  }
  throw new UsageError(text, {
    ...(unfit.length > 0 && {
      hint: 'to test a cluster that already runs on these hosts, use holdfast attach',
    }),
  });
}
