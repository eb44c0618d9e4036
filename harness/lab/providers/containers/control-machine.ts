// The container from which the user's commands work on the hosts of a lab.
import type Docker from 'dockerode';
import type { TestbedDescriptor } from '../../../domain/description.ts';
import { withUnusedObserverAddress } from '../../../domain/topology/addresses.ts';
import { requireDescribedTopology } from '../../../domain/topology/topology.ts';
import { DockerExecHost } from '../../../hosts/docker/docker-exec.ts';
import type { ControlMachine } from '../../../hosts/provider.ts';
import { blankImageOf } from './blank-host.ts';
import { controlContainerOptions } from './host-container.ts';
import { containerName } from './labels.ts';

const CONTROL_MACHINE_NAME = 'holdfast-control';

export async function openControlMachine(
  docker: Docker,
  lab: TestbedDescriptor,
  image: string | undefined,
): Promise<ControlMachine> {
  const topology = requireDescribedTopology(lab.topology);
  const { observer, hosts } = topology;
  const taken = [...hosts, { ...observer, roles: [] }];
  const { address } = withUnusedObserverAddress({ ...topology, hosts: taken }).observer;
  const place = { name: CONTROL_MACHINE_NAME, address, names: observer.names ?? {} };
  const containers = hosts.map(({ name }) => docker.getContainer(containerName(lab.runId, name)));
  const inspectHosts = (): Promise<Docker.ContainerInspectInfo[]> =>
    Promise.all(containers.map((one) => one.inspect()));
  const [ofHosts = ''] = (await inspectHosts()).map(blankImageOf);
  const container = await docker.createContainer(controlContainerOptions(lab, place, image ?? ofHosts));
  await container.start();
  return {
    host: new DockerExecHost({ docker, ...place, container: container.id }),
    whileHostsMayReboot: async (work) => {
      const running = (await inspectHosts()).filter(({ State }) => State.Running && !State.Paused);
      // systemd ends a container with an exit code for a reboot, and without one for a shutdown.
      const setRestart = (Name: string): Promise<unknown> =>
        Promise.all(running.map(({ Id }) => docker.getContainer(Id).update({ RestartPolicy: { Name } })));
      await setRestart('on-failure');
      return work().finally(() => setRestart('no'));
    },
    async close() {
      await container.remove({ force: true });
    },
  };
}
