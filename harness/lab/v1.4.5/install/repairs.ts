// Applies the design document's repairs for known errors. Each repair is applied at most once: if its error occurs again, the repair has
// failed.
import type { Testbed } from '../../../hosts/provider.ts';
import { HoldfastError } from '../../../util/errors.ts';
import type { ProgressListener } from '../../../util/progress.ts';
import type { PlannedInstallStep, V145InstallPlan } from '../plan/plan.ts';
import { bashArgv, isAlreadyDone } from './shell.ts';

/** A known error that occurred during the installation, and the commands that repaired it. */
export interface AppliedRepair {
  /** The id of the step in the plan that contains the repair. */
  readonly row: string;
  readonly chapter: string;
  /** The first host on which the error occurred. `said` is the line of output that showed the error. */
  readonly host: string;
  readonly said: string;
  /** The commands of the repair in order, each in the form "<host>: <command>". */
  readonly commands: readonly string[];
}

interface ErrorOccurrence {
  readonly line: string;
  readonly host: string;
  readonly step: string;
  readonly progress: ProgressListener;
  readonly signal: AbortSignal;
}

interface KnownErrorRepairerOptions {
  readonly lab: Testbed;
  readonly plan: V145InstallPlan;
  /** How long after a repair a retrying program may still print the error. kubeadm retries every five seconds. */
  readonly lingeringMs?: number;
}

export class KnownErrorRepairer {
  readonly done: AppliedRepair[] = [];
  readonly plan: V145InstallPlan;
  readonly #lab: Testbed;
  readonly #lingeringMs: number;
  readonly #startedRepairs = new Map<
    PlannedInstallStep,
    { readonly work: Promise<void>; endedAt?: number }
  >();

  constructor({ lab, plan, lingeringMs = 20_000 }: KnownErrorRepairerOptions) {
    this.#lab = lab;
    this.plan = plan;
    this.#lingeringMs = lingeringMs;
  }

  /** @throws HoldfastError when the error persists, or when the repair would destroy data on this host */
  async repair(planned: PlannedInstallStep, occurrence: ErrorOccurrence): Promise<void> {
    const { row } = planned;
    const known = this.#startedRepairs.get(planned);
    if (known?.endedAt !== undefined) {
      if (row.error?.isRetried && performance.now() - known.endedAt < this.#lingeringMs) return;
      throw new HoldfastError(
        `${occurrence.host}: the repair from chapter ${row.chapter} of the design document did not help: ${occurrence.line.trim()}`,
        { hint: `the repair was: ${row.seed.join('; ')}` },
      );
    }
    const begun = known ?? { work: this.#repair(planned, occurrence) };
    this.#startedRepairs.set(planned, begun);
    await begun.work;
    begun.endedAt ??= performance.now();
  }

  async #repair(
    { row, hosts }: PlannedInstallStep,
    { line, host, step, progress, signal }: ErrorOccurrence,
  ): Promise<void> {
    const said = line.trim();
    const { hosts: all } = this.#lab.descriptor.topology;
    const etcdHost = hosts.find(({ name }) =>
      all.some((one) => one.name === name && one.roles.includes('etcd')),
    );
    if (row.error?.deletesEtcdData && etcdHost) {
      throw new HoldfastError(
        `${host}: ${said}, but the repair "${row.seed.join('; ')}" would delete the data of the etcd member on ${etcdHost.name}`,
        {
          hint: 'do not run etcd on masters, or set another etcdDataDir in the topology (design document, 3.2)',
        },
      );
    }
    const commands: string[] = [];
    this.done.push({ row: row.id, chapter: row.chapter, host, said, commands });
    progress.output(
      step,
      `${host}: ${said}; applying the repair from chapter ${row.chapter} of the design document`,
    );
    for (const { name, actions } of hosts) {
      const target = this.#lab.host(name);
      for (const action of actions) {
        if (action.kind !== 'command') throw new Error(`row ${row.id}: a repair is made of commands`);
        if (await isAlreadyDone(action, target, signal)) continue;
        commands.push(`${name}: ${action.command}`);
        progress.output(step, `${name}: ${action.command}`);
        await target.run(bashArgv(action.command), {
          signal,
          acceptExitCodes: action.acceptExitCodes ?? [0],
        });
      }
    }
  }
}
