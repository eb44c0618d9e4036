// What a scenario declares for a drill, and what that means on a given cluster.
import { existsSync } from 'node:fs';
import { isAbsolute, join, relative } from 'node:path';
import { selectHosts } from '../../config/lab-files/read.ts';
import { readCommands, type WrittenCommand } from '../../config/lab-files/commands.ts';
import { filesOfProvision, listNamedPaths, type RepositoryFile } from '../../config/lab-files/repository.ts';
import type { ProvisionCommand, ProvisionPlan } from '../../domain/topology/provision.ts';
import { nameOfCommand } from '../../lab/provision/commands.ts';
import { providerDefinition } from '../../lab/providers/providers.ts';
import { DRILL_STAGES, type DrillStage } from '../../record/drill-events.ts';
import type { ScenarioStarted } from '../../record/events.ts';
import { parseDurationMs } from '../../util/duration.ts';
import { UsageError } from '../../util/errors.ts';
import type { ClusterRecord } from '../safety/policy.ts';

const HOUR_MS = 3_600_000;
/** An installer takes longer than a repair. */
const defaultTimeoutMs = (stage: DrillStage): number => (stage === 'apply' ? HOUR_MS : 600_000);
/** A scenario's limits are needed before its lab, and so its commands, are known. */
const COMMIT_LIMIT_MS = 6 * HOUR_MS;

export interface DrillDefinition {
  /** The hosts that the cluster may lack afterwards. */
  readonly without?: readonly string[];
  /**
   * Commands as in `provision`. `before` runs before the body, `repair` or `apply` while its faults are still active, and `after` once the
   * hosts have returned. A runbook needs a lab of containers, which is not used again.
   */
  readonly runbook?: Readonly<Partial<Record<DrillStage, readonly WrittenCommand[]>>> & {
    /** The folder in which the commands run, unless it is inside the topology's folder. */
    readonly folder: string;
    /** The "file:line" of each command, for error messages. */
    readonly placeOf?: (stage: DrillStage, index: number) => string;
    /** @internal Applies the lab's own `provision`, with all its files. */
    readonly isCommit?: true;
  };
}

export interface RunbookStep extends ProvisionCommand {
  readonly stage: DrillStage;
  readonly name: string;
  readonly timeoutMs: number;
}

export interface Runbook {
  /** The folder of which the lab gets a copy. */
  readonly folder: string;
  readonly steps: readonly RunbookStep[];
  /** Lists the files that the lab's copy of the repository still lacks. */
  readonly files: () => readonly RepositoryFile[];
}

/** Returns undefined unless the drill changes a running cluster, instead of repairing one. */
export function appliedBy({ runbook }: DrillDefinition = {}): ScenarioStarted['applies'] {
  return runbook?.isCommit ? 'commit' : runbook?.apply && 'commands';
}

/** Returns how long the commands of a drill may take together. */
export function runbookLimitMs({ runbook }: DrillDefinition = {}): number {
  if (runbook?.isCommit) return COMMIT_LIMIT_MS;
  return DRILL_STAGES.flatMap((stage) =>
    (runbook?.[stage] ?? []).map(
      (one) =>
        (typeof one === 'string' ? undefined : parseDurationMs(one.timeout ?? '')) ?? defaultTimeoutMs(stage),
    ),
  ).reduce((sum, timeoutMs) => sum + timeoutMs, 0);
}

/** @throws UsageError for an unknown host */
export function hostsLeftOut(
  { without = [] }: DrillDefinition,
  { topology }: ClusterRecord,
): readonly string[] {
  try {
    return without.flatMap((name) => selectHosts(topology, name).hosts.map((host) => host.name));
  } catch (thrown) {
    throw thrown instanceof UsageError ? new UsageError(`without: ${thrown.message}`) : thrown;
  }
}

/**
 * Runs none of the commands.
 * @throws UsageError if the cluster is no lab of containers, or a command names a host or a file that does not exist
 */
export function resolveRunbook(
  { runbook }: DrillDefinition,
  { provider, topology }: ClusterRecord,
): Runbook | undefined {
  if (!runbook) return undefined;
  if (!topology.cluster.isLab || !providerDefinition(provider).isSealed)
    throw new UsageError(
      'a scenario with your commands needs a lab of containers, because it restores nothing',
      {
        hint: 'run it with --topology; to measure commands on a real cluster, use holdfast watch',
      },
    );
  if (runbook.isCommit) return runbookOfProvision(topology.provision);
  const repository = topology.provision?.folder ?? topology.userFiles?.folder;
  const isInside = repository !== undefined && !relative(repository, runbook.folder).startsWith('..');
  const folder = isInside ? repository : runbook.folder;
  const steps = DRILL_STAGES.flatMap((stage) => {
    const { commands, problems } = readCommands(topology, runbook[stage] ?? [], folder);
    const missing = commands.flatMap((one, index) => missingScriptProblem(one, folder, index));
    const [problem] = [...problems, ...missing];
    if (problem) {
      const index = Number(problem.path[0]);
      const place = runbook.placeOf?.(stage, index);
      throw new UsageError(`${place === undefined ? '' : `${place}: `}${stage}[${index}]: ${problem.text}`, {
        hint: `the commands run in a copy of ${folder}; see docs/drills.md`,
      });
    }
    return stepsOf(commands, stage);
  });
  const list = folder === topology.provision?.folder ? listNamedPaths : filesOfProvision;
  return { folder, steps, files: () => list({ folder, commands: steps }) };
}

function runbookOfProvision(plan: ProvisionPlan | undefined): Runbook {
  if (!plan)
    throw new UsageError('the topology has no key provision, so there is nothing to apply', {
      hint: 'see docs/provision.md',
    });
  const steps = stepsOf(plan.commands, 'apply', 'provision');
  return { folder: plan.folder, steps, files: () => filesOfProvision(plan) };
}

function stepsOf(
  commands: readonly ProvisionCommand[],
  stage: DrillStage,
  key: string = stage,
): RunbookStep[] {
  return commands.map((one, index) => ({
    timeoutMs: defaultTimeoutMs(stage),
    ...one,
    stage,
    name: nameOfCommand(one, index, key),
  }));
}

function missingScriptProblem(
  { run }: ProvisionCommand,
  folder: string,
  index: number,
): readonly { readonly path: readonly number[]; readonly text: string }[] {
  const [first = ''] = run.trim().split(/\s+/);
  const isScript = /^[\w.-]+(\/[\w.-]+)+$|^[\w.-]+\.sh$/.test(first) && !isAbsolute(first);
  return isScript && !existsSync(join(folder, first))
    ? [{ path: [index], text: `found no file ${first}; expected a script or a program` }]
    : [];
}

/** Returns the lines of a preview. */
export function describeRunbook({ steps }: Runbook, without: readonly string[]): readonly string[] {
  const when = {
    before: 'before the fault',
    repair: 'as the repair',
    apply: 'while clients are measured',
    after: 'once the hosts have returned',
  };
  return [
    ...steps.map(
      ({ name, stage, hosts = ['the control machine'] }) =>
        `runs ${name} on ${hosts.join(', ')}, ${when[stage]}`,
    ),
    `expects a whole cluster afterwards${without.length > 0 ? `, without ${without.join(', ')}` : ''}`,
  ];
}
