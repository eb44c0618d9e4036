// `run --base`: builds the lab from an earlier revision, so that the working tree can be applied to it.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { checkOutBase, requireLfsContent } from '../../config/lab-files/base-checkout.ts';
import { withPlaceholderVip } from '../../config/lab-files/placeholders.ts';
import { filesOfProvision } from '../../config/lab-files/repository.ts';
import { findRevision, type Base } from '../../config/lab-files/revision.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { networkContains } from '../../domain/topology/addresses.ts';
import {
  type DescribedTopology,
  describePlan,
  requireDescribedTopology,
  type Topology,
} from '../../domain/topology/topology.ts';
import type { NewCluster, NewClusterOptions } from '../../lab/build/make-cluster.ts';
import { labFolder, makeLabFolder } from '../../lab/providers/lab-folder.ts';
import { requireVariables } from '../../lab/provision/commands.ts';
import { removeDeletedFiles } from '../../lab/provision/prepare.ts';
import { APPLY_COMMIT } from '../../scenario/files.ts';
import { UsageError } from '../../util/errors.ts';
import { omit } from '../../util/omit.ts';
import type { ResolvedRunRequest } from '../options/complete-request.ts';

/** The CI jobs set this in every pull request. Unlike the flag, it does not insist on a run that has nothing to apply. */
const PULL_REQUEST_BASE_VARIABLE = 'HOLDFAST_PULL_REQUEST_BASE';
const HINT = 'test this commit without --base; in a CI job, set the input base to false';

const unusableError = (message: string): UsageError => new UsageError(message, { hint: HINT });

/**
 * Lets the run begin with the application of the working tree, if it has a base. Nothing is built.
 * @throws UsageError if the working tree cannot be applied to that base
 */
export function withBase(request: ResolvedRunRequest, note: (text: string) => void): ResolvedRunRequest {
  const { topology, topologySource = '' } = request;
  const name = request.base ?? (process.env[PULL_REQUEST_BASE_VARIABLE] || undefined);
  if (name === undefined) return request;
  const withoutBase = (reason: string): ResolvedRunRequest => {
    if (request.base !== undefined) throw unusableError(reason);
    note(`the pull request is not applied to its base: ${reason}`);
    return request;
  };
  const { provision: plan } = topology;
  const conflict = (['cluster', 'shard'] as const).find((flag) => request[flag] !== undefined);
  if (conflict)
    return withoutBase(
      `--base cannot be combined with --${conflict}, because it builds one lab for the whole run`,
    );
  if (!plan)
    return withoutBase(`--base applies the commands of the key provision, which ${topologySource} lacks`);
  const base = { ...findRevision(plan.folder, name), name, plan, file: basename(topologySource) };
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-base-'));
  try {
    const former = loadBase(base, folder);
    if (!former.provision)
      return withoutBase(`${name}:${base.file} has no key provision, so there is no installer to build it`);
    requireLfsContent(plan, 'the working tree');
    requireLfsContent(former.provision, name);
    requireVariables(former.provision.commands);
    planLabOfBase(name, former, topology);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  const commit = base.commit.slice(0, 12);
  note(`base: ${name}, commit ${commit}`);
  const first = (names: readonly string[] = []): string[] => [...new Set([APPLY_COMMIT, ...names])];
  return {
    ...request,
    command: request.base === undefined ? `${request.command} --base ${commit}` : request.command,
    baseRevision: base,
    scenarios: first(request.scenarios),
    unadaptedNames: first(request.unadaptedNames),
  };
}

/**
 * Returns the topology of the base, with room for what the working tree adds. The network and the gateway serve both revisions.
 * @throws UsageError if the hosts of both do not fit into one lab
 */
export function planLabOfBase(base: string, former: Topology, wanted: DescribedTopology): DescribedTopology {
  const newHosts = wanted.hosts.filter(({ name }) => former.hosts.every((one) => one.name !== name));
  const { network, observer } = newHosts.length > 0 ? wanted : former;
  for (const { name, address } of former.hosts) {
    const now = wanted.hosts.find((one) => one.name === name)?.address ?? address;
    if (now !== address)
      throw unusableError(
        `${name} has the address ${address} in ${base}, and ${now} now; a running host cannot move`,
      );
    const successor = [...newHosts, observer].find((one) => one.address === address);
    if (successor)
      throw unusableError(
        `${name} has the address ${address} in ${base}, which ${successor.name} has now; a running host keeps its address`,
      );
    if (!networkContains(network, address))
      throw unusableError(
        `${name} has the address ${address} in ${base}, which is outside the present network ${network}`,
      );
  }
  const downloads = [...new Set([...(former.downloads ?? []), ...(wanted.downloads ?? [])])];
  const names = { ...wanted.observer.names, ...former.observer.names };
  // Without additions, this is the topology of a plain run of the base, whose saved lab then fits.
  const planned = {
    // The hosts of both revisions have the working tree's image.
    ...omit(former, 'image'),
    ...(wanted.image && { image: wanted.image }),
    network,
    observer: { ...observer, ...(Object.keys(names).length > 0 && { names }) },
    kubernetesVersion: wanted.cluster.kubernetesVersion,
    ...(downloads.length > 0 && { downloads }),
    ...(newHosts.length > 0 && { newHosts }),
  };
  return describePlan(withPlaceholderVip(planned, former.provision?.open));
}

function loadBase(base: Base, checkout: string): Topology {
  const file = checkOutBase(base, checkout);
  try {
    return loadTopology(file, 'lab').topology;
  } catch (thrown) {
    throw blamingBase(base.name, thrown, checkout);
  }
}

function blamingBase(name: string, thrown: unknown, checkout: string): unknown {
  if (!(thrown instanceof UsageError)) return thrown;
  const message = thrown.message.replaceAll(`${checkout}/`, `${name}:`);
  return new UsageError(`the base ${name} does not build, so this commit was not tried: ${message}`, {
    hint: thrown.hint ?? HINT,
  });
}

/**
 * Builds the base. The lab's `provision` is then that of the working tree, but has yet to be applied.
 * @throws UsageError if the base does not build
 */
export async function makeLabOfBase(
  base: Base,
  options: NewClusterOptions,
  make: (options: NewClusterOptions) => Promise<NewCluster>,
): Promise<NewCluster> {
  const { runId, provider, topology: wanted, signal } = options;
  const checkout = join(labFolder(runId), '.base');
  const checkOut = async (): Promise<Topology> => {
    await makeLabFolder(runId);
    return loadBase(base, checkout);
  };
  const former = await checkOut();
  const topology = planLabOfBase(base.name, former, wanted);
  const { lab, steps } = await make({ ...options, topology, base: { checkOutAgain: checkOut } }).catch(
    (thrown: unknown) => {
      throw blamingBase(base.name, thrown, checkout);
    },
  );
  const files = { before: filesOfProvision(former.provision ?? base.plan), now: filesOfProvision(base.plan) };
  if (lab.hosts[0]) await removeDeletedFiles(lab.hosts[0], files, signal);
  const built = requireDescribedTopology(lab.descriptor.topology);
  const provision = { ...base.plan, ...(built.provision?.outcome && { outcome: built.provision.outcome }) };
  return {
    lab: (await provider.redescribe?.({ ...lab.descriptor, topology: { ...built, provision } })) ?? lab,
    steps,
  };
}
