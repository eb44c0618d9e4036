// The definition of a scenario, and the operations available to its body.
import type { PublicCluster } from '../cluster/cluster.ts';
import type { FaultParams } from '../faults/fault.ts';
import type { CheckName } from '../judge/checks/index.ts';
import type { Operation } from '../maintenance/operation.ts';
import type { ProbeSelection } from '../measure/probes/probe.ts';
import type { Logapi } from '../measure/workload/logapi.ts';
import type { Need } from '../domain/facts.ts';
import type { DeclaredFault, DeclaredFaults } from './declared-faults.ts';
import type { Injection } from './injections.ts';
import type { Order } from './order.ts';
import { faultHeadline } from './safety/preview.ts';
import type { Target, Targets } from './targets.ts';

/** @typeParam FaultName the names under which the scenario declares its faults */
export interface ScenarioDefinition<FaultName extends string = string> {
  /** The behaviour that the scenario expects, in one sentence. */
  readonly hypothesis: string;
  /**
   * Every fault that the body can inject, by a name of your choice. If there are none, nothing may fail. Without `order`, safety
   * checks assume that two of them can be in force at the same time.
   */
  readonly faults: DeclaredFaults<FaultName>;
  /** The order in which the body injects and heals its faults. --dry-run plays it, and never runs the body. */
  readonly order?: Order<NoInfer<FaultName>>;
  /** Whether nothing may fail. Default: whether it declares no faults. */
  readonly faultless?: boolean;
  /** In addition to the checks that apply to every scenario. */
  readonly checks?: readonly CheckName[];
  /** What clients may see, such as "api outage 5s" or "service availability 99.5%". */
  readonly limits?: readonly string[];
  /** Which probes run, and how often; default: all, each at its own interval. */
  readonly probes?: ProbeSelection;
  /** Required features of the cluster; without them the scenario is unavailable. Default: none. */
  readonly needs?: readonly Need[];
  /**
   * The scenario may break etcd quorum on some topologies. On attached clusters such faults are refused without this and
   * --allow-quorum-loss.
   */
  readonly losesQuorum?: true;
  /** The API is away on purpose, for `--for` if that is given. The default of --abort-when allows for that, and workloads get time to recover. */
  readonly losesApi?: true;
  /** Faults in force at the same time are always on the same host, so they count as one affected host. */
  readonly sameHost?: true;
  /** Changes to the cluster other than faults, one clause each; shown by --dry-run. */
  readonly otherChanges?: readonly string[];
  /**
   * Changes that cannot be undone, one clause each; shown by --dry-run. On attached clusters, `perform` is refused without them and
   * --allow-lasting-changes.
   */
  readonly lastingChanges?: readonly string[];
  /**
   * The steps that the body will `perform`. They are checked before the scenario changes anything, and by --dry-run. Without this,
   * each step is checked only when its turn comes.
   */
  readonly steps?: (stage: Pick<Stage, 'cluster' | 'hosts'>) => Promise<readonly Operation[]>;
  /** Preparations beyond the topology. Both are idempotent and run without probes. */
  readonly setting?: {
    prepare(cluster: PublicCluster): Promise<void>;
    clear(cluster: PublicCluster): Promise<void>;
  };
  /**
   * Time limit of the body, to which the duration from `--for` is added. Default 180000. The waits for steady state have their
   * own limits.
   */
  readonly bodyTimeoutMs?: number;
  /** About how long the body takes, for --dry-run. @param durationMs from `--for` */
  readonly plannedMs?: (durationMs: number | undefined) => number;
  body(stage: Stage<FaultName>): Promise<void>;
}

const RECOVERY: readonly CheckName[] = ['one-holder-afterwards', 'nodes-ready-afterwards'];

/**
 * Defines a scenario: the default export of a file in `scenarios/`. Gives editors the types, and `inject` the declared faults. Adds
 * the checks that the cluster has recovered.
 */
export function scenario(definition: UndeclaredScenario): ScenarioDefinition;
export function scenario<FaultName extends string>(
  definition: ScenarioDefinition<FaultName>,
): ScenarioDefinition;
export function scenario(definition: ScenarioDefinition | UndeclaredScenario): ScenarioDefinition {
  if (definition.faults === undefined) return declaredLater(definition);
  return { ...definition, checks: [...(definition.checks ?? []), ...RECOVERY] };
}

/** The operations available to the body of a scenario. All are recorded in the journal. */
export interface Stage<FaultName extends string = string> {
  readonly cluster: PublicCluster;
  readonly signal: AbortSignal;
  /**
   * Injects a declared fault. Faults still in force are healed at the end of the body.
   * @param host required for a fault declared with `oneOf`
   */
  readonly inject: (fault: FaultName, host?: string) => Promise<Injection>;
  /** Performs a step of maintenance. It is recorded and judged like a fault, but not undone. */
  readonly perform: (operation: Operation) => Promise<void>;
  /** The hosts that a target currently stands for. */
  readonly hosts: (target: Targets) => Promise<readonly string[]>;
  /** Random numbers in [0, 1), derived from the run's seed, the scenario and the iteration. */
  readonly random: () => number;
  /** Waits while the probes keep running. During a fault, it ends when that has lasted for `--for`. */
  readonly observe: (durationMs: number) => Promise<void>;
  /** Waits until a control-plane node other than these holds the VIP. A timeout is recorded, not thrown. */
  readonly vipLeaves: (hosts: readonly string[], timeoutMs: number) => Promise<void>;
  /**
   * Waits until Kubernetes has had the time to mark a silent node as not Ready, counted from the newest fault: about a minute. If a
   * worker is off, it also waits until logapi has new pods elsewhere. With `--for`, the fault has that length instead.
   */
  readonly kubernetesReacts: () => Promise<void>;
  /** Waits for steady state, by default for up to three minutes. */
  readonly steadyAgain: (timeoutMs?: number) => Promise<void>;
  /**
   * Waits for a state and records for the check demands-kept whether it was reached in time. A timeout is not an error. With a
   * timeout of 0, the state is checked once.
   * @param missing returns what is missing, or undefined once the state is reached; errors count as missing
   * @returns whether the state was reached
   */
  readonly demand: (
    what: string,
    timeoutMs: number,
    missing: () => Promise<string | undefined>,
  ) => Promise<boolean>;
  /** The workload, which is restored at the end of the scenario. */
  readonly logapi: Logapi;
  /** Duration from `--for`, if given. It is the length of each fault, unless the body reads it. */
  readonly durationMs: number | undefined;
  /** Time since the host's last VRRP advert on the wire; undefined if none was seen. */
  readonly sinceAdvertMs: (host: string) => number | undefined;
  readonly note: (text: string) => void;
}

// The form of holdfast 0.1: scenarios declare no faults, but name each one with its target when they inject it.

interface UndeclaredScenario extends Omit<ScenarioDefinition, 'faults' | 'otherChanges' | 'body'> {
  readonly faults?: never;
  /** `otherChanges` today. */
  readonly besides?: readonly string[];
  readonly faultless?: true;
  body(stage: UndeclaredStage): Promise<void>;
}

interface UndeclaredStage extends Omit<Stage, 'inject' | 'hosts' | 'vipLeaves'> {
  /** The target is a host, a role, or a comma-separated list. */
  readonly inject: (fault: string, target: string, params?: FaultParams) => Promise<Injection>;
  readonly hosts: (target: string) => Promise<readonly string[]>;
  readonly vipHolder: () => Promise<string>;
  readonly vipLeaves: (holder: string, timeoutMs: number) => Promise<void>;
}

/** Declares each fault when the body injects it. Until then they are unknown, so --dry-run cannot show them. */
function declaredLater({ besides = [], faultless, ...definition }: UndeclaredScenario): ScenarioDefinition {
  const faults: Record<string, DeclaredFault> = {};
  const declare = (fault: string, target: string, params: FaultParams = {}): string => {
    const name = faultHeadline(fault, [target], params);
    // Unknown names are reported when the fault is injected.
    faults[name] = { fault, target: targetsIn(target), params } as DeclaredFault;
    return name;
  };
  return {
    ...definition,
    faults,
    faultless: faultless === true,
    otherChanges: besides,
    body: (stage) =>
      definition.body(
        extended(stage, {
          inject: (fault, target, params) => stage.inject(declare(fault, target, params)),
          hosts: (target) => stage.hosts(targetsIn(target)),
          vipHolder: async () => (await stage.hosts('vip-holder')).join(),
          vipLeaves: (holder, timeoutMs) => stage.vipLeaves([holder], timeoutMs),
        }),
      ),
  };
}

/** Without reading `durationMs`, which would count as the body's own use of --for. */
function extended(
  stage: Stage,
  own: Pick<UndeclaredStage, 'inject' | 'hosts' | 'vipHolder' | 'vipLeaves'>,
): UndeclaredStage {
  const members = { ...Object.getOwnPropertyDescriptors(stage), ...Object.getOwnPropertyDescriptors(own) };
  return Object.defineProperties({}, members) as UndeclaredStage;
}

function targetsIn(text: string): readonly Target[] {
  return text.split(',').map((part) => part.trim() as Target);
}
