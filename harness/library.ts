// The library under the command. Its functions take and return plain data (docs/library.md).

/** Loads a function when it is first called: scenarios import this file too, and should start quickly. */
function onDemand<Args extends readonly unknown[], Result>(
  load: () => Promise<(...args: Args) => Promise<Result>>,
): (...args: Args) => Promise<Result> {
  return async (...args) => (await load())(...args);
}

/** Creates a cluster that stays up. */
export const create = onDemand(async () => (await import('./run/labs/create.ts')).create);
/** Runs scenarios on a cluster, by default on a new one that is removed afterwards. */
export const run = onDemand(async () => (await import('./run/run.ts')).run);
/** Runs scenarios on a lab as it is, then on one with a change of its design, and compares the outages. */
export const tryChange = onDemand(async () => (await import('./advise/try-change.ts')).tryChange);
/** Measures what clients of any cluster see while others change it. Needs only a kubeconfig. */
export const watch = onDemand(async () => (await import('./run/watch.ts')).watch);
/** Shows what a run would do on each host, without changing anything. */
export const preview = onDemand(async () => (await import('./advise/preview.ts')).preview);
/** Injects one fault into a running cluster, and heals it after its time. */
export const inject = onDemand(async () => (await import('./run/inject.ts')).inject);
/** Heals faults that crashed runs left behind. */
export const heal = onDemand(async () => (await import('./run/healing/heal.ts')).heal);
/** Makes one run of several shards. */
export const merge = onDemand(async () => (await import('./run/shards/merge.ts')).merge);
/** Removes clusters that holdfast created, and unregisters attached ones. */
export const destroy = onDemand(async () => (await import('./run/testbeds/destroy.ts')).destroy);

export type { ClusterChoice } from './run/testbeds/destroy.ts';
export type { ChangeOutcome } from './advise/try-change.ts';
export type { Created } from './run/labs/create.ts';
export type { HealedLab } from './run/healing/heal.ts';
export type { Injected } from './run/inject.ts';
export type { MergeRequest } from './run/shards/merge.ts';
export type { RunOutcome } from './run/experiment.ts';
export type { RunPreview } from './advise/preview.ts';
export type {
  ChangeRequest,
  CreateRequest,
  InjectRequest,
  RunRequest,
  WatchRequest,
} from './run/options/options.ts';
export type { WatchOutcome } from './run/watch.ts';
export type { Caller as Watching } from './run/caller.ts';
