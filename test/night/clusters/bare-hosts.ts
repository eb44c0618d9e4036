// Hosts without Kubernetes configuration, reached over SSH, and a topology file for creating a cluster on them. They are
// containers, but holdfast only knows what the topology says.
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { stringify } from 'yaml';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import type { Testbed, Provider } from '../../../harness/hosts/provider.ts';
import {
  type DescribedTopology,
  requireDescribedTopology,
} from '../../../harness/domain/topology/topology.ts';
import type { ProgressListener } from '../../../harness/util/progress.ts';
import { openToSsh, powerCommands, type SshWay, task, writeSshConfig } from '../../lab/hosts/ssh-lab.ts';

export interface BareHostsOptions {
  readonly provider: Provider;
  /** Run id of the lab. The caller removes the lab, also if this fails. */
  readonly runId: string;
  /** For the topology and the SSH files; created if missing. */
  readonly folder: string;
  /** Default: management. */
  readonly way?: SshWay;
  /** SSH user; all except root use sudo. Default: admin. */
  readonly user?: string;
  readonly progress: ProgressListener;
  readonly signal?: AbortSignal;
}

export interface BareHosts {
  /** The same hosts through docker exec, with power control. */
  readonly lab: Testbed;
  /** Path of the topology, as `holdfast up --provider inventory` reads it. */
  readonly topology: string;
  /** The same with the observer as jump host, so that SSH uses the cluster's own network. */
  readonly behindJump: string;
}

const NAME = 'bare';

/** With the roles of the reference design. */
export async function makeBareHosts(options: BareHostsOptions): Promise<BareHosts> {
  const { provider, runId, progress, signal, user = 'admin' } = options;
  const { topology } = loadTopology();
  const lab = await provider.provision({
    topology: { ...topology, name: NAME },
    runId,
    progress,
    ...(signal && { signal }),
  });
  const ssh = await task(progress, 'sshd on every host', () => openToSsh(lab, user));
  const { way = 'management', folder } = options;
  const config = basename(writeSshConfig(lab, ssh, { folder, user, way }));
  const write = (name: string, jump?: string): string => {
    const path = join(folder, `${name}.yaml`);
    writeFileSync(path, stringify(topologyOf(lab, { config, sudo: user !== 'root', ...(jump && { jump }) })));
    return path;
  };
  return { lab, topology: write(NAME), behindJump: write('behind-jump', topology.observer.name) };
}

interface Reaching {
  readonly config: string;
  readonly sudo: boolean;
  readonly jump?: string;
}

/** Common SSH settings are written only once, as users would do it. */
function topologyOf({ descriptor }: Testbed, { config, sudo, jump }: Reaching): object {
  const { topology, runId } = descriptor;
  const { network, vip, podNetwork, serviceNetwork, observer } = requireDescribedTopology(topology);
  return {
    name: NAME,
    network,
    vip: `${vip.address}/${vip.prefixLength}`,
    podNetwork,
    serviceNetwork,
    ssh: { config: `./${config}`, ...(sudo && { sudo }) },
    hosts: topology.hosts.map((host) => ({
      ...plain(host),
      power: powerCommands(runId, host.name),
      ...(jump && { ssh: { jump } }),
    })),
    observer: { name: observer.name, address: observer.address, ...(sudo && { ssh: { sudo: false } }) },
  };
}

function plain({ name, address, roles, priority }: DescribedTopology['hosts'][number]): object {
  return { name, address, roles, ...(priority !== undefined && { priority }) };
}
