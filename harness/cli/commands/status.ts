// holdfast status: shows the state of all testbeds, even if some of their hosts are down.
import type { Command } from 'commander';
import type { NodeStates } from '../../cluster/cluster.ts';
import { findVipHolders, vipHostsIn } from '../../cluster/state/vip.ts';
import type { PowerState } from '../../hosts/host.ts';
import type { Testbed } from '../../hosts/provider.ts';
import { type Description, hostsWithRole } from '../../domain/description.ts';
import { hasMovingVip } from '../../domain/endpoint.ts';
import { etcdEndpoints } from '../../domain/etcd-shell.ts';
import { findKubeconfig, openLabAccess } from '../../run/labs/access/kubeconfig.ts';
import {
  connectToCluster,
  filterClustersByName,
  findTestbeds,
  type FoundTestbed,
  noLabFoundMessage,
} from '../../run/testbeds/find.ts';
import { explainError } from '../../util/errors.ts';
import { withTimeout } from '../../util/wait.ts';
import { CLUSTER_FLAG, jsonFlag } from '../flags/options.ts';
import { createNotePrinter, printResult, type ProgressFlags } from '../terminal/outputs.ts';

const QUERY_TIMEOUT_MS = 15_000;

/** Stands in for a value that could not be read, and holds the reason. */
interface UnknownStatusValue {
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
    readonly power: PowerState | UnknownStatusValue;
  }[];
  readonly vip: {
    readonly address: string;
    readonly holders: readonly string[];
    /** Set if the lab has no VIP, and the address is that of a host or of the loopback. */
    readonly isFixed?: true;
  };
  readonly nodes: NodeStates | UnknownStatusValue;
  readonly etcd: readonly EtcdMemberStatus[] | UnknownStatusValue;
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
      const found = await findTestbeds(createNotePrinter(quiet));
      const labs = await Promise.all(filterClustersByName(found, cluster).map(readTestbedStatus));
      printResult(
        output,
        { labs },
        labs.length > 0 ? renderStatus(labs) : await noLabFoundMessage(found, cluster),
      );
    });
}

/** Queries hosts, VIP, nodes and etcd in parallel. A value whose query fails or times out is reported as unknown, with the reason. */
export async function readTestbedStatus({ descriptor, attach }: FoundTestbed): Promise<TestbedStatus> {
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
  const vip = { address, holders: [], ...(!hasMovingVip(topology) && { isFixed: true as const }) };
  const testbed = await resultOrUnknown('connecting to the lab', attach());
  if (isUnknownStatusValue(testbed)) return { ...head, hosts: [], vip, nodes: testbed, etcd: testbed };
  const machines = [...topology.hosts, { ...topology.observer, roles: ['observer'] }];
  const hosts = machines.map(async ({ name, address: own, roles }) => {
    const power = await resultOrUnknown('reading the power state', testbed.power(name).state());
    return { name, address: own, roles, power };
  });
  const [holders, cluster] = await Promise.all([
    vip.isFixed ? [] : findVipHolders(vipHostsIn(testbed), address),
    readNodeAndEtcdStatus(testbed),
  ]);
  // The proxy behind the kubeconfig may have ended. A lab whose API does not answer keeps its kubeconfig as it is.
  if (head.kubeconfig !== undefined && !isUnknownStatusValue(cluster.nodes))
    head.kubeconfig = await openLabAccess(testbed).catch(() => undefined);
  return { ...head, hosts: await Promise.all(hosts), vip: { ...vip, holders }, ...cluster };
}

async function readNodeAndEtcdStatus(testbed: Testbed): Promise<Pick<TestbedStatus, 'nodes' | 'etcd'>> {
  const cluster = await resultOrUnknown('connecting to the Kubernetes API', connectToCluster(testbed));
  if (isUnknownStatusValue(cluster)) return { nodes: cluster, etcd: cluster };
  const [nodes, healthy] = await Promise.all([
    resultOrUnknown('listing the nodes', cluster.nodeStates()),
    resultOrUnknown('checking etcd', cluster.etcdHealthy()),
  ]);
  cluster.close();
  return {
    nodes,
    etcd: isUnknownStatusValue(healthy) ? healthy : etcdMemberStatuses(testbed.descriptor.topology, healthy),
  };
}

function etcdMemberStatuses(topology: Description, healthy: readonly string[]): EtcdMemberStatus[] {
  const endpoints = etcdEndpoints(topology);
  return hostsWithRole(topology, 'etcd').map((host, index) => ({
    name: host.etcdName ?? host.name,
    host: host.name,
    healthy: healthy.includes(endpoints[index] ?? ''),
  }));
}

async function resultOrUnknown<T>(what: string, query: Promise<T>): Promise<T | UnknownStatusValue> {
  try {
    return await withTimeout(what, QUERY_TIMEOUT_MS, query);
  } catch (thrown) {
    return { unknown: explainError(thrown) };
  }
}

function isUnknownStatusValue(value: object | string): value is UnknownStatusValue {
  return typeof value === 'object' && 'unknown' in value;
}

export function renderStatus(all: readonly TestbedStatus[]): string {
  return all.map((one) => `${renderTestbedStatus(one).join('\n')}\n`).join('\n');
}

function renderTestbedStatus({ hosts, vip, nodes, etcd, ...one }: TestbedStatus): string[] {
  const width = Math.max(0, ...hosts.map(({ name }) => name.length));
  const holders =
    vip.holders.length === 0
      ? 'not held by any reachable control-plane node'
      : `held by ${vip.holders.join(' AND ')}`;
  return [
    `run ${one.run}: topology ${one.topology}, provider ${one.provider}, instance ${one.instance}, created ${one.createdAt}`,
    ...hosts.map(({ name, address, roles, power }) => {
      const state = renderValueOrReason(power, (known) => known).padEnd(3);
      return `  ${name.padEnd(width)}  ${address.padEnd(15)}  ${state}  ${roles.join(', ')}`;
    }),
    vip.isFixed ? `  endpoint ${vip.address}: no VIP` : `  VIP ${vip.address}: ${holders}`,
    `  nodes: ${renderValueOrReason(nodes, describeNodeReadiness)}`,
    `  etcd: ${renderValueOrReason(etcd, describeEtcdHealth)}`,
    ...(one.kubeconfig === undefined ? [] : [`  kubeconfig: ${one.kubeconfig}`]),
  ];
}

function describeNodeReadiness({ ready, notReady }: NodeStates): string {
  const total = ready.length + notReady.length;
  const missing = notReady.length === 0 ? '' : `; not Ready: ${notReady.join(', ')}`;
  return `${ready.length} of ${total} Ready${missing}`;
}

function describeEtcdHealth(members: readonly EtcdMemberStatus[]): string {
  return members
    .map(({ name, host, healthy }) => `${name} on ${host} ${healthy ? 'healthy' : 'NOT healthy'}`)
    .join(', ');
}

/** Renders a value, or the first line of the reason why it is unknown. --json includes the full reason. */
function renderValueOrReason<T extends object | string>(
  value: T | UnknownStatusValue,
  render: (known: T) => string,
): string {
  return isUnknownStatusValue(value) ? `unknown (${value.unknown.split('\n', 1)[0] ?? ''})` : render(value);
}
