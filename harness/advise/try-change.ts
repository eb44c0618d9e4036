// Tries a design change by performing the same run twice: on a new lab without the change, then on a new lab with the change.
import { loadTopology } from '../config/read-topology.ts';
import { outageRanges } from '../judge/assembly/design-change.ts';
import { V145_PROFILE } from '../lab/v1.4.5/plan/index.ts';
import { formatKeyPath, findTopologyProblems } from '../domain/topology/rules.ts';
import {
  type SettingChange,
  parseChanges,
  presentSettingValues,
  requireApplicableChanges,
  applySettingChanges,
} from '../domain/topology/settings.ts';
import {
  describePlan,
  type DescribedTopology,
  requireDescribedTopology,
} from '../domain/topology/topology.ts';
import { withDefaultHooks, type CallerHooks } from '../run/caller.ts';
import type { ExperimentOutcome } from '../run/experiment.ts';
import { withDockerEngine } from '../run/labs/prepare-images.ts';
import {
  type ResolvedRunRequest,
  resolveRunRequest,
  requireScenariosPermitted,
} from '../run/options/complete-request.ts';
import { CHANGE_OPTIONS, type ChangeRequest, type RunRequest } from '../run/options/options.ts';
import { equivalentCommandLine, requireValidOptions } from '../run/options/request.ts';
import { runOnOneCluster } from '../run/run.ts';
import { asError, UsageError } from '../util/errors.ts';
import { designOf, predictBeforeAndAfter } from './predict.ts';

/** The outcome of the run with the change. `result.change` compares this run with the run without the change. */
export interface ChangeOutcome extends ExperimentOutcome {
  /**
   * The outcome of the run without the change. If that run ended early, this field is absent and the enclosing object is the outcome of
   * that run.
   */
  readonly before?: ExperimentOutcome;
}

/**
 * Each run has its own lab, which is removed before the next one starts. Other clusters are not touched.
 * @throws UsageError or EnvironmentError before anything is created
 */
export async function tryChange(request: ChangeRequest, hooks: CallerHooks = {}): Promise<ChangeOutcome> {
  requireValidOptions('tryChange', CHANGE_OPTIONS, request);
  const { changes: texts, ...given } = request;
  const changes = parseChanges(texts);
  requireCompatibleOptions(given);
  const { topology } = loadTopology(given.topology, 'lab');
  if (topology.userFiles)
    throw new UsageError(`--change does not edit the files of ${topology.name}`, {
      hint: 'run the scenarios, edit the setting in its file, and run them again: the report compares both runs',
    });
  const changed = changedTopology(topology, changes);
  const caller = withDefaultHooks(hooks);
  const command =
    given.command ?? equivalentCommandLine(['run', ...(given.scenarios ?? [])], CHANGE_OPTIONS, request);
  const before = { ...(await resolveRunRequest({ ...given, command }, caller.note)), isOnOwnLab: true };
  const after = requestWithTopology(before, changed);
  await requireScenariosPermitted(before);
  await requireScenariosPermitted(after);
  const predicted = await predictBeforeAndAfter(
    designOf(before.topology),
    designOf(after.topology),
    before.scenarios,
  );
  for (const text of before.warnings) caller.note(text);
  return withDockerEngine(async () => {
    caller.note('first run: without the change');
    const first = await runOnOneCluster(before, caller);
    const { run, scenarios: measured } = first.result;
    if (caller.signal.aborted) return { ...first, failure: asError(caller.signal.reason) };
    if (run.interrupted !== undefined) {
      caller.note('the change was not tried, because the run without it ended early');
      return first;
    }
    const settings = changes.map(({ text }) => text);
    caller.note(`second run: with ${settings.join(', ')}`);
    const change = { settings, before: run.id, outages: outageRanges(measured), predicted };
    return { ...(await runOnOneCluster({ ...after, change }, caller)), before: first };
  });
}

/** @throws UsageError if an option would use an existing cluster or another number of labs */
function requireCompatibleOptions({ base, cluster, shard, workers = 1, keep, profile }: RunRequest): void {
  if (base !== undefined) throw incompatibleFlagError('--base');
  if (cluster !== undefined) throw incompatibleFlagError(`--cluster ${cluster}`);
  if (shard) throw incompatibleFlagError('--shard');
  if (workers !== 1 && workers !== 'auto') throw incompatibleFlagError(`--workers ${workers}`);
  if (keep) throw incompatibleFlagError('--keep');
  // This profile takes its configuration files from the design document, so a design change cannot be applied to them.
  if (profile === V145_PROFILE.name) throw incompatibleFlagError(`--profile ${profile}`);
}

function incompatibleFlagError(flag: string): UsageError {
  return new UsageError(`--change cannot be combined with ${flag}`, {
    hint: 'holdfast tries a change on two new labs, one after the other, and removes them',
  });
}

/**
 * Applies the changes to a topology. The name changes too, so that trends and the reuse of idle labs do not mix the two designs.
 * @throws UsageError if nothing changes, or if holdfast cannot build the result
 */
function changedTopology(topology: DescribedTopology, changes: readonly SettingChange[]): DescribedTopology {
  const design = designOf(topology);
  requireApplicableChanges(design, changes);
  const texts = changes.map(({ text }) => text).join(', ');
  const isNew = changes.some(({ name, value }) =>
    presentSettingValues(design, name).some((one) => one !== value),
  );
  if (!isNew) throw new UsageError(`${texts} changes nothing: ${topology.name} already has this value`);
  const changed = {
    ...requireDescribedTopology(applySettingChanges(design, changes).topology),
    name: `${topology.name} with ${texts}`,
  };
  requireBuildableTopology(changed);
  return changed;
}

function requestWithTopology(request: ResolvedRunRequest, changed: DescribedTopology): ResolvedRunRequest {
  const { safety } = request;
  return {
    ...request,
    // Merging with the topology of the request keeps the requested Kubernetes version.
    topology: describePlan({ ...request.topology, ...changed }),
    safety: { ...safety, ...(safety.yesBreak !== undefined && { yesBreak: changed.name }) },
  };
}

function requireBuildableTopology(topology: DescribedTopology): void {
  const problems = findTopologyProblems(topology, 'lab');
  if (problems.length === 0) return;
  const lines = problems.map(({ path, text }) => `${formatKeyPath(path)}: ${text}`);
  throw new UsageError(`${topology.name} is not possible:\n${lines.join('\n')}`);
}
