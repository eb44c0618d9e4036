// holdfast status: shows the state of all testbeds, even if some of their hosts are down.
import type { Command } from 'commander';
import type { NodeStates } from '../../cluster/cluster.ts';
import { vipHolders } from '../../cluster/state/vip.ts';
import type { PowerState } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { type Description, hostsWithRole } from '../../domain/description.ts';
import { etcdEndpoints } from '../../domain/etcd-shell.ts';
import { findKubeconfig } from '../../run/labs/access/kubeconfig.ts';
import {
  attachCluster,
  clustersNamed,
  findTestbeds,
  type FoundTestbed,
  noLabText,
} from '../../run/testbeds/find.ts';
import { explainError } from '../../util/errors.ts';
import { withTimeout } from '../../util/wait.ts';
import { CLUSTER_FLAG, jsonFlag } from '../flags/options.ts';
import { noteUnless, print, type ProgressFlags } from '../terminal/outputs.ts';

const QUERY_TIMEOUT_MS = 15_000;

/** Stands in for a value that could not be read, and holds the reason. */
interface Unknown {
  readonly unknown: string;
}

export interface TestbedStatus {
  readonly run: string;
  readonly provider: string;
  /** The number of the lab's address range. Instance 0 uses the addresses of the topology. */
  readonly instance: number;
  readonly topology: string;
  readonly createdAt: string;
  /** The path of the kubeconfig, if `holdfast up` created the lab. */
  readonly kubeconfig?: string | undefined;
  readonly hosts: readonly {
    readonly name: string;
    readonly address: string;
    readonly roles: readonly string[];
    readonly power: PowerState | Unknown;
  }[];
  readonly vip: { readonly address: string; readonly holders: readonly string[] };
  readonly nodes: NodeStates | Unknown;
  readonly etcd: readonly EtcdMemberStatus[] | Unknown;
}

interface EtcdMemberStatus {
  readonly name: string;
  readonly host: string;
  readonly healthy: boolean;
}

interface StatusFlags extends ProgressFlags {
  readonly cluster?: string;
}

export function defineCommand(command: Command): void {
  command
    .option(CLUSTER_FLAG, 'show only the cluster with this name or run ID')
    .addOption(jsonFlag('print JSON: {"labs": […]}'))
    .addHelpText(
      'after',
      '\nExamples:\n  holdfast status\n  holdfast status --json | jq ".labs[].vip.holders"',
    )
    .action(async ({ cluster, output, quiet }: StatusFlags) => {
      const found = await findTestbeds(noteUnless(quiet));
      const labs = await Promise.all(clustersNamed(found, cluster).map(statusOf));
      print(output, { labs }, labs.length > 0 ? renderStatus(labs) : await noLabText(found, cluster));
    });
}

/** Queries hosts, VIP, nodes and etcd in parallel. A value whose query fails or times out is reported as unknown, with the reason. */
export async function statusOf({ descriptor, attach }: FoundTestbed): Promise<TestbedStatus> {
  const { runId: run, provider, instance, createdAt, topology } = descriptor;
  const head = {
    run,
    provider,
    instance,
    topology: topology.name,
    createdAt,
    kubeconfig: findKubeconfig(run),
  };
  const { address } = topology.vip;
  const testbed = await valueOf('connecting to the lab', attach());
  if (isUnknown(testbed))
    return { ...head, hosts: [], vip: { address, holders: [] }, nodes: testbed, etcd: testbed };
  const machines = [...topology.hosts, { ...topology.observer, roles: ['observer'] }];
  const hosts = machines.map(async ({ name, address: own, roles }) => {
    const power = await valueOf('reading the power state', testbed.power(name).state());
    return { name, address: own, roles, power };
  });
  const masters = hostsWithRole(topology, 'master').map(({ name }) => testbed.host(name));
  const [holders, cluster] = await Promise.all([vipHolders(masters, address), clusterStatus(testbed)]);
  return { ...head, hosts: await Promise.all(hosts), vip: { address, holders }, ...cluster };
}

async function clusterStatus(testbed: Testbed): Promise<Pick<TestbedStatus, 'nodes' | 'etcd'>> {
  const cluster = await valueOf('connecting to the Kubernetes API', attachCluster(testbed));
  if (isUnknown(cluster)) return { nodes: cluster, etcd: cluster };
  const [nodes, healthy] = await Promise.all([
    valueOf('listing the nodes', cluster.nodeStates()),
    valueOf('checking etcd', cluster.etcdHealthy()),
  ]);
  cluster.close();
  return { nodes, etcd: isUnknown(healthy) ? healthy : etcdMembers(testbed.descriptor.topology, healthy) };
}

function etcdMembers(topology: Description, healthy: readonly string[]): EtcdMemberStatus[] {
  const endpoints = etcdEndpoints(topology);
  return hostsWithRole(topology, 'etcd').map((host, index) => ({
    name: host.etcdName ?? host.name,
    host: host.name,
    healthy: healthy.includes(endpoints[index] ?? ''),
  }));
}

async function valueOf<T>(what: string, query: Promise<T>): Promise<T | Unknown> {
  try {
    return await withTimeout(what, QUERY_TIMEOUT_MS, query);
  } catch (thrown) {
    return { unknown: explainError(thrown) };
  }
}

function isUnknown(value: object | string): value is Unknown {
  return typeof value === 'object' && 'unknown' in value;
}

export function renderStatus(all: readonly TestbedStatus[]): string {
  return all.map((one) => `${renderTestbed(one).join('\n')}\n`).join('\n');
}

function renderTestbed({ hosts, vip, nodes, etcd, ...one }: TestbedStatus): string[] {
  const width = Math.max(0, ...hosts.map(({ name }) => name.length));
  const holders =
    vip.holders.length === 0
      ? 'not held by any reachable control-plane node'
      : `held by ${vip.holders.join(' AND ')}`;
  return [
    `run ${one.run}: topology ${one.topology}, provider ${one.provider}, instance ${one.instance}, created ${one.createdAt}`,
    ...hosts.map(({ name, address, roles, power }) => {
      const state = textOf(power, (known) => known).padEnd(3);
      return `  ${name.padEnd(width)}  ${address.padEnd(15)}  ${state}  ${roles.join(', ')}`;
    }),
    `  VIP ${vip.address}: ${holders}`,
    `  nodes: ${textOf(nodes, nodesText)}`,
    `  etcd: ${textOf(etcd, etcdText)}`,
    ...(one.kubeconfig === undefined ? [] : [`  kubeconfig: ${one.kubeconfig}`]),
  ];
}

function nodesText({ ready, notReady }: NodeStates): string {
  const total = ready.length + notReady.length;
  const missing = notReady.length === 0 ? '' : `; not Ready: ${notReady.join(', ')}`;
  return `${ready.length} of ${total} Ready${missing}`;
}

function etcdText(members: readonly EtcdMemberStatus[]): string {
  return members
    .map(({ name, host, healthy }) => `${name} on ${host} ${healthy ? 'healthy' : 'NOT healthy'}`)
    .join(', ');
}

/** Renders a value, or the first line of the reason why it is unknown. --json includes the full reason. */
function textOf<T extends object | string>(value: T | Unknown, render: (known: T) => string): string {
  return isUnknown(value) ? `unknown (${value.unknown.split('\n', 1)[0] ?? ''})` : render(value);
}
