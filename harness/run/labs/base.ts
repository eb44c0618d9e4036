// `run --base`: builds the lab from an earlier revision, so that the working tree can be applied to it.
import { cpSync, existsSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import { filesOfProvision, listNamedPaths } from '../../config/lab-files/repository.ts';
import { checkOutRevision, findRevision, type Base } from '../../config/lab-files/revision.ts';
import { loadTopology } from '../../config/read-topology.ts';
import {
  type DescribedTopology,
  describePlan,
  requireDescribedTopology,
  type Topology,
} from '../../domain/topology/topology.ts';
import type { NewCluster, NewClusterOptions } from '../../lab/build/make-cluster.ts';
import { makeLabFolder } from '../../lab/providers/lab-folder.ts';
import { requireVariables } from '../../lab/provision/commands.ts';
import { REPOSITORY_FOLDER } from '../../lab/provision/prepare.ts';
import { APPLY_COMMIT } from '../../scenario/files.ts';
import { UsageError } from '../../util/errors.ts';
import type { ResolvedRunRequest } from '../options/complete-request.ts';

const unusableError = (message: string): UsageError =>
  new UsageError(message, { hint: 'test this commit without --base' });

/**
 * Lets the run begin with the application of the working tree, if it has a base. Nothing is built.
 * @throws UsageError if the working tree cannot be applied to that base
 */
export function withBase(request: ResolvedRunRequest, note: (text: string) => void): ResolvedRunRequest {
  const { base: name, topology, topologySource = '' } = request;
  if (name === undefined) return request;
  const { provision: plan } = topology;
  if (request.cluster !== undefined || request.shard)
    throw unusableError(
      `--base cannot be combined with ${request.shard ? '--shard' : '--cluster'}, because it builds one lab for the whole run`,
    );
  if (!plan)
    throw unusableError(`--base applies the commands of the key provision, which ${topologySource} lacks`);
  const base = { ...findRevision(plan.folder, name), name, plan, file: basename(topologySource) };
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-base-'));
  try {
    const { hosts, provision } = loadBase(base, folder);
    if (!provision)
      throw unusableError(`${name}:${base.file} has no key provision, so there is no installer to build it`);
    requireVariables(provision.commands);
    requireKnownHosts(name, hosts, topology.hosts);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  note(`base: ${name}, commit ${base.commit.slice(0, 12)}`);
  const first = (names: readonly string[] = []): string[] => [...new Set([APPLY_COMMIT, ...names])];
  return {
    ...request,
    baseRevision: base,
    scenarios: first(request.scenarios),
    unadaptedNames: first(request.unadaptedNames),
  };
}

function requireKnownHosts(base: string, before: Topology['hosts'], after: Topology['hosts']): void {
  for (const { name, address } of after) {
    const former = before.find((one) => one.name === name)?.address;
    if (former === undefined)
      throw unusableError(`${base} has no host ${name}, and a running lab cannot gain one`);
    if (former !== address)
      throw unusableError(
        `${name} has the address ${former} in ${base}, and ${address} now; a running host cannot move`,
      );
  }
}

/** The base gets the working tree's topology if it has none, and the files of `with`, which Git may ignore. */
function loadBase({ plan, file, name, ...revision }: Base, checkout: string): Topology {
  checkOutRevision(revision, checkout);
  const folder = join(checkout, relative(revision.root, realpathSync(plan.folder)));
  for (const one of [{ path: join(plan.folder, file), name: file }, ...listNamedPaths(plan)])
    if (!one.name.startsWith('~/') && !existsSync(join(folder, one.name)))
      cpSync(one.path, join(folder, one.name));
  try {
    return loadTopology(join(folder, file), 'lab').topology;
  } catch (thrown) {
    throw blamingBase(name, thrown, checkout);
  }
}

function blamingBase(name: string, thrown: unknown, checkout: string): unknown {
  if (!(thrown instanceof UsageError)) return thrown;
  const message = thrown.message.replaceAll(`${checkout}/`, `${name}:`);
  return new UsageError(`the base ${name} does not build, so this commit was not tried: ${message}`, {
    hint: thrown.hint ?? 'test this commit without --base',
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
  const checkout = join(await makeLabFolder(runId), '.base');
  const {
    cluster: { kubernetesVersion },
    downloads = [],
  } = wanted;
  const former = loadBase(base, checkout);
  // The gateway starts once, and serves both revisions.
  const topology: DescribedTopology = describePlan({
    ...former,
    kubernetesVersion,
    downloads: [...new Set([...(former.downloads ?? []), ...downloads])],
  });
  const { lab, steps } = await make({ ...options, topology }).catch((thrown: unknown) => {
    throw blamingBase(base.name, thrown, checkout);
  });
  // What the commands themselves have written, such as credentials, stays in the lab's copy.
  const kept = new Set(filesOfProvision(base.plan).map(({ name }) => name));
  const deleted = filesOfProvision(former.provision ?? base.plan).filter(({ name }) => !kept.has(name));
  const stdin = deleted.map(({ name }) => `${name}\0`).join('');
  await lab.hosts[0]?.run(['sh', '-c', `cd ${REPOSITORY_FOLDER} && xargs -0 rm -f --`], { stdin, signal });
  const built = requireDescribedTopology(lab.descriptor.topology);
  const provision = { ...base.plan, ...(built.provision?.outcome && { outcome: built.provision.outcome }) };
  return {
    lab: (await provider.redescribe?.({ ...lab.descriptor, topology: { ...built, provision } })) ?? lab,
    steps,
  };
}
