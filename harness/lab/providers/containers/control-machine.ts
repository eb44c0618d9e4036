// The container from which the user's commands provision the hosts of a lab.
import type Docker from 'dockerode';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { withUnusedObserverAddress } from '../../../domain/topology/addresses.ts';
import { requireDescribedTopology } from '../../../domain/topology/topology.ts';
import { DockerExecHost } from '../../../hosts/docker/docker-exec.ts';
import type { ControlMachine } from '../../../hosts/provider.ts';
import { controlContainerOptions } from './host-container.ts';
import { containerName } from './labels.ts';

const CONTROL_MACHINE_NAME = 'holdfast-control';

export async function openControlMachine(
  docker: Docker,
  lab: TestbedDescriptor,
  image: string,
): Promise<ControlMachine> {
  const topology = requireDescribedTopology(lab.topology);
  const { observer, hosts } = topology;
  const taken = [...hosts, { ...observer, roles: [] }];
  const { address } = withUnusedObserverAddress({ ...topology, hosts: taken }).observer;
  const place = { name: CONTROL_MACHINE_NAME, address, names: observer.names ?? {} };
  const container = await docker.createContainer(controlContainerOptions(lab, place, image));
  await container.start();
  // systemd ends a container with an exit code for a reboot, and without one for a shutdown.
  const setRestart = (policy: string): Promise<unknown> =>
    Promise.all(
      hosts.map(({ name }) =>
        docker.getContainer(containerName(lab.runId, name)).update({ RestartPolicy: { Name: policy } }),
      ),
    );
  await setRestart('on-failure');
  return {
    host: new DockerExecHost({ docker, ...place, container: container.id }),
    close: async () => {
      await Promise.all([container.remove({ force: true }), setRestart('no')]);
    },
  };
}
