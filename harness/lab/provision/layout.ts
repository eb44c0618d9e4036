// Decides from the surveys of the hosts where clients reach the API, and compares what the hosts show with what the topology says.
import type { HostSurvey } from '../../cluster/survey/host-survey.ts';
import { configuredVips, vipsConfiguredOn } from '../../cluster/survey/vip.ts';
import type { HostPlan } from '../../domain/description.ts';
import { isLoopbackAddress } from '../../domain/endpoint.ts';
import type { Topology } from '../../domain/topology/topology.ts';
import { UsageError } from '../../util/errors.ts';

/** An address of the API, as a kubeconfig on a host has it. */
export interface UsedEndpoint {
  readonly address: string;
  readonly port: number;
  readonly name?: string | undefined;
}

export type EndpointChoice =
  (Partial<UsedEndpoint> & Pick<UsedEndpoint, 'address'>) | { readonly missing: string };

export const untrueError = (key: string, said: string, found: string): UsageError =>
  new UsageError(`the topology says ${key}: ${said}, but ${found}`, {
    hint: 'correct your commands or the topology; without that key, holdfast takes what it finds on the hosts',
  });

/**
 * @param used the endpoints of the workers' kubelets, and then those of the administrators' kubeconfigs
 * @param given the address in the topology
 * @returns what is missing if nothing has that address yet
 * @throws UsageError if the cluster uses another address
 */
export function chooseEndpoint(
  { hosts }: Pick<Topology, 'hosts'>,
  surveys: readonly HostSurvey[],
  used: readonly UsedEndpoint[],
  given?: { readonly key: string; readonly address: string },
): EndpointChoice {
  const isOwn = (address: string): boolean => hosts.some((host) => host.address === address);
  const isMoving = (address: string): boolean => !isOwn(address) && !isLoopbackAddress(address);
  const shared = used.find(({ address }) => isMoving(address))?.address;
  const [onlyVip, ...otherVips] = configuredVips(surveys).filter(isMoving);
  const address =
    given?.address ?? shared ?? (otherVips.length === 0 ? onlyVip : undefined) ?? used[0]?.address;
  if (address === undefined) return { missing: 'no kubeconfig names the address of the API' };
  // Beside a VIP, an endpoint on one host is a finding, and not a reason to measure that host.
  const actual =
    shared ?? (isMoving(address) || used.some((one) => one.address === address) ? address : used[0]?.address);
  const mayBeAnyMaster = actual !== undefined && isLoopbackAddress(actual) && isOwn(address);
  if (given && actual !== undefined && actual !== address && !mayBeAnyMaster)
    throw untrueError(given.key, address, `the cluster uses ${actual}`);
  const isHeld = surveys.some(({ addresses }) => addresses.some((one) => one.startsWith(`${address}/`)));
  if (isMoving(address) && !isHeld && !vipsConfiguredOn(surveys).includes(address))
    return { missing: `no keepalived.conf or kube-vip has the VIP ${address}, and no host holds it` };
  return used.find((one) => one.address === address) ?? { address };
}

/**
 * Returns the roles of a host. A control-plane node is also a worker if the topology says so, or if there is no other worker.
 * @param given undefined if the topology names none
 * @throws UsageError if the given roles are untrue
 */
export function confirmRoles(
  { name, roles: found }: HostPlan,
  given: HostPlan['roles'] | undefined,
  facts: { readonly takesPods: boolean; readonly hasWorkers: boolean; readonly mayHoldVip: boolean },
): HostPlan['roles'] {
  const isMaster = found.includes('master');
  const possible = [...found, ...(isMaster && facts.takesPods ? (['node'] as const) : [])];
  if (!given) return facts.hasWorkers ? found : possible;
  const isTrue = (role: HostPlan['roles'][number]): boolean =>
    possible.includes(role) || (role === 'balancer' && facts.mayHoldVip);
  if (given.every(isTrue) && found.every((role) => given.includes(role))) return given;
  throw untrueError(
    'roles',
    `[${given.join(', ')}] for ${name}`,
    `your commands gave it [${found.join(', ')}]`,
  );
}
