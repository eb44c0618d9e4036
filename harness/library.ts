// The library that the command line is built on. Its functions take and return plain data (docs/library.md).
import type { ChangeOutcome as OwnChangeOutcome } from './advise/try-change.ts';
import { type PublicTopology, publicTopology } from './domain/topology/public-topology.ts';
import type { ExperimentOutcome as OwnRunOutcome } from './run/experiment.ts';
import type { CreatedLab as OwnCreated } from './run/labs/create.ts';
import type { WithYamlKeys } from './run/options/yaml-keys.ts';
import type { WatchOutcome as OwnWatchOutcome } from './run/watch.ts';

type WithPublicTopology<Outcome> = Outcome & { readonly report: { readonly topology: PublicTopology } };
export type RunOutcome = WithPublicTopology<OwnRunOutcome>;
export type WatchOutcome = WithPublicTopology<OwnWatchOutcome>;
export type ChangeOutcome = WithPublicTopology<OwnChangeOutcome> & { readonly before?: RunOutcome };
export type Created = OwnCreated & { readonly lab: { readonly topology: PublicTopology } };

/** Wraps a function so that its module is loaded at the first call. Scenarios import this file too, and should start quickly. */
function lazyFunction<Args extends readonly unknown[], Result>(
  load: () => Promise<(...args: Args) => Promise<Result>>,
): (...args: Args) => Promise<Result> {
  return async (...args) => (await load())(...args);
}

/** Like `lazyFunction`, but also converts the result, which replaces the internal topology with the public one. */
function lazyConvertedFunction<Args extends readonly unknown[], Own, Result>(
  load: () => Promise<(...args: Args) => Promise<Own>>,
  convert: (result: Own) => Result,
): (...args: Args) => Promise<Result> {
  return async (...args) => convert(await lazyFunction(load)(...args));
}

type WithYamlRequest<Args> = {
  [Index in keyof Args]: Index extends '0'
    ? WithYamlKeys<NonNullable<Args[Index]>> | Args[Index]
    : Args[Index];
};

/** `Parameters<typeof run>` reads the last signature, which must stay as it is for programs that use that type. */
interface TakingYamlKeys<Args extends readonly unknown[], Result> {
  (...args: WithYamlRequest<Args>): Promise<Result>;
  (...args: Args): Promise<Result>;
}

/** Lets the first argument of a function have the spellings of YAML files. */
function takingYamlKeys<Args extends readonly unknown[], Result>(
  name: string,
  call: (...args: Args) => Promise<Result>,
): TakingYamlKeys<Args, Result> {
  return async (...[request, ...rest]: readonly unknown[]) => {
    const { fromYamlKeys } = await import('./run/options/yaml-keys.ts');
    return call(...([fromYamlKeys(name, request as object), ...rest] as readonly unknown[] as Args));
  };
}

function withPublicTopology<Outcome extends OwnRunOutcome>(outcome: Outcome): WithPublicTopology<Outcome> {
  return { ...outcome, report: { ...outcome.report, topology: publicTopology(outcome.report.topology) } };
}

/** Creates a lab that keeps running until it is destroyed. */
export const create = lazyConvertedFunction(
  async () => (await import('./run/labs/create.ts')).createPersistentLab,
  (created): Created => ({
    ...created,
    lab: { ...created.lab, topology: publicTopology(created.lab.topology) },
  }),
);
/** Starts a lab for the tests of a test runner, which inject faults and run scenarios on it until they stop it. */
export const startLab = lazyFunction(async () => (await import('./run/handle/lab.ts')).startLab);
/** Runs scenarios on a cluster. By default, the cluster is a new lab that is removed afterwards. */
export const run = takingYamlKeys(
  'run',
  lazyConvertedFunction(
    async () => (await import('./run/run.ts')).runScenarios,
    withPublicTopology<OwnRunOutcome>,
  ),
);
/** Runs scenarios on an unchanged lab, then on a lab with a design change, and compares the outages. */
export const tryChange = takingYamlKeys(
  'tryChange',
  lazyConvertedFunction(
    async () => (await import('./advise/try-change.ts')).tryChange,
    ({ before, ...after }): ChangeOutcome => ({
      ...withPublicTopology(after),
      ...(before && { before: withPublicTopology(before) }),
    }),
  ),
);
/** Measures what the clients of a cluster experience while someone else changes the cluster. Needs only a kubeconfig. */
export const watch = takingYamlKeys(
  'watch',
  lazyConvertedFunction(
    async () => (await import('./run/watch.ts')).runWatch,
    withPublicTopology<OwnWatchOutcome>,
  ),
);
/** Shows what a run would do on each host, without changing anything. */
export const preview = takingYamlKeys(
  'preview',
  lazyFunction(async () => (await import('./advise/preview.ts')).preview),
);
/** Answers whether hosts of a running cluster may be taken down now. Needs only a kubeconfig. */
export const lintWithout = lazyFunction(async () => (await import('./advise/without.ts')).lintWithout);
/** Injects one fault into a running cluster, and heals the fault after the requested duration. */
export const inject = takingYamlKeys(
  'inject',
  lazyFunction(async () => (await import('./run/inject.ts')).injectSingleFault),
);
/** Heals faults that crashed runs left behind. */
export const heal = lazyFunction(async () => (await import('./run/healing/heal.ts')).healTestbeds);
/** Merges the results of several shards into one run. */
export const merge = lazyConvertedFunction(
  async () => (await import('./run/shards/merge.ts')).mergeShards,
  withPublicTopology<OwnRunOutcome>,
);
/** Removes the clusters that holdfast created, and unregisters attached clusters. */
export const destroy = lazyFunction(async () => (await import('./run/testbeds/destroy.ts')).destroyTestbeds);

export type { ClusterChoice } from './run/testbeds/destroy.ts';
export type { HealedLab } from './run/healing/heal.ts';
export type { InjectionOutcome as Injected } from './run/inject.ts';
export type { MergeRequest } from './run/shards/merge.ts';
export type { WithoutRequest } from './advise/without.ts';
export type { HostRemovalReport as WithoutReport } from './lint/without.ts';
export type { RunPreview } from './advise/preview.ts';
export type { ChangeRequest, CreateRequest, RunRequest, WatchRequest } from './run/options/options.ts';
export type { InjectRequest } from './run/options/inject-options.ts';
export type { CallerHooks as Watching } from './run/caller.ts';
export type { Lab, LabFault, LabHooks } from './run/handle/lab.ts';
export type { LabProbeOptions } from './run/handle/probes.ts';
export type { DuringOptions, DuringRequest, LabRequest, LabScenarioOptions } from './run/handle/options.ts';
export type { LabOutcome, LabScenarioResult } from './run/handle/protocol.ts';
