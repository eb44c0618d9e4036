// The labs for the tests: an idle one, which is kept, or new ones, which are removed at the end.
import { loadTopology } from '../../../harness/config/read-topology.ts';
import type { Testbed, Provider } from '../../../harness/hosts/provider.ts';
import { DEFAULT_PROFILE } from '../../../harness/lab/images/profiles/index.ts';
import { providerDefinition } from '../../../harness/lab/providers/providers.ts';
import { hostsWithRole } from '../../../harness/domain/description.ts';
import { createPersistentLab } from '../../../harness/run/labs/create.ts';
import { findIdleCluster } from '../../../harness/run/labs/idle-cluster.ts';
import { prepareImages, withDockerEngine } from '../../../harness/run/labs/prepare-images.ts';
import { findTestbeds, pickCluster } from '../../../harness/run/testbeds/find.ts';
import { claimTestbed, isTestbedBusy } from '../../../harness/run/testbeds/leases.ts';
import type { SafetyPolicy } from '../../../harness/scenario/safety/policy.ts';
import { HoldfastError, UsageError } from '../../../harness/util/errors.ts';
import type { TerminalProgress } from '../../../harness/util/terminal-progress.ts';
import type { SshWay } from '../../lab/hosts/ssh-lab.ts';
import type { Network } from './network-loss.ts';
import { onAttachedCluster } from './place-over-ssh.ts';

const TOPOLOGY = 'reference';

/** How the harness reaches the hosts, and the options that it needs. */
export interface Reached {
  readonly lab: Testbed;
  /** Additional environment variables for the harness. */
  readonly environment: Readonly<Record<string, string>>;
  readonly safety: SafetyPolicy;
}

export interface Place {
  /** For this program's own checks and power cuts, independent of any network. */
  readonly lab: Testbed;
  readonly reached: Reached;
  /** Only if the harness uses a network. */
  readonly network?: Network;
  /** Replaces a cluster that could not be healed. @throws HoldfastError if this program did not create it */
  renew(): Promise<void>;
}

export interface PlaceOptions {
  /** Set for SSH. */
  readonly way: SshWay | undefined;
  /** The harness gets its SSH access through pods. */
  readonly usesPods: boolean;
  /** Run id of the lab to use. Default: an idle lab of the tests, or a new one. */
  readonly run: string | undefined;
  readonly progress: TerminalProgress;
  readonly signal: AbortSignal;
}

/** Runs the work with several labs, which are created one after the other. */
export async function atPlaces<T>(
  count: number,
  options: PlaceOptions,
  work: (places: readonly Place[]) => Promise<T>,
  places: readonly Place[] = [],
): Promise<T> {
  if (places.length === count) return work(places);
  return atPlace({ ...options, fresh: places.length > 0 }, (place) =>
    atPlaces(count, options, work, [...places, place]),
  );
}

async function atPlace<T>(
  options: PlaceOptions & { readonly fresh: boolean },
  work: (place: Place) => Promise<T>,
): Promise<T> {
  return withDockerEngine(async () => {
    const phase: TerminalProgress['phase'] = (title, inside) => options.progress.phase(title, inside);
    const images = await prepareImages(DEFAULT_PROFILE, phase, options.signal);
    const provider = await providerDefinition('containers').open(images);
    const { way } = options;
    if (way !== undefined) return onAttachedCluster(provider, { ...options, way }, work);
    const idle = options.fresh ? undefined : await existingLab(provider, options.run);
    return idle ? onIdleLab(idle, options, work) : onNewLab(provider, options, work);
  });
}

/** @throws UsageError when the given lab does not exist or is in use */
async function existingLab(provider: Provider, run: string | undefined): Promise<Testbed | undefined> {
  const { topology } = loadTopology(TOPOLOGY);
  if (run === undefined) return findIdleCluster(provider, topology, DEFAULT_PROFILE.name);
  const { descriptor, attach } = pickCluster(await findTestbeds(console.error), run);
  if (!(await isTestbedBusy(descriptor.runId))) return attach();
  throw new UsageError(`the lab of run ${run} is in use by another holdfast process`);
}

async function onIdleLab<T>(
  lab: Testbed,
  { progress }: PlaceOptions,
  work: (place: Place) => Promise<T>,
): Promise<T> {
  const { runId } = lab.descriptor;
  await claimTestbed(runId);
  progress.note(`using the cluster of run ${runId}, which stays up`);
  const renew = (): Promise<void> =>
    Promise.reject(
      new HoldfastError(`the cluster of run ${runId} could not be healed`, {
        hint: 'remove it with holdfast down; the next run then creates a new cluster',
      }),
    );
  await onMaster2(lab, 'cordon');
  try {
    return await work({ lab, reached: directly(lab), renew });
  } finally {
    await onMaster2(lab, 'uncordon');
  }
}

async function onNewLab<T>(
  provider: Provider,
  options: PlaceOptions,
  work: (place: Place) => Promise<T>,
): Promise<T> {
  const make = async (): Promise<Testbed> => {
    const phase: TerminalProgress['phase'] = (title, inside) => options.progress.phase(title, inside);
    const request = { topology: TOPOLOGY, profile: DEFAULT_PROFILE.name, force: true };
    const created = await createPersistentLab(request, { phase, signal: options.signal });
    const lab = await provider.attach(created.lab);
    await onMaster2(lab, 'cordon');
    return lab;
  };
  let lab = await make();
  try {
    return await work({
      get lab() {
        return lab;
      },
      get reached() {
        return directly(lab);
      },
      renew: async () => {
        await provider.destroy(lab.descriptor.runId);
        lab = await make();
      },
    });
  } finally {
    await provider.destroy(lab.descriptor.runId);
  }
}

/** While the tests run, master2 is cordoned as if by its administrator, so faults must leave it cordoned. */
async function onMaster2(lab: Testbed, command: 'cordon' | 'uncordon'): Promise<void> {
  const [, master2] = hostsWithRole(lab.descriptor.topology, 'master').map(({ name }) => name);
  const argv = ['kubectl', '--kubeconfig', '/etc/kubernetes/admin.conf', command, master2 ?? ''];
  await lab.host(master2 ?? '').run(argv, { timeoutMs: 20_000 });
}

function directly(lab: Testbed): Reached {
  return { lab, environment: {}, safety: {} };
}
