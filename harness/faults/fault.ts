// A fault changes hosts, proves that it did, and can be healed. Everything is identified by name, so that another process can
// heal it.
import type { Testbed } from '../hosts/provider.ts';
import type { Description } from '../domain/description.ts';
import type { Evidence, FaultEffect } from '../record/events.ts';

export type FaultParams = Readonly<Record<string, string | number | boolean>>;

/** Bounds of the moment at which the fault took effect, on CLOCK_MONOTONIC. */
export interface InjectionTime {
  readonly fromNs: bigint;
  readonly toNs: bigint;
}

export interface FaultPlan {
  readonly topology: Description;
  /** Host names. */
  readonly targets: readonly string[];
  /** Complete, defaults included. */
  readonly params: FaultParams;
}

export interface FaultCall extends FaultPlan {
  readonly testbed: Testbed;
  /** Part of the names of everything that the fault creates on hosts: lower-case letters, digits and dashes. */
  readonly id: string;
  /** After this time the fault is undone automatically, even if holdfast is no longer running. */
  readonly limitMs: number;
}

/** Scripts for POSIX sh that one host runs on itself. */
export interface HostAction {
  readonly host: string;
  /** Runs before `inject`, for up to 60 s, for example until the target has recovered from an earlier fault. */
  readonly ready?: string;
  readonly inject: string;
  /** Idempotent, and retried if it fails. It needs no free disk space, and runs its steps `independently`. */
  readonly undo: string;
  /** Tries what the undo needs on the host itself, without any effect on the cluster. Fails with a reason. */
  readonly trial?: string;
  /** Of `inject`. Default: 30 s. */
  readonly timeoutMs?: number;
}

export interface Parameter {
  /** A few words; printed by `holdfast list`. */
  readonly summary: string;
  /** Without a default, the parameter is required. */
  readonly default?: string | number | boolean;
  readonly values?: readonly string[];
  readonly min?: number;
  readonly max?: number;
}

export interface Fault<Name extends string = string, ParameterName extends string = string> {
  readonly name: Name;
  /** One sentence; printed by `holdfast list`. */
  readonly summary: string;
  readonly parameters?: Readonly<Record<ParameterName, Parameter>>;
  /** Input for the expectations. Pure. */
  effect(plan: FaultPlan): FaultEffect;
  /** Whether it replaces the queueing discipline of its targets, which only one fault can do at a time. Pure. */
  replacesQueue?(plan: FaultPlan): boolean;
  /** The reason why it cannot be injected here, or undefined. Changes nothing. */
  unavailable?(call: FaultCall): Promise<string | undefined>;
  /** The scripts that the hosts would run, if they inject the fault themselves. Pure. */
  scripts?(plan: FaultPlan & { readonly id: string }): readonly HostAction[];
  /** The same as descriptions, for faults injected from outside the host. Pure; every fault has this or `scripts`. */
  outside?(plan: FaultPlan): readonly HostAction[];
  /** Arms the automatic undo first. */
  inject(call: FaultCall): Promise<InjectionTime>;
  /** Checks the effect independently of `inject`. */
  evidence(call: FaultCall): Promise<readonly Evidence[]>;
  /**
   * Checks just before the healing that the fault is still in force. Each host is asked only about itself, so the check is quick, and other
   * faults cannot disturb it. Absent if the fault ends by itself.
   */
  remains?(call: FaultCall): Promise<readonly Evidence[]>;
  /** Idempotent; works from any process. */
  heal(call: FaultCall): Promise<void>;
}

/** For `Fault.effect`: the targets keep running, but nothing on them can be relied on. */
export function impaired(targets: readonly string[], by: string): FaultEffect {
  return { impaired: targets.map((host) => ({ host, by })) };
}

/** For `Fault.evidence`: runs every check on every target. */
export function onEachTarget(
  ...checks: readonly ((call: FaultCall, target: string) => Promise<Evidence>)[]
): Fault['evidence'] {
  return (call) => Promise.all(call.targets.flatMap((target) => checks.map((check) => check(call, target))));
}

/** For `Fault.unavailable`: the first target's reason. */
export function firstReason(
  reasonOn: (call: FaultCall, target: string) => Promise<string | undefined>,
): NonNullable<Fault['unavailable']> {
  return async (call) => {
    const reasons = await Promise.all(call.targets.map((target) => reasonOn(call, target)));
    return reasons.find((reason) => reason !== undefined);
  };
}
