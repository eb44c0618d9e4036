// Debian's HAProxy, nginx and BIRD for foreign clusters: in a container on the lab network, or on the hosts.
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import Docker from 'dockerode';
import { DockerExecHost } from '../../../harness/hosts/docker/docker-exec.ts';
import { runLocal } from '../../../harness/hosts/local.ts';
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { readEngineResponse, imageExists } from '../../../harness/lab/images/engine.ts';
import { observerContainerOptions } from '../../../harness/lab/providers/containers/host-container.ts';
import { startLabContainer } from '../../../harness/lab/providers/containers/lab-container.ts';
import { containerName, imageLabels } from '../../../harness/lab/providers/containers/labels.ts';
import { hostsWithRole } from '../../../harness/domain/description.ts';

const NAME = 'lb';
const PROGRAMS =
  '/usr/sbin/bird /usr/sbin/haproxy /usr/sbin/nginx /usr/lib/nginx/modules/ngx_stream_module.so';
const FIXTURE = fileURLToPath(new URL('../../fixtures/foreign-cluster/', import.meta.url));

export interface Balancing {
  readonly port: number;
  readonly apiPort: number;
  readonly check: 'readyz' | 'connection';
}

/** Its port differs from that of the apiservers, as is common for load balancers with several APIs. */
const FOR_KUBEADM: Balancing = { port: 8443, apiPort: 6443, check: 'readyz' };

/** Gets the address that the VIP would have. Removed with the lab. */
export async function startLoadBalancer(
  { descriptor }: Testbed,
  { port, apiPort, check } = FOR_KUBEADM,
): Promise<void> {
  const { runId, topology } = descriptor;
  const docker = new Docker();
  const container = containerName(runId, NAME);
  const { address } = topology.vip;
  const host = new DockerExecHost({ docker, name: NAME, address, container });
  const image = { reference: await proxyImage(docker, topology.observer.name, runId), command: COMMAND };
  await startLabContainer(observerContainerOptions(descriptor, { name: NAME, address }, image), () =>
    host.run(['true']),
  );
  const script = '/root/load-balancer.sh';
  await host.upload(script, await readFile(`${FIXTURE}load-balancer.sh`), { mode: 0o755 });
  const masters = hostsWithRole(topology, 'master').map((plan) => `${plan.name}=${plan.address}:${apiPort}`);
  await host.run([script, String(port), check, ...masters]);
}

/** Copies the programs and their libraries to the hosts, which cannot install packages. */
export async function installProxies(lab: Testbed): Promise<void> {
  const { runId, topology } = lab.descriptor;
  const image = await proxyImage(new Docker(), topology.observer.name, runId);
  const pack = `tar -chz ${PROGRAMS} $(ldd ${PROGRAMS} | grep -o ' /[^ ]*' | sort -u) | base64 -w 0`;
  const { stdout } = await runLocal(['docker', 'run', '--rm', '--network', 'none', image, 'sh', '-c', pack]);
  const unpack = ['sh', '-c', 'base64 -d | tar -xz -C / --keep-old-files 2> /dev/null; haproxy -v'];
  await Promise.all([...lab.hosts, lab.observer].map((host) => host.run(unpack, { stdin: stdout })));
}

/** Like routers, the observer then chooses one of several routes for each connection. It may not change this setting itself. */
export async function spreadConnections({ descriptor: { runId, topology } }: Testbed): Promise<void> {
  const { State } = await new Docker().getContainer(containerName(runId, topology.observer.name)).inspect();
  const set = 'echo 1 > /proc/sys/net/ipv4/fib_multipath_hash_policy';
  await runLocal(['nsenter', '--target', String(State.Pid), '--net', 'sh', '-c', set]);
}

const COMMAND = ['/usr/bin/tini', '--', 'sleep', 'infinity'];

/** Adds a layer to the image of the lab's observer, once per image. */
async function proxyImage(docker: Docker, observer: string, runId: string): Promise<string> {
  const inspected = await docker.getContainer(containerName(runId, observer)).inspect();
  const recipe = await readFile(`${FIXTURE}load-balancer/Dockerfile`);
  const tag = createHash('sha256').update(inspected.Image).update(recipe).digest('hex').slice(0, 12);
  const reference = `holdfast/load-balancer:${tag}`;
  if (await imageExists(docker, reference)) return reference;
  const answer = await docker.buildImage(
    { context: `${FIXTURE}load-balancer`, src: ['Dockerfile'] },
    {
      t: reference,
      labels: imageLabels('load-balancer'),
      buildargs: { OBSERVER_IMAGE: inspected.Config.Image },
      // apt needs the network of the machine, because Docker's bridge has no internet access everywhere.
      networkmode: 'host',
      rm: true,
      forcerm: true,
    },
  );
  await readEngineResponse(answer, () => undefined);
  return reference;
}
