// Creates the network of a lab: an internal bridge on which the machine has no address. The machine therefore gets no route to the
// lab, and a lab can have the addresses of a network that the machine reaches.
import type Docker from 'dockerode';
import type { ProvisionOptions } from '../../../hosts/provider.ts';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { gatewayOf } from '../../../domain/topology/addresses.ts';
import { requireDescribedTopology } from '../../../domain/topology/topology.ts';
import { asError, HoldfastError, UsageError } from '../../../util/errors.ts';
import { runOnEngineMachine } from '../engine/engine-machine.ts';
import { acceptOnBridgeScript, LOAD_BR_NETFILTER_SCRIPT, sealBridgeScript } from '../engine/firewall.ts';
import {
  originalInotifyLimitsLabel,
  areInotifyLimitsSufficient,
  raisedInotifyLimits,
  setInotifyLimitsScript,
} from '../engine/inotify.ts';
import type { MachineFacts } from '../engine/machine-facts.ts';
import { kernelSettingsLabel } from '../engine/machine-settings.ts';
import { instancesToTry, shiftTopologyAddresses, type TakenNetwork } from './instances.ts';
import {
  ALL_LABS_FILTER,
  bridgeName,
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
  { inotify, settings }: MachineFacts,
): Promise<TestbedDescriptor> {
  const labs = await docker.listNetworks({ filters: ALL_LABS_FILTER });
  if (labs.some(({ Labels }) => Labels?.[RUN_LABEL] === request.runId)) {
    throw new UsageError(`run ${request.runId} already has a lab`, {
      hint: `remove it first: holdfast down --cluster ${request.runId}`,
    });
  }
  const inotifyLabel = originalInotifyLimitsLabel(
    inotify,
    labs.map(({ Labels }) => Labels ?? {}),
  );
  return createNetworkInFreeRange(docker, request, { ...inotifyLabel, ...kernelSettingsLabel(settings) });
}

/**
 * Prepares the machine for a lab whose network exists: seals the bridge, loads br_netfilter, adds the lab's firewall rule, and raises the inotify limits if
 * necessary.
 */
export async function prepareMachine(
  docker: Docker,
  image: string,
  runId: string,
  machine: MachineFacts,
): Promise<void> {
  const { inotify } = machine;
  const steps = [
    sealBridgeScript(bridgeName(runId)),
    LOAD_BR_NETFILTER_SCRIPT,
    acceptOnBridgeScript({ bridge: bridgeName(runId), runId }),
    ...(areInotifyLimitsSufficient(inotify) ? [] : [setInotifyLimitsScript(raisedInotifyLimits(inotify))]),
  ];
  await runOnEngineMachine(docker, { image, machine, labels: runLabels(runId) }, steps.join('\n'));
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
        Options: {
          'com.docker.network.bridge.name': bridgeName(runId),
          'com.docker.network.bridge.inhibit_ipv4': 'true',
        },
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

/** Docker refuses a network that overlaps another of its networks. */
async function takenNetworks(docker: Docker): Promise<readonly TakenNetwork[]> {
  return (await docker.listNetworks()).flatMap(({ Name: name, Labels, IPAM }) =>
    (IPAM?.Config ?? []).flatMap(({ Subnet: cidr }) => {
      const runId = Labels?.[RUN_LABEL];
      const holder = `the Docker network ${name}${runId === undefined ? '' : ` of run ${runId}`}`;
      return cidr === undefined || cidr.includes(':') ? [] : [{ cidr, holder }];
    }),
  );
}
