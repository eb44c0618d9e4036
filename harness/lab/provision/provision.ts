// Builds a lab with the user's own commands: runs them, asks the hosts what they have built, and adds only what the topology asks for.
import { join } from 'node:path';
import { surveyCluster } from '../../cluster/survey/survey.ts';
import { digestOfFiles } from '../../config/lab-files/commands.ts';
import { filesOfProvision } from '../../config/lab-files/repository.ts';
import { requireAllowedSupplies } from '../../config/lab-files/supplies.ts';
import { hostsOfLab } from '../../domain/description.ts';
import { hasLoopbackEndpoint, hasMovingVip } from '../../domain/endpoint.ts';
import type { ProvisionOutcome, ProvisionPlan } from '../../domain/topology/provision.ts';
import { type DescribedTopology, describePlan, type Topology } from '../../domain/topology/topology.ts';
import type { Host } from '../../hosts/host.ts';
import type { ControlMachine, Testbed } from '../../hosts/provider.ts';
import { waitForSystemd } from '../../hosts/systemd.ts';
import { asError, briefErrorReason, UsageError } from '../../util/errors.ts';
import { keepPassedSecret } from '../../util/passed-secrets.ts';
import { trackTask } from '../../util/progress.ts';
import { runSteps, StepError, type StepDuration } from '../../util/steps.ts';
import { copyImage, findMissingImages } from '../application/copy-images.ts';
import { type ClusterCreationContext, firstMaster, runOnEachHost } from '../build/context.ts';
import { creationContext } from '../build/create.ts';
import { type NewCluster, restoreOrCreateCluster } from '../build/make-cluster.ts';
import { writeCreationMarker } from '../build/marker.ts';
import { startGuards } from '../build/steps/guard.ts';
import { installPodNetwork, linkKubeconfigs } from '../build/steps/hosts.ts';
import { startObserverBalancer } from '../build/steps/loopback.ts';
import { verifyVip } from '../build/steps/services.ts';
import { installUserPodNetwork } from '../build/user-files/pods.ts';
import { checkUserFiles } from '../build/user-files/rejections.ts';
import { recordRemarks } from '../build/user-files/remarks.ts';
import {
  describeDownloadProblems,
  describeMissedDownloads,
  type DownloadRecord,
  readDownloads,
  saveDownloads,
} from '../gateway/record.ts';
import { ensureGateway, GatewayEndedError, requireGateway } from '../gateway/start.ts';
import { LOGAPI_IMAGES } from '../images/index.ts';
import { adoptCluster, type Adopted, loadTestImages } from './adopt.ts';
import { withAdvice } from './advice.ts';
import { prepareCacheOffer } from './cache-offer.ts';
import { nameOfCommand, runCommand } from './commands.ts';
import { discoverLayout, type Layout } from './discover.ts';
import { digestsOfPassed, recordPassed } from './inputs.ts';
import { outputLogPath } from './output-log.ts';
import { type ImageArchives, stageImages } from './own-images.ts';
import { closeHostsToCommands, copyFiles, openHost } from './prepare.ts';
import { readBack } from './read-back.ts';
import { unreadyError } from './readiness.ts';
import { BootError, restoreLab, type SavedLabOptions, saveLab } from './saved-lab.ts';
import { createSuppliedCluster, handOver, noClusterError, whyNoSuppliedCluster } from './supplied.ts';
import { readUntested } from './untested.ts';

export interface ProvisioningOptions extends SavedLabOptions, Pick<ClusterCreationContext, 'profile'> {
  /** The name of the build, which is recorded with the cluster. */
  readonly name: string;
  readonly archives: ImageArchives;
}

const HOUR_MS = 3_600_000;

/** One build, whose context changes as it learns what the commands have done. */
class Provisioning {
  readonly times: StepDuration[] = [];
  context: ClusterCreationContext;
  readonly #plan: ProvisionPlan;
  readonly #options: ProvisioningOptions;
  /** The downloads before these are holdfast's own. */
  #firstDownload = 0;
  #hasGateway = false;

  constructor(context: ClusterCreationContext, plan: ProvisionPlan, options: ProvisioningOptions) {
    this.context = context;
    this.#plan = plan;
    this.#options = options;
  }

  async build(): Promise<void> {
    const machine = await this.#step('hosts ready for your commands', HOUR_MS, (context) =>
      this.#prepare(context),
    );
    // After a failure, the control machine is removed with the lab.
    const isBlank = this.context.topology.os !== undefined;
    await Promise.all([
      machine.whileHostsMayReboot(() => this.#runCommands(machine.host)),
      isBlank && stageImages(machine.host, Object.values(LOGAPI_IMAGES), this.#options.archives),
    ]);
    const [layout] = await Promise.all([
      this.#step('hosts surveyed', HOUR_MS, async (context) => {
        await closeHostsToCommands(context);
        return discoverLayout(context);
      }),
      machine.close(),
    ]);
    await (layout
      ? this.#step('your cluster ready', HOUR_MS, ({ signal }) => this.#adopt(layout, signal))
      : this.#supplyCluster());
  }

  downloadProblems(): readonly string[] {
    return describeDownloadProblems(this.#downloads(), this.context.topology.downloads);
  }

  /** @throws GatewayEndedError if the gateway has started, and has ended since */
  async requireGateway(): Promise<void> {
    if (this.#hasGateway) await requireGateway(this.context.lab.descriptor, this.#options.provider);
  }

  #downloads(): readonly DownloadRecord[] {
    return readDownloads(this.context.lab.descriptor.runId).slice(this.#firstDownload);
  }

  async #step<T>(
    name: string,
    timeoutMs: number,
    work: (context: ClusterCreationContext) => Promise<T>,
  ): Promise<T> {
    let result: T | undefined;
    const run = async (_: undefined, signal: AbortSignal): Promise<void> => {
      result = await work({ ...this.context, signal });
    };
    this.times.push(...(await runSteps([{ name, needs: [], timeoutMs, run }], undefined, this.#options)));
    return result as T;
  }

  async #redescribe(topology: DescribedTopology): Promise<void> {
    const lab = await this.#options.provider.redescribe?.({ ...this.context.lab.descriptor, topology });
    this.context = { ...this.context, topology, lab: lab ?? this.context.lab };
  }

  #withOutcome<Lab extends Topology>(topology: Lab, outcome: ProvisionOutcome): Lab {
    return { ...topology, provision: { ...this.#plan, outcome } };
  }

  async #prepare(context: ClusterCreationContext): Promise<ControlMachine> {
    const { lab, topology, signal } = context;
    const { provider } = this.#options;
    const startControlMachine = async (): Promise<ControlMachine> => {
      const machine = await provider.openControlMachine?.(lab);
      if (!machine) throw new Error(`the provider ${provider.name} has no control machine`);
      await copyFiles(machine.host, filesOfProvision(this.#plan), signal);
      return machine;
    };
    const [machine, gateway] = await Promise.all([
      startControlMachine(),
      ensureGateway(lab.descriptor, provider, signal),
    ]);
    this.#hasGateway = true;
    await openHost(machine.host, gateway, signal);
    const whole = { ...context, topology: { ...topology, hosts: hostsOfLab(topology) } };
    await runOnEachHost(context, whole.topology.hosts, async (host, plan) => {
      await openHost(host, gateway, signal);
      // The commands may wait for pods.
      if (topology.supply?.includes('pod-network')) await installPodNetwork(whole, host, plan);
    });
    if (topology.os === undefined) await copyUserImages(context);
    this.#firstDownload = readDownloads(lab.descriptor.runId).length;
    return machine;
  }

  async #runCommands(control: Host): Promise<void> {
    const { progress, logFolder } = this.#options;
    for (const [index, command] of this.#plan.commands.entries()) {
      const name = nameOfCommand(command, index);
      await this.#step(name, HOUR_MS + (command.timeoutMs ?? 0), async ({ lab, signal }) => {
        const onLine = (line: string): void => progress.output(name, line);
        const options = { name, signal, onLine, log: outputLogPath(join(logFolder, 'provision.log')) };
        for (const host of command.hosts?.map((one) => lab.host(one)) ?? [control])
          await runCommand(command, host, lab.hosts, options);
        // A command may have rebooted a host. Units that have failed are for the later checks to judge.
        const limit = { timeoutMs: 120_000, signal, accepts: 'degraded' } as const;
        await Promise.all(lab.hosts.map((host) => waitForSystemd(host, limit)));
        // A command may have hidden that its download failed.
        await this.requireGateway();
      });
    }
  }

  async #adopt(first: Layout, signal: AbortSignal): Promise<void> {
    const before = { ...this.context, signal };
    const now = (): ClusterCreationContext => ({ ...this.context, signal });
    const added = before.topology.supply?.filter((part) => part === 'pod-network') ?? [];
    const outcome = { hasLeftCluster: true, added, untested: [] };
    const describe = async ({ topology, distribution }: Layout): Promise<void> => {
      const read = describePlan(
        await readBack({ ...before, topology: this.#withOutcome(topology, outcome) }),
      );
      requireAllowedSupplies(read);
      // holdfast's pod network has been in place since before the commands, whichever addresses they chose for theirs.
      const { podNetwork } = added.length > 0 ? before.topology : read;
      await this.#redescribe({ ...read, podNetwork, cluster: { ...read.cluster, distribution } });
    };
    await Promise.all([describe(first), loadTestImages(before, first, this.#options.archives)]);
    const adopt = async (): Promise<Adopted> => {
      await Promise.all([linkKubeconfigs(now()), copyUserImages(now())]);
      await installUserPodNetwork(now());
      return adoptCluster(now(), first.runtime, this.#options.archives);
    };
    const [{ hasAddedDns, untested, images, ...dns }] = await Promise.all([adopt(), checkUserFiles(now())]);
    // A VIP that pods hold appears only now.
    if (this.#plan.open?.vip && !hasMovingVip(first.topology))
      await describe((await discoverLayout(before)) ?? first);
    await verifyEndpoint(now());
    if (before.topology.guard === 'on') await startGuards(now());
    const [cluster, changes] = await Promise.all([
      surveyCluster(this.context.lab),
      readUntested(now(), images),
    ]);
    await this.#redescribe(
      this.#withOutcome(
        { ...this.context.topology, ...dns, cluster },
        {
          ...outcome,
          added: hasAddedDns ? [...added, 'dns'] : added,
          untested: this.#withDownloadProblems([...untested, ...changes]),
        },
      ),
    );
  }

  async #supplyCluster(): Promise<void> {
    const outcome = { hasLeftCluster: false, added: [], untested: [] };
    await this.#step('hosts handed over', HOUR_MS, async (context) => {
      const hasMissedDownloads = describeMissedDownloads(this.#downloads()).length > 0;
      const refusal = whyNoSuppliedCluster(context.topology, hasMissedDownloads);
      if (refusal !== undefined) throw await noClusterError(context, refusal);
      const topology = await readBack({ ...context, topology: this.#withOutcome(context.topology, outcome) });
      requireAllowedSupplies(topology);
      await this.#redescribe(describePlan(topology));
      this.context = { ...this.context, ...(await handOver({ ...this.context, signal: context.signal })) };
    });
    this.times.push(...(await createSuppliedCluster(this.context, this.#options)));
    const untested = this.#withDownloadProblems(await readUntested(this.context, []));
    await this.#redescribe(this.#withOutcome(this.context.topology, { ...outcome, untested }));
  }

  #withDownloadProblems(untested: readonly string[]): readonly string[] {
    return [...untested, ...this.downloadProblems().map((text) => `a download (${text})`)];
  }
}

async function copyUserImages(context: ClusterCreationContext): Promise<void> {
  for (const missing of await findMissingImages(context, context.userPods?.images ?? []))
    await copyImage(missing, context.signal);
}

async function verifyEndpoint(context: ClusterCreationContext): Promise<void> {
  if (hasLoopbackEndpoint(context.topology)) await startObserverBalancer(context);
  await verifyVip(context).catch(async (thrown: unknown) => {
    context.signal.throwIfAborted();
    const logs = ['kube-vip*', 'keepalived*', 'haproxy*'];
    throw await unreadyError(context, [
      { what: briefErrorReason(thrown), host: firstMaster(context).name, logs },
    ]);
  });
}

/**
 * Boots the saved lab of the same inputs, or else runs the commands.
 * @returns the lab, with the topology that follows from what the commands left
 * @throws UsageError if a command fails or leaves too little
 */
export async function makeProvisionedCluster(
  plan: ProvisionPlan,
  options: ProvisioningOptions,
): Promise<NewCluster> {
  keepPassedSecret(plan, options.topology.hosts);
  const { runId, progress, signal } = options;
  const passed = digestsOfPassed(plan);
  // The files may have been edited since the topology was read, and may be edited again during the build.
  const readFiles = (): string => digestOfFiles(filesOfProvision(plan));
  const files = readFiles();
  const offerToCache = prepareCacheOffer(options);
  let failedBoot: BootError | undefined;
  const made = await restoreOrCreateCluster({
    options,
    name: options.name,
    inputs: JSON.stringify([files, passed]),
    async create(hosts) {
      const built = await buildOn(hosts, plan, options);
      // A base that does not come back is not the fault of the commit.
      if (failedBoot && !options.base) await recordRemarks(hosts, [failedBoot.remark]);
      return built;
    },
    async restore(hosts) {
      const restored = await restoreLab(hosts, plan, options).catch((thrown: unknown) => {
        if (thrown instanceof BootError) failedBoot = thrown;
        throw thrown;
      });
      await offerToCache(hosts.restoredFrom ?? []);
      return restored;
    },
    async save(saveDisks, lab) {
      const inspection = await trackTask(progress, 'your files checked', () => options.inspect(lab, signal));
      if (readFiles() === files) await offerToCache(await saveLab(lab, inspection, options, saveDisks));
      else options.note?.(`the lab is not saved, because files in ${plan.folder} changed during the build`);
      return inspection.facts;
    },
  });
  await recordPassed(runId, passed);
  return made;
}

async function buildOn(
  hosts: Testbed,
  plan: ProvisionPlan,
  options: ProvisioningOptions,
): Promise<NewCluster> {
  const context = { ...creationContext(hosts, options.profile, options), signal: options.signal };
  const provisioning = new Provisioning(context, plan, options);
  try {
    await provisioning.build();
  } catch (thrown) {
    // A full disk must not hide the error.
    await saveDownloads(options.runId, options.logFolder).catch(() => undefined);
    const ofGateway = options.signal.aborted ? undefined : await provisioning.requireGateway().catch(asError);
    if (ofGateway instanceof GatewayEndedError) throw ofGateway;
    const cause = thrown instanceof StepError ? thrown.cause : thrown;
    if (!(cause instanceof UsageError)) throw thrown;
    throw withAdvice(cause, context.topology, provisioning.downloadProblems());
  }
  await writeCreationMarker(hosts, options.name);
  return { lab: provisioning.context.lab, steps: provisioning.times };
}
