// Deals with the labs that a new lab would replace, after an edit of the user's files, a killed run or a reboot of this machine.
import type { TestbedDescriptor } from '../../domain/description.ts';
import type { DescribedTopology } from '../../domain/topology/topology.ts';
import type { Provider } from '../../hosts/provider.ts';
import { networksOverlap } from '../../lab/providers/containers/instances.ts';
import { providerDefinition } from '../../lab/providers/providers.ts';
import { UsageError } from '../../util/errors.ts';
import { findAndClaimTestbed, isTestbedBusy, releaseTestbed } from '../testbeds/leases.ts';
import { isAbandoned, readOwners, removeTestbed } from '../testbeds/owners.ts';
import { findKubeconfig } from './access/kubeconfig.ts';
import { isLabRunning } from './capacity.ts';

interface Caller {
  readonly note: (text: string) => void;
  readonly signal: AbortSignal;
  /** The command line that is building the new lab. */
  readonly command?: string | undefined;
  /** Set if the run would have taken a kept lab, had it not been a drill or an upgrade. */
  readonly spares?: boolean | undefined;
}

/**
 * Removes the labs of dead runs, and the stopped labs of this topology, because containers that a reboot has stopped are of no more use. A running lab may hold the
 * user's work, so it stays.
 * @throws UsageError if an idle, running lab has the addresses that the new lab needs
 */
export async function makeRoomForLab(
  provider: Provider,
  topology: DescribedTopology,
  { note, signal, command, spares }: Caller,
): Promise<void> {
  for (const owner of readOwners().filter((one) => one.provider === provider.name)) {
    const descriptor = { runId: owner.id };
    if (
      !(await findAndClaimTestbed(signal, async () =>
        (await isAbandoned(owner)) ? { descriptor } : undefined,
      ))
    )
      continue;
    note(`removing the lab ${owner.id}, whose run has died`);
    await removeTestbed(provider, owner.id, note).finally(() => releaseTestbed(owner.id));
  }
  if (!providerDefinition(provider.name).isSealed) return;
  for (const descriptor of await provider.list()) {
    const { runId } = descriptor;
    const isInTheWay = hasNeededAddresses(descriptor, topology);
    if (!isOfTopology(descriptor, topology) || (!isInTheWay && findKubeconfig(runId) === undefined)) continue;
    const stopped = await findAndClaimTestbed(signal, async () => {
      if (await isTestbedBusy(runId)) return undefined;
      if (!(await isLabRunning({ descriptor, attach: () => provider.attach(descriptor) })))
        return { descriptor };
      if (!isInTheWay) return undefined;
      throw new UsageError(`the new lab needs the addresses of the lab ${runId}`, {
        hint: `to replace that lab, with all that is in it: holdfast down --cluster ${runId}${command ? ` && ${command}` : ''}${spares ? `\n→ to use it up in this run: add --cluster ${runId}` : ''}`,
      });
    });
    if (!stopped) continue;
    note(`removing the lab ${runId}, which has stopped, as after a reboot of this machine`);
    await removeTestbed(provider, runId, note).finally(() => releaseTestbed(runId));
  }
}

/** Compares the folder too, because other projects may also call their topology lab.yaml. */
function isOfTopology({ topology: built }: TestbedDescriptor, wanted: DescribedTopology): boolean {
  return built.name === wanted.name && built.userFiles?.folder === wanted.userFiles?.folder;
}

/** A lab without the user's files can shift its addresses. */
function hasNeededAddresses(
  { topology: { network } }: TestbedDescriptor,
  wanted: DescribedTopology,
): boolean {
  return wanted.userFiles !== undefined && network !== undefined && networksOverlap(network, wanted.network);
}
