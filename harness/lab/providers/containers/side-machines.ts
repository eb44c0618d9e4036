// The containers of a lab that are no part of its cluster: the control machine for the user's commands, and the gateway.
import { type Duplex, PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import { hostsOfLab, type TestbedDescriptor } from '../../../domain/description.ts';
import { sideMachineAddresses } from '../../../domain/topology/addresses.ts';
import { requireDescribedTopology } from '../../../domain/topology/topology.ts';
import { DockerExecHost } from '../../../hosts/docker/docker-exec.ts';
import { neverEndingDuplex } from '../../../hosts/docker/tunnel.ts';
import type { ControlMachine, GatewayMachine } from '../../../hosts/provider.ts';
import { httpStatusOfError } from '../../../util/http-status.ts';
import { controlContainerOptions, gatewayContainerOptions } from './host-container.ts';
import { containerName } from './labels.ts';

export async function openControlMachine(
  docker: Docker,
  lab: TestbedDescriptor,
  image: string,
): Promise<ControlMachine> {
  const topology = requireDescribedTopology(lab.topology);
  const { observer } = topology;
  const place = {
    name: 'holdfast-control',
    address: sideMachineAddresses(topology).control,
    names: observer.names ?? {},
  };
  const container = await docker.createContainer(controlContainerOptions(lab, place, image));
  await container.start();
  return {
    host: new DockerExecHost({ docker, ...place, container: container.id }),
    whileHostsMayReboot: async (work) => {
      const all = await Promise.all(
        hostsOfLab(topology).map(({ name }) => docker.getContainer(containerName(lab.runId, name)).inspect()),
      );
      const running = all.filter(({ State }) => State.Running && !State.Paused);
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

/** Creates the container unless the lab has it. It has the observer's image. */
export async function openGatewayMachine(docker: Docker, lab: TestbedDescriptor): Promise<GatewayMachine> {
  const topology = requireDescribedTopology(lab.topology);
  const place = { name: 'holdfast-gateway', address: sideMachineAddresses(topology).gateway };
  const container = docker.getContainer(containerName(lab.runId, place.name));
  const { State } = await container.inspect().catch(async (thrown: unknown) => {
    if (httpStatusOfError(thrown) !== 404) throw thrown;
    const { Image } = await docker.getContainer(containerName(lab.runId, topology.observer.name)).inspect();
    return (await docker.createContainer(gatewayContainerOptions(lab, place, Image))).inspect();
  });
  if (!State.Running) await container.start();
  return {
    host: new DockerExecHost({ docker, ...place, container: container.id }),
    async connect(argv, onEnd): Promise<Duplex> {
      const exec = await container.exec({ Cmd: [...argv], AttachStdin: true, AttachStdout: true });
      const stdin = await exec.start({ hijack: true, stdin: true });
      const stdout = new PassThrough();
      docker.modem.demuxStream(stdin, stdout, stdout);
      stdin.on('end', onEnd).on('close', onEnd).on('error', onEnd);
      return neverEndingDuplex({ stdin, stdout });
    },
  };
}
