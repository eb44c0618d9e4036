// A fault changes hosts, collects evidence that the change took effect, and can be healed. A fault refers to everything by name, so that
// another process can heal it.
import type { Testbed } from '../hosts/provider.ts';
import type { Description } from '../domain/description.ts';
import type { Evidence, FaultEffect } from '../record/events.ts';

export type FaultParams = Readonly<Record<string, string | number | boolean>>;

/** The fault took effect between these two times, which are read from CLOCK_MONOTONIC. */
export interface InjectionTimeRange {
  readonly fromNs: bigint;
  readonly toNs: bigint;
}

export interface InjectionResult extends InjectionTimeRange {
  /** Observations that had to begin before the injection. They count like those of `Fault.evidence`. */
  readonly evidence?: readonly Evidence[];
  /** A sentence for each way in which the fault differed from what was asked for. The report shows them. */
  readonly caveats?: readonly string[];
}

export interface FaultPlan {
  readonly topology: Description;
  /** The names of the target hosts. */
  readonly targets: readonly string[];
  /** All parameters of the fault, with the defaults filled in. */
  readonly params: FaultParams;
}

export interface FaultCall extends FaultPlan {
  readonly testbed: Testbed;
  /**
   * The id of this injection, in lower-case letters, digits and dashes. It is part of the name of everything that the fault creates on
   * hosts.
   */
  readonly id: string;
  /** After this time the fault is undone automatically, even if holdfast is no longer running. */
  readonly limitMs: number;
}

/** The POSIX sh scripts with which one host injects and undoes a fault. */
export interface HostFaultScripts {
  readonly host: string;
  /** A script that runs before `inject`, for up to 60 s. For example, it waits until the target has recovered from an earlier fault. */
  readonly ready?: string;
  readonly inject: string;
  /**
   * The script that ends the fault. It must be idempotent, because it is retried. It must need no free disk space, and should combine its
   * steps with `independentSteps`.
   */
  readonly undo: string;
  /**
   * A script that tests on the host whether the undo would work, without affecting the cluster. If not, the script prints the reason and
   * fails.
   */
  readonly trial?: string;
  /** The timeout of the `inject` script. The default is 30 s. */
  readonly timeoutMs?: number;
}

export interface FaultParameter {
  /** A description in a few words, which `holdfast list` prints. */
  readonly summary: string;
  /** A parameter without a default is required. */
  readonly default?: string | number | boolean;
  readonly values?: readonly string[];
  readonly min?: number;
  readonly max?: number;
}

export interface Fault<Name extends string = string, ParameterName extends string = string> {
  readonly name: Name;
  /** A one-sentence description, which `holdfast list` prints. */
  readonly summary: string;
  readonly parameters?: Readonly<Record<ParameterName, FaultParameter>>;
  /** Returns what the fault breaks, as input for the model. Has no side effects. */
  effect(plan: FaultPlan): FaultEffect;
  /** Returns whether the fault replaces the root qdisc of its targets, which only one fault can do at a time. Has no side effects. */
  replacesQueue?(plan: FaultPlan): boolean;
  /** Returns the reason why the fault cannot be injected on this testbed, or undefined if it can. Changes nothing on the hosts. */
  unavailable?(call: FaultCall): Promise<string | undefined>;
  /** Returns the scripts of a fault that the hosts inject themselves. Does not run the scripts. */
  scripts?(plan: FaultPlan & { readonly id: string }): readonly HostFaultScripts[];
  /**
   * Describes in words the injection and undo of a fault that is injected from outside the host, such as a power cut. Every fault has
   * either this method or `scripts`.
   */
  outside?(plan: FaultPlan): readonly HostFaultScripts[];
  /** Arms the automatic undo, and then injects the fault. */
  inject(call: FaultCall): Promise<InjectionResult>;
  /** Checks that the fault took effect, by observations that do not depend on `inject`. */
  evidence(call: FaultCall): Promise<readonly Evidence[]>;
  /**
   * Checks just before healing that the fault is still active. Each host reports only its own state, so the check is quick and other faults
   * cannot disturb it. A fault that ends by itself does not have this method.
   */
  remains?(call: FaultCall): Promise<readonly Evidence[]>;
  /** Ends the fault. Healing is idempotent, and also works from a process other than the one that injected the fault. */
  heal(call: FaultCall): Promise<void>;
}

/** Returns the `Fault.effect` of a fault whose targets keep running, but are unreliable. */
export function impairedEffect(targets: readonly string[], by: string): FaultEffect {
  return { impaired: targets.map((host) => ({ host, by })) };
}

/** Builds a `Fault.evidence` method that runs every check on every target. */
export function checkEachTarget(
  ...checks: readonly ((call: FaultCall, target: string) => Promise<Evidence>)[]
): Fault['evidence'] {
  return (call) => Promise.all(call.targets.flatMap((target) => checks.map((check) => check(call, target))));
}

/** Builds a `Fault.unavailable` method that checks all targets, and returns the first reason why one of them is unsuitable. */
export function firstUnavailableReason(
  reasonOn: (call: FaultCall, target: string) => Promise<string | undefined>,
): NonNullable<Fault['unavailable']> {
  return async (call) => {
    const reasons = await Promise.all(call.targets.map((target) => reasonOn(call, target)));
    return reasons.find((reason) => reason !== undefined);
  };
}
