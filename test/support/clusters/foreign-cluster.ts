// Creates a cluster that holdfast did not build, on hosts reached over SSH: bare containers on which
// test/fixtures/foreign-cluster/build.sh installs Kubernetes.
import { appendFileSync, writeFileSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stringify } from 'yaml';
import type { Host } from '../../../harness/hosts/host.ts';
import type { Testbed, Provider } from '../../../harness/hosts/provider.ts';
import { hostsWithRole } from '../../../harness/domain/description.ts';
import { describePlan, type DescribedTopology } from '../../../harness/domain/topology/topology.ts';
import { HoldfastError, UsageError } from '../../../harness/util/errors.ts';
import type { ProgressListener } from '../../../harness/util/progress.ts';
import {
  openToSsh,
  powerCommands,
  type SshFiles,
  type SshWay,
  task,
  writeSshConfig,
} from '../../lab/hosts/ssh-lab.ts';
import { type Balancing, installProxies, spreadConnections, startLoadBalancer } from './load-balancer.ts';

export const STAND_INS = ['kubespray', 'kOps', 'RKE2', 'k3s', 'OpenShift', 'MicroK8s', 'Talos'] as const;

/** Their hosts do not know the load balancer of their clients, so the inventory names it: by its address, or by this name. */
const BALANCED: Readonly<Partial<Record<ForeignVariant, Balancing & { readonly name?: string }>>> = {
  kOps: { name: 'api.foreign.test', port: 443, apiPort: 443, check: 'connection' },
  Talos: { port: 6443, apiPort: 6443, check: 'connection' },
  MicroK8s: { port: 16443, apiPort: 16443, check: 'connection' },
};

export const FOREIGN_VARIANTS = [
  'systemd',
  'static-pod',
  'haproxy',
  'kube-vip',
  'bgp',
  'balanced',
  ...STAND_INS,
] as const;
/**
 * With kubeadm: how keepalived runs on the masters, or what has the API's address instead: a load balancer, or kube-vip, by ARP or BGP. balanced:
 * keepalived, and HAProxy on each master. Otherwise the stand-in for a distribution.
 */
export type ForeignVariant = (typeof FOREIGN_VARIANTS)[number];

/**
 * The topology of the hosts. It is also the expected result of `holdfast attach`, because build.sh configures the same values
 * independently.
 */
export const FOREIGN_TOPOLOGY = describePlan({
  name: 'foreign',
  network: '10.10.110.0/24',
  vip: { address: '10.10.110.100', prefixLength: 32 },
  podNetwork: '10.233.64.0/18',
  serviceNetwork: '10.233.0.0/18',
  keepalived: {
    virtualRouterId: 77,
    advertIntervalS: 2,
    authPass: '77cp',
    check: { intervalS: 2, weight: -30 },
  },
  hosts: [
    master('cp-a', '10.10.110.11', 150),
    master('cp-b', '10.10.110.12', 140),
    master('cp-c', '10.10.110.13', 130),
    { name: 'worker-1', address: '10.10.110.21', roles: ['node'] },
    { name: 'worker-2', address: '10.10.110.22', roles: ['node'] },
  ],
  observer: { name: 'jump', address: '10.10.110.5' },
});

/** kubeadm names etcd members after their hosts and stores their data here. */
function master(name: string, address: string, priority: number): DescribedTopology['hosts'][number] {
  return {
    name,
    address,
    roles: ['master', 'etcd'],
    priority,
    etcdName: name,
    etcdDataDir: '/var/lib/etcd',
  };
}

export interface ForeignClusterOptions {
  readonly provider: Provider;
  /** Run id of the lab. The caller removes the lab, also if this fails. */
  readonly runId: string;
  readonly variant: ForeignVariant;
  /** Default: lab. */
  readonly way?: SshWay;
  /** A program that replaces the masters' etcd. */
  readonly etcd?: string | undefined;
  /** The program kube-vip, for variants with it. Default: a stand-in. */
  readonly kubeVip?: string | undefined;
  /** The program k0s, which then builds the cluster instead of kubeadm. The variant has no effect. */
  readonly k0s?: string | undefined;
  /** For ssh_config, known_hosts, the key and inventory.yaml; created if missing. */
  readonly folder: string;
  readonly progress: ProgressListener;
  readonly signal?: AbortSignal;
}

export interface ForeignCluster {
  /** The same hosts through docker exec, with power control. */
  readonly lab: Testbed;
  /** Path of the inventory for `holdfast attach`. */
  readonly inventory: string;
}

const FIXTURE = fileURLToPath(new URL('../../fixtures/foreign-cluster/', import.meta.url));
const SETUP = '/root/foreign-cluster';
const BUILD_TIMEOUT_MS = 600_000;

/** @throws HoldfastError with the last output of build.sh */
export async function makeForeignCluster(options: ForeignClusterOptions): Promise<ForeignCluster> {
  const { progress, variant, etcd, k0s, kubeVip } = options;
  if (variant === 'bgp' && kubeVip === undefined)
    throw new UsageError('the variant bgp needs the real kube-vip', {
      hint: 'name it with --kube-vip <file>',
    });
  const bare = await makeForeignHosts(FOREIGN_TOPOLOGY, options);
  const { lab, inventory } = bare;
  const { topology } = lab.descriptor;
  const masters = hostsWithRole(topology, 'master').map(({ name }) => lab.host(name));
  await Promise.all([
    install(k0s, '/usr/local/bin/k0s', lab.hosts),
    install(kubeVip, '/usr/local/bin/kube-vip', masters),
    install(etcd, '/usr/bin/etcd', masters),
  ]);
  const balancing = BALANCED[variant];
  if (balancing || variant === 'haproxy')
    await task(progress, 'load balancer', () => startLoadBalancer(lab, balancing));
  if (balancing)
    appendFileSync(inventory, `endpoint: ${balancing.name ?? topology.vip.address}:${balancing.port}\n`);
  if (variant === 'balanced' || variant === 'bgp' || isStandIn(variant))
    await task(progress, 'proxies and router on the hosts', () => installProxies(lab));
  if (variant === 'bgp') await spreadConnections(lab);
  const script = k0s !== undefined ? 'build-k0s.sh' : isStandIn(variant) ? 'build-stand-in.sh' : 'build.sh';
  await task(progress, script, () => build(lab, script, options));
  return bare;
}

export function isStandIn(variant: ForeignVariant): boolean {
  return STAND_INS.some((name) => name === variant);
}

/** Creates only the hosts, with an sshd that accepts the lab's key. */
export async function makeForeignHosts(
  topology: DescribedTopology,
  options: Omit<ForeignClusterOptions, 'variant'>,
): Promise<ForeignCluster> {
  const { provider, runId, progress, signal } = options;
  const lab = await provider.provision({ topology, runId, progress, ...(signal && { signal }) });
  const ssh = await task(progress, 'sshd on every host', () => openToSsh(lab));
  return { lab, inventory: writeInventory(lab, ssh, options) };
}

function writeInventory(
  lab: Testbed,
  ssh: SshFiles,
  options: Omit<ForeignClusterOptions, 'variant'>,
): string {
  const config = writeSshConfig(lab, ssh, options);
  const { topology, runId } = lab.descriptor;
  const place = ({ name, address }: { readonly name: string; readonly address: string }): object => ({
    name,
    address,
  });
  const inventory = {
    name: topology.name,
    ssh: { config: `./${basename(config)}` },
    hosts: topology.hosts.map((host) => ({ ...place(host), power: powerCommands(runId, host.name) })),
    observer: place(topology.observer),
  };
  const path = join(options.folder, 'inventory.yaml');
  writeFileSync(path, stringify(inventory));
  return path;
}

async function install(file: string | undefined, path: string, hosts: readonly Host[]): Promise<void> {
  if (file === undefined) return;
  const program = await readFile(file);
  await Promise.all(hosts.map((host) => host.upload(path, program, { mode: 0o755 })));
}

/** Runs on the observer, which acts as the administrator's machine. */
async function build(
  { descriptor, observer }: Testbed,
  program: string,
  { variant, progress, signal }: ForeignClusterOptions,
): Promise<void> {
  await uploadFixture(observer);
  const { address: vip } = descriptor.topology.vip;
  const said: string[] = [];
  const script = 'exec timeout "$1" "$2" "$3" "$4" 2>&1';
  const words = [String(BUILD_TIMEOUT_MS / 1000), `${SETUP}/${program}`, vip, variant];
  const running = await observer.stream(['sh', '-c', script, 'sh', ...words], signal ? { signal } : {});
  for await (const line of running.lines) {
    said.push(line);
    progress.output(program, line);
  }
  signal?.throwIfAborted();
  const { exitCode, reason } = await running.done;
  if (exitCode === 0) return;
  const how = reason ?? `exit code ${exitCode ?? 'unknown'}`;
  throw new HoldfastError(`${program} on ${observer.name}: ${how}\n${said.slice(-30).join('\n')}`);
}

async function uploadFixture(observer: Host): Promise<void> {
  for (const name of await readdir(FIXTURE, { recursive: true })) {
    if (!/\.(sh|yaml)$/.test(name)) continue;
    const mode = name.endsWith('.sh') ? 0o755 : 0o644;
    await observer.upload(`${SETUP}/${name}`, await readFile(join(FIXTURE, name)), { mode });
  }
}
