// The action of `holdfast inject`: it records, injects, confirms and heals one fault, without measuring the cluster.
import type { Cluster } from '../cluster/cluster.ts';
import type { Testbed } from '../hosts/provider.ts';
import type { Evidence, JournalEvent, JournalWriter } from '../record/events.ts';
import { readEvents } from '../record/journal.ts';
import type { RunFolder } from '../record/run-folder.ts';
import { resolveDeclaredFault } from '../scenario/declared-faults.ts';
import type { Stage } from '../scenario/definition.ts';
import { FaultInjector } from '../scenario/injections.ts';
import { type OneFault, singleFaultScenario } from '../scenario/one-fault.ts';
import type { SafetyPolicy } from '../scenario/safety/policy.ts';
import type { RunClock } from '../util/clock.ts';
import { HoldfastError } from '../util/errors.ts';
import { trackTask } from '../util/progress.ts';
import { formatDuration } from '../util/text.ts';
import { sleepFor } from '../util/wait.ts';
import type { CallerHooks } from './caller.ts';
import { runExperiment, type ExperimentFrame, registerHealingCleanup } from './experiment.ts';

const COUNTDOWN_INTERVAL_MS = 1_000;

export interface SingleFaultRequest extends OneFault {
  /** After this time the hosts undo the fault by themselves. */
  readonly limitMs: number;
  readonly testbed: Testbed;
  /** Undefined for a lab whose API holdfast has no credentials for. */
  readonly cluster?: Cluster | undefined;
  /** The ID of the cluster lock that this process holds. */
  readonly lock?: string | undefined;
  /** The name of the profile that the lab was built with, or the Kubernetes version of an attached cluster. */
  readonly profile: string;
  readonly safety: SafetyPolicy;
  readonly folder: RunFolder;
  readonly seed: number;
  readonly command: string;
}

export interface SingleFaultOutcome {
  readonly evidence: readonly Evidence[];
  /** How long the fault was active. Undefined if the fault was never injected, or was not healed. */
  readonly inForceMs: number | undefined;
  readonly healed: boolean;
  /** The error that ended the injection early or prevented healing, if there was one. */
  readonly failure: Error | undefined;
}

export interface InjectHooks extends CallerHooks {
  /** Receives the evidence as soon as it is collected, while the fault is still active. */
  readonly evidence?: (evidence: readonly Evidence[]) => void;
}

export async function runSingleFault(
  order: SingleFaultRequest,
  caller: Required<InjectHooks>,
): Promise<SingleFaultOutcome> {
  const { testbed, folder, fault, seed, command, profile } = order;
  const { topology, provider } = testbed.descriptor;
  const details = { seed, command, topology, profile, provider, plan: [] };
  const { failure, result } = await runExperiment({ folder, details, caller, isJournalOnly: true }, (frame) =>
    injectAndHoldFault(frame, order, caller),
  );
  const outcome = singleFaultOutcomeOf(readEvents(folder.journal));
  const [cleanupFailure] = result.cleanupFailures ?? [];
  if (!cleanupFailure || outcome.healed)
    return { ...outcome, failure: failure ?? (cleanupFailure && new HoldfastError(cleanupFailure.reason)) };
  const unhealed = new HoldfastError(`${fault.name} could not be healed: ${cleanupFailure.reason}`, {
    cause: failure,
    hint: fault.scripts
      ? 'run holdfast heal; a host that is running also tries to undo the fault at its deadline'
      : `run holdfast heal, or switch ${order.targets.join(', ')} on yourself: a host that is off or frozen cannot heal itself`,
  });
  return { ...outcome, failure: unhealed };
}

async function injectAndHoldFault(
  frame: ExperimentFrame,
  order: SingleFaultRequest,
  caller: Required<InjectHooks>,
): Promise<void> {
  const { testbed, fault, targets, safety, limitMs, cluster, lock } = order;
  const { journal, clock } = frame;
  const events: JournalEvent[] = [];
  const recorder: JournalWriter = {
    append: (event) => {
      journal.append(event);
      events.push(event);
      if (event.type === 'note') caller.note(event.text);
      if (event.type !== 'fault.remained') return;
      for (const { witness, holds, detail } of event.evidence)
        if (!holds) caller.note(`${fault.name} has ended early, according to ${witness}: ${detail}`);
    },
  };
  const scenario = singleFaultScenario(order);
  const losesQuorum = scenario.losesQuorum === true;
  const injections = new FaultInjector(testbed, recorder, clock, {
    policy: safety,
    losesQuorum,
    isUnjudged: true,
    cluster,
    lock,
  });
  const inject: Stage['inject'] = async (name) => {
    const known = (): Promise<readonly string[]> => Promise.resolve(targets);
    const wanted = await resolveDeclaredFault(scenario.faults, { name, chosen: undefined }, known);
    const title = `injecting ${fault.name} on ${targets.join(', ')}`;
    const injection = await caller.phase(title, () => injections.inject({ ...wanted, limitMs }));
    requireFaultTookEffect(fault.name, events, caller);
    return injection;
  };
  journal.append({ type: 'lab.ready', atMs: clock.now(), descriptor: testbed.descriptor, reused: true });
  // Healing uses the events in memory, because the journal file might be deleted while the fault is active.
  await registerHealingCleanup(frame, testbed, () => events);
  await scenario.body({ inject, observe: (forMs) => countDownToHealing(forMs, events, clock, caller) });
  for (const one of injections.inForce) await injections.confirm(one);
}

/** @throws HoldfastError if the fault had no effect */
function requireFaultTookEffect(
  kind: string,
  events: readonly JournalEvent[],
  { evidence: show, signal }: Required<InjectHooks>,
): void {
  const { evidence } = singleFaultOutcomeOf(events);
  show(evidence);
  signal.throwIfAborted();
  if (evidence.length === 0 || evidence.some(({ holds }) => !holds)) {
    throw new HoldfastError(`${kind} had no effect; healing it now`);
  }
}

async function countDownToHealing(
  forMs: number,
  events: readonly JournalEvent[],
  clock: RunClock,
  { phase, signal }: Required<InjectHooks>,
): Promise<void> {
  const injectedMs = events.find((event) => event.type === 'fault.injected')?.toMs ?? clock.now();
  await phase(`active for ${formatDuration(forMs)}; press Ctrl-C to heal now`, async (listener) => {
    await trackTask(listener, 'active', async () => {
      for (let leftMs = forMs; leftMs > 0; leftMs = injectedMs + forMs - clock.now()) {
        listener.output('active', `heals in ${formatDuration(leftMs)}`);
        await sleepFor(Math.min(COUNTDOWN_INTERVAL_MS, leftMs), signal);
      }
    });
  });
}

function singleFaultOutcomeOf(events: readonly JournalEvent[]): Omit<SingleFaultOutcome, 'failure'> {
  const injected = events.find((event) => event.type === 'fault.injected');
  const healed = events.find((event) => event.type === 'fault.healed');
  const endMs = healed?.fromMs ?? healed?.atMs;
  return {
    evidence: events.flatMap((event) => (event.type === 'fault.evidence' ? event.evidence : [])),
    inForceMs: injected === undefined || endMs === undefined ? undefined : endMs - injected.toMs,
    healed: healed !== undefined || !events.some(({ type }) => type === 'fault.prepared'),
  };
}
