// What `holdfast attach --kubeconfig` needs on a foreign cluster: an image that its hosts have, and a way to the API.
import { once } from 'node:events';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { containerName } from '../../../harness/lab/providers/containers/labels.ts';
import { hostsWithRole } from '../../../harness/domain/description.ts';
import { buildImage, IMAGE, removeImage, run } from '../../support/images/holdfast-image.ts';

/** No registry is available. */
const SHELL = 'localhost/shell:stand-in';
const IMAGE_OF_PROGRAMS = new URL('../../fixtures/foreign-cluster/image-of-programs.sh', import.meta.url);
export const POD_FLAGS = ['--pod-image', SHELL, '--yes'];

export async function addPodImage({ hosts }: Testbed): Promise<void> {
  const script = await readFile(IMAGE_OF_PROGRAMS);
  await Promise.all(
    hosts.map((host) =>
      host.run(['bash', '-s', SHELL, '/bin/sh', '/usr/bin/nsenter'], { stdin: script, timeoutMs: 60_000 }),
    ),
  );
}

export interface PodAccess {
  /** For `holdfast attach`. */
  readonly flags: readonly string[];
  close(): void;
}

/** For a cluster of kubeadm. */
export async function shellAccess(lab: Testbed, folder: string): Promise<PodAccess> {
  await addPodImage(lab);
  return throughProxy(lab, folder, '/etc/kubernetes/admin.conf', POD_FLAGS);
}

/** With the image of holdfast. */
export async function talosAccess(lab: Testbed, folder: string): Promise<PodAccess> {
  await buildImage();
  const archive = join(folder, 'image.tar');
  await run('docker', 'save', '--output', archive, IMAGE);
  await removeImage();
  const load = 'docker exec -i "$0" ctr --namespace k8s.io images import - < "$1"';
  for (const { name } of lab.hosts)
    await run('sh', '-c', load, containerName(lab.descriptor.runId, name), archive);
  await rm(archive);
  return throughProxy(lab, folder, '/etc/stand-in/user.conf', ['--pod-image', IMAGE, '--yes']);
}

/**
 * This machine does not use the lab's network, so the API is reached through a proxy, whose connections start at the observer.
 * @param path of a kubeconfig on the first master
 */
export async function throughProxy(
  lab: Testbed,
  folder: string,
  path: string,
  flags: readonly string[],
): Promise<PodAccess> {
  const proxy = createServer().listen(0, '127.0.0.1');
  proxy.on('connect', ({ url = '' }, client) => {
    const [address = '', port] = url.split(':');
    lab.observer.dial(address, Number(port)).then(
      (upstream) => {
        client.write('HTTP/1.1 200 OK\r\n\r\n');
        pipeline(client, upstream, client, () => undefined);
      },
      () => client.destroy(),
    );
  });
  await once(proxy, 'listening');
  const [master] = hostsWithRole(lab.descriptor.topology, 'master');
  const admin = await lab.host(master?.name ?? '').download(path);
  const kubeconfig = join(folder, 'through-proxy.conf');
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  await writeFile(kubeconfig, admin.toString().replace(/^( *)server:/m, `$1proxy-url: ${url}\n$&`), {
    mode: 0o600,
  });
  const close = (): void => proxy.close().closeAllConnections();
  return { flags: ['--kubeconfig', kubeconfig, ...flags], close };
}
