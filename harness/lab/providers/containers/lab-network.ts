// Creates the network of a lab: an internal bridge with addresses that are free on this machine.
import { networkInterfaces } from 'node:os';
import type Docker from 'dockerode';
import { runLocal } from '../../../hosts/local.ts';
import type { ProvisionOptions } from '../../../hosts/provider.ts';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { gatewayOf } from '../../../domain/topology/addresses.ts';
import { requireDescribedTopology } from '../../../domain/topology/topology.ts';
import { asError, HoldfastError, UsageError } from '../../../util/errors.ts';
import { runOnEngineMachine } from '../engine/engine-machine.ts';
import { acceptOnBridgeScript, LOAD_BR_NETFILTER_SCRIPT } from '../engine/firewall.ts';
import {
  originalInotifyLimitsLabel,
  areInotifyLimitsSufficient,
  raisedInotifyLimits,
  readInotifyLimits,
  setInotifyLimitsScript,
} from '../engine/inotify.ts';
import { instancesToTry, shiftTopologyAddresses, type TakenNetwork } from './instances.ts';
import {
  bridgeName,
  labelFilter,
  type DockerLabels,
  networkLabels,
  networkName,
  RUN_LABEL,
  runLabels,
} from './labels.ts';

/**
 * Creates the lab's Docker network in the first free address range.
 * @throws UsageError if the run already has a lab, or if no address range is free
 */
export async function createLabNetwork(
  docker: Docker,
  request: ProvisionOptions,
): Promise<TestbedDescriptor> {
  const labs = await docker.listNetworks({ filters: labelFilter() });
  if (labs.some(({ Labels }) => Labels?.[RUN_LABEL] === request.runId)) {
    throw new UsageError(`run ${request.runId} already has a lab`, {
      hint: `remove it first: holdfast down --cluster ${request.runId}`,
    });
  }
  const inotify = await readInotifyLimits();
  const extraLabels = originalInotifyLimitsLabel(
    inotify,
    labs.map(({ Labels }) => Labels ?? {}),
  );
  return createNetworkInFreeRange(docker, request, extraLabels);
}

/**
 * Prepares the machine for a lab whose network exists: loads br_netfilter, adds the lab's firewall rule, and raises the inotify limits if
 * necessary.
 */
export async function prepareMachine(docker: Docker, image: string, runId: string): Promise<void> {
  const inotify = await readInotifyLimits();
  const steps = [
    LOAD_BR_NETFILTER_SCRIPT,
    acceptOnBridgeScript({ bridge: bridgeName(runId), runId }),
    ...(areInotifyLimitsSufficient(inotify) ? [] : [setInotifyLimitsScript(raisedInotifyLimits(inotify))]),
  ];
  await runOnEngineMachine(docker, { image, labels: runLabels(runId) }, steps.join('\n'));
}

async function createNetworkInFreeRange(
  docker: Docker,
  { topology, runId, instance: fixed }: ProvisionOptions,
  extraLabels: DockerLabels,
): Promise<TestbedDescriptor> {
  let lastError: Error | undefined;
  for (const instance of instancesToTry(topology, await takenNetworks(docker), fixed)) {
    const descriptor: TestbedDescriptor = {
      provider: 'containers',
      runId,
      instance,
      createdAt: new Date().toISOString(),
      topology: shiftTopologyAddresses(topology, instance),
    };
    const { network } = requireDescribedTopology(descriptor.topology);
    try {
      await docker.createNetwork({
        Name: networkName(runId),
        Driver: 'bridge',
        Internal: true,
        CheckDuplicate: true,
        IPAM: { Driver: 'default', Config: [{ Subnet: network, Gateway: gatewayOf(network) }] },
        Options: { 'com.docker.network.bridge.name': bridgeName(runId) },
        Labels: { ...networkLabels(descriptor), ...extraLabels },
      });
      return descriptor;
    } catch (thrown) {
      lastError = asError(thrown);
      // The next range is tried only if another process has taken this range in the meantime.
      if (!/overlap/i.test(lastError.message)) break;
    }
  }
  throw new HoldfastError(`cannot create the Docker network of run ${runId}`, { cause: lastError });
}

/** Returns all IPv4 networks that Docker, interfaces or routes use on this machine. */
async function takenNetworks(docker: Docker): Promise<readonly TakenNetwork[]> {
  const [networks, routes] = await Promise.all([docker.listNetworks(), routedNetworks()]);
  const ofDocker = networks.flatMap(({ Name: name, Labels, IPAM }) =>
    (IPAM?.Config ?? []).flatMap(({ Subnet: cidr }) => {
      const runId = Labels?.[RUN_LABEL];
      const holder = `the Docker network ${name}${runId === undefined ? '' : ` of run ${runId}`}`;
      return cidr === undefined || cidr.includes(':') ? [] : [{ cidr, holder }];
    }),
  );
  const ofInterfaces = Object.entries(networkInterfaces()).flatMap(([name, addresses]) =>
    (addresses ?? []).flatMap(({ family, cidr }) =>
      family === 'IPv4' && cidr !== null ? [{ cidr, holder: `the interface ${name} of this machine` }] : [],
    ),
  );
  // Docker's networks come first. They also appear as routes, but a message that names the run is more helpful.
  return [...ofDocker, ...ofInterfaces, ...routes];
}

export async function routedNetworks(): Promise<readonly TakenNetwork[]> {
  return parseRoutes((await runLocal(['sh', '-c', 'PATH=$PATH:/usr/sbin:/sbin ip -4 -j route'])).stdout);
}

/** Parses `ip -4 -j route`, without the default route. */
export function parseRoutes(json: string): readonly TakenNetwork[] {
  const routes = JSON.parse(json || '[]') as readonly { readonly dst: string; readonly dev?: string }[];
  return routes
    .filter(({ dst }) => dst !== 'default')
    .map(({ dst, dev }) => ({
      cidr: dst.includes('/') ? dst : `${dst}/32`,
      holder: `a route of this machine (${dev ?? 'no interface'})`,
    }));
}
