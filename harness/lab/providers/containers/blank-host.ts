// Replaces the container of a host with one that has never run.
import type Docker from 'dockerode';
import { EnvironmentError } from '../../../util/errors.ts';
import { macAddressFromIp } from './host-container.ts';
import { BLANK_IMAGE_LABEL } from './labels.ts';

/** Returns the image of a blank host. The container's own image may be a saved disk with a whole cluster on it. */
export function blankImageOf({ Config }: Docker.ContainerInspectInfo): string {
  const image = Config.Labels[BLANK_IMAGE_LABEL];
  if (image !== undefined) return image;
  throw new EnvironmentError('an older holdfast has built this lab, which cannot have a drill', {
    hint: 'remove the lab with holdfast down',
  });
}

/** The new container has the name, address and settings of the old one, and is off. */
export async function replaceWithBlankContainer(docker: Docker, container: Docker.Container): Promise<void> {
  const old = await container.inspect();
  const Image = blankImageOf(old);
  // Docker 29 reports no MAC address for a container that is off.
  const endpoints = Object.entries(old.NetworkSettings.Networks).map(([name, network]) => {
    const IPAMConfig = network.IPAMConfig as { readonly IPv4Address: string };
    return [name, { IPAMConfig, MacAddress: macAddressFromIp(IPAMConfig.IPv4Address) }] as const;
  });
  await container.remove({ force: true, v: true });
  await docker.createContainer({
    ...old.Config,
    name: old.Name.slice(1),
    Image,
    HostConfig: old.HostConfig,
    NetworkingConfig: { EndpointsConfig: Object.fromEntries(endpoints) },
  });
}
