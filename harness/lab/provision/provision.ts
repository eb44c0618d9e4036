// Builds a lab with the user's own commands: runs them, derives the plan from what they leave, and adds what is still needed.
import { join } from 'node:path';
import { filesOfProvision } from '../../config/lab-files/repository.ts';
import { requireAllowedSupplies } from '../../config/lab-files/supplies.ts';
import { endpointBalancerHosts } from '../../domain/endpoint.ts';
import { suppliedPrograms } from '../../domain/topology/owners.ts';
import type { ProvisionPlan } from '../../domain/topology/provision.ts';
import { describePlan, type Topology } from '../../domain/topology/topology.ts';
import type { Host } from '../../hosts/host.ts';
import { SHARED_FOLDER, type Testbed } from '../../hosts/provider.ts';
import { waitForSystemd } from '../../hosts/systemd.ts';
import { runSteps, type StepDuration } from '../../util/steps.ts';
import { copyImage, findMissingImages } from '../application/copy-images.ts';
import { type ClusterCreationContext, runOnEachHost } from '../build/context.ts';
import { creationContext } from '../build/create.ts';
import { createOnNewHosts, type NewCluster, type NewClusterOptions } from '../build/make-cluster.ts';
import { writeCreationMarker } from '../build/marker.ts';
import { clusterCreationSteps } from '../build/steps/order.ts';
import { holdBackVipPods } from '../build/steps/vip.ts';
import { removeWhatCannotRun, requireAllNodes } from './adopt.ts';
import { nameOfCommand, runCommand, withLogOfFailedUnit } from './commands.ts';
import { Gateway, type GatewayOptions } from './gateway.ts';
import {
  addressesByName,
  closeHostsToCommands,
  copyFiles,
  openHostsToCommands,
  pullStaticPods,
} from './prepare.ts';
import { readBack } from './read-back.ts';

type ProvisioningOptions = NewClusterOptions &
  Pick<GatewayOptions, 'openImage'> &
  Pick<ClusterCreationContext, 'profile'>;

const COMMAND_TIMEOUT_MS = 3_600_000;
/** What holdfast still does for a cluster that exists, by the names of the steps that build one. */
const STEPS_FOR_EXISTING_CLUSTER =
  /^(hosts configured|your files checked|(nodes|masters) labelled|pod network applied|(VIP|endpoint) answering|balancer on the observer|all hosts Ready|kube-proxy .*|workload .*|DNS .*|guard .*)$/;
/** With this preset, the steps that start a unit leave it as the commands did at boot. They start keepalived when the API answers. */
const HAND_OVER_SCRIPT = `mkdir -p /run/systemd/system-preset
for unit in keepalived kubelet containerd; do
  systemctl is-enabled --quiet $unit 2> /dev/null || echo "disable $unit.service"
done > /run/systemd/system-preset/00-holdfast.preset
systemctl stop keepalived 2> /dev/null || true`;

/** One build, whose context changes when the commands have run. */
class Provisioning {
  readonly times: StepDuration[] = [];
  context: ClusterCreationContext;
  readonly #options: ProvisioningOptions;

  constructor(context: ClusterCreationContext, options: ProvisioningOptions) {
    this.context = context;
    this.#options = options;
  }

  async step(
    name: string,
    timeoutMs: number,
    work: (context: ClusterCreationContext) => Promise<unknown>,
  ): Promise<void> {
    const run = async (_: undefined, signal: AbortSignal): Promise<void> => {
      await work({ ...this.context, signal });
    };
    this.times.push(...(await runSteps([{ name, needs: [], timeoutMs, run }], undefined, this.#options)));
  }

  async redescribe(topology: Topology): Promise<void> {
    const described = describePlan(topology);
    const lab = await this.#options.provider.redescribe?.({
      ...this.context.lab.descriptor,
      topology: described,
    });
    this.context = { ...this.context, topology: described, lab: lab ?? this.context.lab };
  }

  async runCommands(plan: ProvisionPlan, control: Host, gateway: Gateway): Promise<void> {
    const { progress, logFolder } = this.#options;
    await this.step('hosts ready for your commands', 900_000, async (context) => {
      await copyFiles(control, filesOfProvision(plan), context.signal);
      await openHostsToCommands(context, control);
      for (const missing of await findMissingImages(context, context.userPods?.images ?? []))
        await copyImage(missing, context.signal);
    });
    for (const [index, command] of plan.commands.entries()) {
      const name = nameOfCommand(command, index);
      await this.step(name, COMMAND_TIMEOUT_MS + (command.timeoutMs ?? 0), async ({ lab, signal }) => {
        const options = {
          name,
          signal,
          log: join(logFolder, 'provision.log'),
          refused: () => [...gateway.refused],
        };
        for (const host of command.hosts?.map((one) => lab.host(one)) ?? [control]) {
          await runCommand(command, host, {
            ...options,
            onLine: (line) => progress.output(name, line),
          }).catch(async (thrown: unknown) => {
            throw await withLogOfFailedUnit(thrown, lab.hosts, signal);
          });
        }
        // A command may have rebooted a host. Units that have failed are for the later checks to judge.
        const limit = { timeoutMs: 120_000, signal, accepts: 'degraded' } as const;
        await Promise.all(lab.hosts.map((host) => waitForSystemd(host, limit)));
      });
    }
    await this.step('results read', 500_000, (context) => this.#readResults(context, control, gateway));
  }

  async #readResults(context: ClusterCreationContext, control: Host, gateway: Gateway): Promise<void> {
    const { signal } = context;
    await pullStaticPods(context);
    const { stdout } = await control.run(['sh', '-c', `sort -u ${SHARED_FOLDER}/stand-ins || true`], {
      signal,
    });
    const topology = await readBack(context, [...stdout.split('\n').filter(Boolean), ...gateway.standIns]);
    requireAllowedSupplies(topology);
    await this.redescribe(topology);
    const packages = suppliedPrograms(topology).map((part) => (part === 'balancer' ? 'haproxy' : part));
    if (packages.length > 0) {
      const argv = [
        'sh',
        '-c',
        `apt-get -q update && apt-get -qy install ${packages.join(' ')} && systemctl stop ${packages.join(' ')}`,
      ];
      await runOnEachHost(context, endpointBalancerHosts(topology), (host) =>
        host.run(argv, { signal, timeoutMs: 300_000 }),
      );
    }
    await closeHostsToCommands({ ...this.context, signal });
  }

  async finishCluster(): Promise<void> {
    const { provision } = this.context.topology;
    const exists = provision?.outcome?.hasLeftCluster === true;
    await this.step(exists ? 'your cluster adopted' : 'hosts handed over', 180_000, async (context) => {
      if (!provision?.outcome || !exists) {
        await holdBackVipPods(context);
        return runOnEachHost(context, context.topology.hosts, (host) =>
          host.run(['sh', '-c', HAND_OVER_SCRIPT], context),
        );
      }
      await requireAllNodes(context);
      const standIns = [...provision.outcome.standIns, ...(await removeWhatCannotRun(context))];
      return this.redescribe({
        ...context.topology,
        provision: { ...provision, outcome: { hasLeftCluster: true, standIns } },
      });
    });
    // The commands have started the user's own units, or else should have.
    const wanted = clusterCreationSteps(this.context.topology).filter(({ name }) =>
      exists
        ? STEPS_FOR_EXISTING_CLUSTER.test(name)
        : name !== 'services started' || this.context.topology.haproxy !== undefined,
    );
    const names = wanted.map(({ name }) => name);
    const steps = wanted.map((one) => ({ ...one, needs: one.needs.filter((name) => names.includes(name)) }));
    this.times.push(...(await runSteps(steps, this.context, this.#options)));
  }
}

/**
 * @returns the lab, with the topology that follows from what the commands left
 * @throws UsageError if a command fails or leaves too little
 */
export async function makeProvisionedCluster(
  plan: ProvisionPlan,
  options: ProvisioningOptions,
): Promise<NewCluster> {
  let described: Testbed | undefined;
  const { lab, steps } = await createOnNewHosts(options, async (hosts) => {
    const context = { ...creationContext(hosts, options.profile, options), signal: options.signal };
    const built = await provisionCluster(context, plan, options);
    described = built.lab;
    await writeCreationMarker(hosts, options.profile.name);
    return built.steps;
  });
  return { lab: described ?? lab, steps };
}

async function provisionCluster(
  context: ClusterCreationContext,
  plan: ProvisionPlan,
  options: ProvisioningOptions,
): Promise<NewCluster> {
  const { lab, topology, profile } = context;
  const machine = await options.provider.openControlMachine?.(lab);
  if (!machine) throw new Error(`the provider ${options.provider.name} has no control machine`);
  const build = new Provisioning(context, options);
  // After a failure, the control machine is removed with the lab.
  const gateway = await Gateway.start({
    ...options,
    control: machine.host,
    kubernetesVersion: profile.kubernetesVersion,
    addresses: addressesByName(topology),
  });
  await machine
    .whileHostsMayReboot(() => build.runCommands(plan, machine.host, gateway))
    .finally(() => gateway.close());
  await Promise.all([machine.close(), build.finishCluster()]);
  return { lab: build.context.lab, steps: build.times };
}
