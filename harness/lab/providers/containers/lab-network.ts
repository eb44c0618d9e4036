// Creates the network of a lab: an internal bridge with addresses that are free on this machine.
import { networkInterfaces } from 'node:os';
import type Docker from 'dockerode';
import { runLocal } from '../../../hosts/local.ts';
import type { ProvisionOptions } from '../../../hosts/provider.ts';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { gatewayOf } from '../../../domain/topology/addresses.ts';
import { planIn } from '../../../domain/topology/topology.ts';
import { asError, HoldfastError, UsageError } from '../../../util/errors.ts';
import { onEngineMachine } from '../engine/engine-machine.ts';
import { acceptOnBridge, LOAD_BRIDGE_FILTER } from '../engine/firewall.ts';
import {
  formerLimitsLabel,
  inotifySuffices,
  raisedLimits,
  readInotifyLimits,
  writeInotifyLimits,
} from '../engine/inotify.ts';
import { instancesToTry, shiftTopology, type TakenNetwork } from './instances.ts';
import {
  bridgeName,
  labelFilter,
  type Labels,
  networkLabels,
  networkName,
  RUN_LABEL,
  runLabels,
} from './labels.ts';

/**
 * Creates the network in the first free instance.
 * @throws UsageError when the run already has a lab or no address range is free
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
  const extraLabels = formerLimitsLabel(
    inotify,
    labs.map(({ Labels }) => Labels ?? {}),
  );
  return createInFreeInstance(docker, request, extraLabels);
}

/** Adds the firewall rule of a lab whose network exists, and gives the kernel what its hosts need. */
export async function prepareMachine(docker: Docker, image: string, runId: string): Promise<void> {
  const inotify = await readInotifyLimits();
  const steps = [
    LOAD_BRIDGE_FILTER,
    acceptOnBridge({ bridge: bridgeName(runId), runId }),
    ...(inotifySuffices(inotify) ? [] : [writeInotifyLimits(raisedLimits(inotify))]),
  ];
  await onEngineMachine(docker, { image, labels: runLabels(runId) }, steps.join('\n'));
}

async function createInFreeInstance(
  docker: Docker,
  { topology, runId, instance: fixed }: ProvisionOptions,
  extraLabels: Labels,
): Promise<TestbedDescriptor> {
  let refusal: Error | undefined;
  for (const instance of instancesToTry(topology, await takenNetworks(docker), fixed)) {
    const descriptor: TestbedDescriptor = {
      provider: 'containers',
      runId,
      instance,
      createdAt: new Date().toISOString(),
      topology: shiftTopology(topology, instance),
    };
    const { network } = planIn(descriptor.topology);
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
      refusal = asError(thrown);
      // Only worth another try if another process has taken the addresses in the meantime.
      if (!/overlap/i.test(refusal.message)) break;
    }
  }
  throw new HoldfastError(`cannot create the Docker network of run ${runId}`, { cause: refusal });
}

/** All IPv4 networks in use on this machine: of Docker, interfaces and routes. */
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
  // Docker's networks first: they have routes too, but the name of the run is more helpful in messages.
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
