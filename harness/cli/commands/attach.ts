// holdfast attach: registers an existing cluster, without changing anything on it.
import { createInterface } from 'node:readline/promises';
import { existsSync, readFileSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { stringify } from 'yaml';
import type { DiscoveredCluster } from '../../cluster/survey/discover.ts';
import { type Inventory, loadInventory } from '../../cluster/survey/inventory.ts';
import { describeClusterLimitations } from '../../cluster/survey/limitations.ts';
import { isAttachedThroughPods } from '../../hosts/pod-access/host-access.ts';
import type { PodAccessPlan } from '../../hosts/pod-access/manifest.ts';
import { PROBE_IMAGE } from '../../measure/in-pods/probe-pod-objects.ts';
import {
  type Description,
  type HostPlan,
  hostsWithRole,
  type ProcessName,
} from '../../domain/description.ts';
import { balancerProgramOf, bracketIfIpv6, supervisorOf, systemdUnitOf } from '../../domain/facts.ts';
import type { Defect } from '../../domain/finding.ts';
import { loadSettings } from '../../run/options/settings-file.ts';
import { POD_OBSERVER_NAME } from '../../run/pods/nodes-as-hosts.ts';
import { PodAccess } from '../../run/pods/pod-access.ts';
import { registerExistingCluster } from '../../run/testbeds/attach.ts';
import { EXIT_CODES, UsageError } from '../../util/errors.ts';
import { runInterruptibly } from '../../util/processes/interruptible.ts';
import { type ProgressListener, trackTask } from '../../util/progress.ts';
import { TerminalProgress } from '../../util/terminal-progress.ts';
import { pluralize } from '../../util/text.ts';
import { jsonFlag } from '../flags/options.ts';
import { TERMINAL_WRITERS } from '../in-pod.ts';
import { printResult, type ProgressFlags } from '../terminal/outputs.ts';
import { hiddenDefectLines } from '../views/lint.ts';

/** The script that --print-access prints. It gives holdfast's SSH user root access, and creates holdfast's API user. */
const ACCESS_SCRIPT_URL = new URL('../../../fixtures/access/allow-holdfast.sh', import.meta.url);

interface AttachFlags extends ProgressFlags {
  readonly name?: string;
  readonly printAccess?: true;
  readonly context?: string;
  readonly kubeconfig?: string;
  readonly podImage?: string;
  readonly fromNode?: string;
  /**
   * A file with the inventory of hosts whose access is already set up. It is passed only to the holdfast process in the pod of --from-node.
   */
  readonly opened?: string;
  readonly yes?: true;
}

const ATTACH_HELP = `
The file lists the hosts and their SSH settings: a topology (see docs/attach.md) or an ssh_config. holdfast discovers
host roles, VIP, keepalived, etcd and versions, and does not change anything on the hosts. It needs root there, directly or
through sudo without a password.

With --context or --kubeconfig, no SSH login is needed: a privileged pod on each node starts an SSH server that lets a key of
holdfast log in as root, until you run \`holdfast down\`. The hosts need systemd and OpenSSH; on Talos the pods stay instead. If this machine cannot
reach the nodes' addresses, --from-node lets holdfast run in a pod. Both need the image of holdfast as --pod-image.

To unregister the cluster, run \`holdfast down --cluster prod\`.

Examples:
  holdfast attach prod.yaml
  vagrant ssh-config > vms && holdfast attach vms --name vms
  holdfast attach --print-access | ssh admin@cp-1 sudo sh -s
  holdfast attach --context prod --print-access     show the pods first
  holdfast attach --context prod
  holdfast run --cluster prod --dry-run             preview the faults on each host
  holdfast run --cluster prod --yes-break prod`;

export function defineCommand(command: Command): void {
  command
    .argument('[file]', 'topology or ssh_config, or a cluster in holdfast.yaml')
    .option('--name <name>', 'cluster name (default: from the file)')
    .option(
      '--context <name>',
      'kubeconfig context of the cluster; holdfast then reaches the hosts through pods and needs no SSH login',
    )
    .option(
      '--kubeconfig <file>',
      'kubeconfig of the cluster; reaches the hosts through pods, like --context (default: KUBECONFIG, or ~/.kube/config)',
    )
    .option(
      '--pod-image <image>',
      `with --context or --kubeconfig: image of the pods that holdfast starts; must contain nsenter (default: ${PROBE_IMAGE})`,
    )
    .option(
      '--from-node <name>',
      'with --context or --kubeconfig: run later holdfast commands in a pod on this node, and exclude the node from faults',
    )
    .addOption(new Option('--opened <file>').hideHelp())
    .option('--yes', 'start the pods without asking')
    .option(
      '--print-access',
      'print a script that makes the SSH user root on a host (sudo) and creates an API user; with --context, print the pod manifests instead',
    )
    .addOption(jsonFlag('print the discovered topology as JSON'))
    .addHelpText('after', ATTACH_HELP)
    .action(async (path: string | undefined, flags: AttachFlags) => {
      // Only flags on the command line select access through pods, because variables such as HOLDFAST_CONTEXT may be meant for other
      // commands.
      const usesPods = ['context', 'kubeconfig'].some((name) => command.getOptionValueSource(name) === 'cli');
      if (flags.printAccess && !usesPods) return void process.stdout.write(readFileSync(ACCESS_SCRIPT_URL));
      if (usesPods) return attachThroughPods(path, flags);
      if (command.getOptionValueSource('fromNode') === 'cli')
        throw new UsageError('--from-node needs access through pods', { hint: 'add --context <name>' });
      const inventory = flags.opened
        ? (JSON.parse(readFileSync(flags.opened, 'utf8')) as Inventory)
        : path && resolveInventory(path, flags);
      if (!inventory) {
        throw new UsageError('missing argument: inventory', {
          hint: 'see docs/attach.md for an example, or use pods instead of SSH logins: --context <name>',
        });
      }
      const progress = new TerminalProgress(flags);
      printAttachResult(
        await progress.phase('discovering the cluster', () => registerExistingCluster(inventory)),
        flags,
      );
    });
}

function resolveInventory(path: string, { name }: AttachFlags): Inventory {
  const known = existsSync(path) ? undefined : loadSettings().clusters[path];
  const read = known ?? loadInventory(path);
  return name === undefined ? read : { ...read, name };
}

async function attachThroughPods(path: string | undefined, flags: AttachFlags): Promise<void> {
  const { context, kubeconfig, podImage: image, name, fromNode } = flags;
  const inventory = path === undefined ? undefined : resolveInventory(path, flags);
  const progress = new TerminalProgress(flags);
  const note = (text: string): void => progress.note(text);
  const access = await PodAccess.plan({
    choice: { context, kubeconfig },
    inventory,
    image,
    name,
    fromNode,
    note,
  });
  try {
    if (flags.printAccess) {
      const documents = access.objects.map((object) => `---\n${stringify(object, { lineWidth: 0 })}`);
      process.stdout.write(documents.join(''));
      return;
    }
    await access.requireRights();
    if (!flags.yes) await confirm(podAccessQuestion(access.plan), '--yes');
    await startPodsAndAttach(access, flags, progress);
  } catch (thrown) {
    await access.abandon();
    throw thrown;
  } finally {
    access.close();
  }
}

function podAccessQuestion({ opened, staying, fromNode }: PodAccessPlan): string {
  const nodes = [...opened, ...staying];
  const more = [
    ...(staying.length > 0 ? [', leave your client certificate on the control-plane nodes'] : []),
    ...(fromNode === undefined ? [] : [`, run holdfast on ${fromNode}`]),
  ];
  return `Start a privileged pod on ${pluralize(nodes.length, 'node')} (${nodes.join(', ')})${more.join('')}${more.length > 0 ? ' and' : ', to'} log in as root until "holdfast down"?`;
}

async function startPodsAndAttach(
  access: PodAccess,
  flags: AttachFlags,
  progress: TerminalProgress,
): Promise<void> {
  const open = (listener: ProgressListener): Promise<void> =>
    trackTask(listener, 'access through pods', () =>
      runInterruptibly(progress, (signal) => access.open(signal), 'removing the pods'),
    );
  if (access.plan.fromNode === undefined) {
    const discover = (listener: ProgressListener) =>
      registerExistingCluster(access.inventory, () => open(listener));
    printAttachResult(await progress.phase('discovering the cluster', discover), flags);
    return;
  }
  await progress.phase('starting the pods', open);
  const words = [...(flags.output ? ['--output', flags.output] : []), ...(flags.quiet ? ['--quiet'] : [])];
  process.exitCode = await access.attachInPod({ words, ...TERMINAL_WRITERS });
  if (process.exitCode !== EXIT_CODES.pass) await access.abandon();
}

function printAttachResult(
  { discovery, runId, defects, notChecked }: Awaited<ReturnType<typeof registerExistingCluster>>,
  { output }: AttachFlags,
): void {
  const limits = [...notChecked, ...describeClusterLimitations(discovery)];
  const value = { run: runId, topology: discovery.topology, limits, defects };
  printResult(output, value, describeAttachedCluster(discovery, limits, defects).join('\n'));
}

/** The terminal shows at most this many lines of limitations. `--json` lists all limitations. */
const MAX_LIMITATION_LINES = 4;

export function describeAttachedCluster(
  { topology, kubernetes, vip }: DiscoveredCluster,
  all: readonly string[],
  defects?: readonly Defect[],
): readonly string[] {
  const { name, cluster, observer } = topology;
  const { distribution = 'kubeadm' } = cluster;
  const shown = all.length > MAX_LIMITATION_LINES ? MAX_LIMITATION_LINES - 1 : MAX_LIMITATION_LINES;
  const limits = all.slice(0, shown);
  if (all.length > shown) limits.push(`${all.length - shown} more: see "limits" in the output of --json`);
  return [
    `${name}: Kubernetes ${kubernetes.version}${distribution === 'kubeadm' ? '' : ` (${distribution})`} on ${cluster.runtime}, ${describeHostCount(topology, 'master')}, ${describeHostCount(topology, 'node')}`,
    `  VIP ${bracketIfIpv6(vip.address)}:${vip.port}, ${describeVip({ topology, vip })}`,
    `  control plane: ${hostsWithRole(topology, 'master').map(describeHost).join(', ')}`,
    ...describeBalancer(topology),
    `  etcd: ${describeEtcd(topology)}`,
    `  client: ${observer.name === POD_OBSERVER_NAME ? 'the pod in which holdfast runs' : observer.local ? 'this machine' : `${observer.name} (${observer.address})`}${topology.protect ? `; protected: ${topology.protect.join(', ')}` : ''}`,
    ...(limits.length === 0 ? [] : ['Restrictions:', ...limits.map((limit) => `  - ${limit}`)]),
    ...hiddenDefectLines(name, defects),
    isAttachedThroughPods(topology)
      ? `The hosts accept logins with a key of holdfast, until: holdfast down --cluster ${name}`
      : 'No changes were made to the cluster.',
    `→ preview a run: holdfast run --cluster ${name} --dry-run`,
    `→ start a run: holdfast run --cluster ${name} --yes-break ${name}`,
  ];
}

function describeVip({ topology, vip }: Pick<DiscoveredCluster, 'topology' | 'vip'>): string {
  const { bgp } = vip.facts;
  if (bgp) {
    const hold = bgp === 'all' ? topology.cluster.balancer?.noticeMs : undefined;
    const announced = `announced to routers by kube-vip on ${bgp === 'all' ? 'every control-plane node' : 'the holder of its lease'} (BGP`;
    return `${announced}${typeof hold === 'number' ? `, hold time ${hold / 1000} s` : ''})`;
  }
  if (vip.facts.by === 'other')
    return 'a load balancer, or something else outside of the control-plane nodes';
  if (vip.facts.by === 'Talos') return 'managed by Talos (an election in etcd)';
  if (vip.facts.lease) {
    const { name, durationS, isGuess } = vip.facts.lease;
    return `managed by kube-vip (lease ${name}${isGuess ? '' : `, ${durationS} s`})`;
  }
  const { virtualRouterId, advertIntervalS } = topology.keepalived;
  const how = describeSupervisor('keepalived', topology);
  return `managed by keepalived (${how}; VRID ${virtualRouterId}, adverts every ${advertIntervalS} s; ${vip.facts.conf ?? ''})`;
}

function describeHost({ name, priority }: HostPlan): string {
  return priority === undefined ? name : `${name} (priority ${priority})`;
}

function describeBalancer(topology: Description): readonly string[] {
  const program = balancerProgramOf(topology);
  const hosts = hostsWithRole(topology, 'balancer').map(describeHost).join(', ');
  const isFound = topology.cluster.components.some((one) => one.program === program);
  if (program && isFound)
    return [
      `  load balancer: ${program} (${describeSupervisor(program, topology)}) on ${hosts || 'the control-plane nodes'}`,
    ];
  return hosts === '' ? [] : [`  load balancer: ${hosts}`];
}

function describeEtcd(topology: Description): string {
  const members = hostsWithRole(topology, 'etcd');
  if (members.length === 0) return 'not on these hosts';
  const names = members.map(({ name }) => name).join(', ');
  return `${names} (${describeSupervisor('etcd', topology)}${topology.cluster.etcd.tls ? ', TLS' : ''})`;
}

/** Returns a text such as "systemd units", "static pods" or "started by k0scontroller". */
function describeSupervisor(process: ProcessName, topology: Description): string {
  const supervisor = supervisorOf(process, topology);
  const unit = systemdUnitOf(process, topology);
  if (supervisor === 'static-pod') return 'static pods';
  if (supervisor === 'parent') return unit === process ? 'started by another program' : `started by ${unit}`;
  return unit === process ? 'systemd units' : `part of ${unit}`;
}

function describeHostCount(topology: Description, role: 'master' | 'node'): string {
  return pluralize(hostsWithRole(topology, role).length, role === 'master' ? 'control-plane node' : 'worker');
}

/**
 * Asks a yes/no question in the terminal.
 * @param flag the flag that gives the same consent when there is no terminal
 * @throws UsageError unless the answer is yes
 */
async function confirm(question: string, flag: string): Promise<void> {
  if (!process.stdin.isTTY) throw new UsageError(question, { hint: `confirm with ${flag}` });
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    if (/^y(es)?$/i.test((await terminal.question(`${question} [y/N] `)).trim())) return;
  } finally {
    terminal.close();
  }
  throw new UsageError('not confirmed; nothing was changed');
}
