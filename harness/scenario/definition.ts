// The definition of a scenario, and the operations available to its body.
import type { PublicCluster } from '../cluster/cluster.ts';
import type { ClusterRequirement } from '../domain/facts.ts';
import type { CheckName } from '../judge/verdict/checks/index.ts';
import type { MaintenanceOperation } from '../maintenance/operation.ts';
import type { ProbeSelection } from '../measure/probes/probe.ts';
import type { Logapi } from '../measure/workload/logapi.ts';
import { UsageError } from '../util/errors.ts';
import type { ShellCommand } from '../util/processes/shell-command.ts';
import { type DeclaredFaults, leftToRepair } from './declared-faults.ts';
import { appliedBy, type DrillDefinition } from './drill/plan.ts';
import type { Injection } from './injections.ts';
import type { FaultOrder } from './order.ts';
import type { Targets } from './targets.ts';

/** @typeParam FaultName the names under which the scenario declares its faults */
export interface ScenarioDefinition<FaultName extends string = string> {
  /** The behaviour that the scenario expects, in one sentence. */
  readonly hypothesis: string;
  /**
   * Every fault that the body can inject, under a name of your choice. A scenario without faults expects no failures at all. Without
   * `order`, the safety rules assume that any two faults can be active at the same time.
   */
  readonly faults: DeclaredFaults<FaultName>;
  /** The order in which the body injects and heals its faults. --dry-run simulates this order, and never runs the body. */
  readonly order?: FaultOrder<NoInfer<FaultName>>;
  /** Whether the scenario expects no failures at all. By default, this is true if the scenario declares no faults. */
  readonly faultless?: boolean;
  /** Checks to run in addition to the checks that apply to every scenario. */
  readonly checks?: readonly CheckName[];
  /** Shell commands that run on this machine with the cluster's kubeconfig. Each must pass before the fault, and decides after the recovery. */
  readonly commandChecks?: readonly (ShellCommand & { readonly name: string })[];
  /** The outage and availability limits that the cluster must keep, such as "api-access outage 5s" or "service availability 99.5%". */
  readonly limits?: readonly string[];
  /**
   * Makes the scenario a drill, which is judged by its recovery and not by what the design promises: the cluster must be whole afterwards,
   * and may lose writes only within a limit such as "data loss 60s".
   */
  readonly drill?: DrillDefinition;
  /** Which probes run, and how often. By default, all probes run, each at its own interval. */
  readonly probes?: ProbeSelection;
  /** The features that the cluster must have. On a cluster that lacks one, the scenario is unavailable. */
  readonly needs?: readonly ClusterRequirement[];
  /**
   * Declares that the scenario may break etcd quorum on some topologies. On attached clusters, such faults need both this key and
   * --allow-quorum-loss.
   */
  readonly losesQuorum?: true;
  /**
   * Declares that the scenario takes the API down on purpose, for the duration of `--for` if that is given. The default of --abort-when is
   * extended accordingly, and workloads get time to recover.
   */
  readonly losesApi?: true;
  /** Declares that overlapping faults are always on the same host, so that they count as one affected host. */
  readonly sameHost?: true;
  /** Short descriptions of the changes other than faults that the scenario makes to the cluster. --dry-run shows them. */
  readonly otherChanges?: readonly string[];
  /**
   * Short descriptions of the changes that cannot be undone, which --dry-run shows. On attached clusters, `perform` needs both this key and
   * --allow-lasting-changes.
   */
  readonly lastingChanges?: readonly string[];
  /**
   * The maintenance steps that the body will `perform`. They are checked by --dry-run, and before the scenario changes anything. Without
   * this key, each step is checked only just before it runs.
   */
  readonly steps?: (stage: Pick<Stage, 'cluster' | 'hosts'>) => Promise<readonly MaintenanceOperation[]>;
  /**
   * Setup and teardown for anything that the scenario needs beyond the topology. Both functions must be idempotent, and are not measured.
   */
  readonly setting?: {
    prepare(cluster: PublicCluster): Promise<void>;
    clear(cluster: PublicCluster): Promise<void>;
  };
  /**
   * The time limit of the body, which `--for` extends. The default is 180000. The waits for steady state before and after the body have
   * their own limits.
   */
  readonly bodyTimeoutMs?: number;
  /**
   * Returns about how long the body takes, for --dry-run.
   * @param durationMs the value of `--for`
   */
  readonly plannedMs?: (durationMs: number | undefined) => number;
  body(stage: Stage<FaultName>): Promise<void>;
}

const RECOVERY_CHECKS: readonly CheckName[] = ['one-holder-afterwards', 'nodes-ready-afterwards'];

/**
 * Defines a scenario, which is the default export of a scenario file. It gives editors the types, restricts `inject` to the declared
 * faults, and adds the checks that the cluster has recovered.
 */
export function scenario<FaultName extends string>(
  definition: ScenarioDefinition<FaultName>,
): ScenarioDefinition {
  if (!Object.hasOwn(definition, 'faults'))
    throw new UsageError('the scenario does not declare its faults', {
      hint: "list them under faults, such as { cut: { fault: 'power-off', target: 'vip-holder' } }, or write faults: {}",
    });
  if (definition.drill?.runbook && !appliedBy(definition.drill))
    return { ...definition, faults: leftToRepair(definition.faults) };
  if (definition.drill) return definition;
  return { ...definition, checks: [...(definition.checks ?? []), ...RECOVERY_CHECKS] };
}

export function isFaultless({ faultless, faults }: ScenarioDefinition): boolean {
  return faultless ?? Object.keys(faults).length === 0;
}

/** The operations that the body of a scenario can use. They are recorded in the journal. */
export interface Stage<FaultName extends string = string> {
  readonly cluster: PublicCluster;
  readonly signal: AbortSignal;
  /**
   * Injects a declared fault. Faults that are still active when the body ends are healed automatically.
   * @param host the target, which is required for a fault that is declared with `oneOf`
   */
  readonly inject: (fault: FaultName, host?: string) => Promise<Injection>;
  /** Like `inject`, for a fault that is due after `delayMs`. The report says if the fault began more than a second late. */
  readonly injectAfter: (delayMs: number, fault: FaultName, host?: string) => Promise<Injection>;
  /** Performs a maintenance step. The step is recorded and judged like a fault, but is not undone. */
  readonly perform: (operation: MaintenanceOperation) => Promise<void>;
  /** Returns the hosts that a target currently stands for. */
  readonly hosts: (target: Targets) => Promise<readonly string[]>;
  /** Returns a random number in [0, 1), derived from the run's seed, the scenario and the iteration. */
  readonly random: () => number;
  /** Waits while the probes keep running. With `--for`, the wait ends early when the newest active fault has lasted that long. */
  readonly observe: (durationMs: number) => Promise<void>;
  /** Waits until a control-plane node other than `hosts` holds the VIP. A timeout is recorded as a note, and does not throw. */
  readonly vipLeaves: (hosts: readonly string[], timeoutMs: number) => Promise<void>;
  /**
   * Waits until Kubernetes has marked the unresponsive nodes as NotReady, which takes up to a minute after the newest fault. If a
   * worker is off, it also waits until logapi has new pods on other workers. With `--for`, it returns immediately, because `--for` sets the
   * fault's duration.
   */
  readonly kubernetesReacts: () => Promise<void>;
  /** Whether the active faults leave etcd without a quorum, according to the model. */
  readonly isQuorumLost: () => boolean;
  /** Waits for steady state, by default for up to three minutes. */
  readonly steadyAgain: (timeoutMs?: number) => Promise<void>;
  /**
   * Waits for a state, and records for the check demands-kept whether the state was reached in time. A timeout does not throw. With a
   * timeout of 0, the state is checked once.
   * @param missing returns what is still missing, or undefined once the state is reached; an error counts as not reached
   * @returns whether the state was reached
   */
  readonly demand: (
    what: string,
    timeoutMs: number,
    missing: () => Promise<string | undefined>,
  ) => Promise<boolean>;
  /** Controls the test workload logapi, which is restored at the end of the scenario. */
  readonly logapi: Logapi;
  /** The value of `--for`, if given. If the body reads this property, `--for` no longer sets the duration of each fault. */
  readonly durationMs: number | undefined;
  /** Returns the time since the host's last VRRP advert was captured, or undefined if no advert was captured. */
  readonly sinceAdvertMs: (host: string) => number | undefined;
  readonly note: (text: string) => void;
}
