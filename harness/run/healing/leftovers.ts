// Undoes what killed runs left on a testbed: hosts that are off or frozen, unhealed faults in the runs' journals, and undo scripts on the
// hosts. Healing is idempotent. An unreachable host is switched on only if a recorded fault switched it off.
import { existsSync } from 'node:fs';
import { activeFaultIdsOn, undoAllFaultsOn } from '../../faults/undo/on-host.ts';
import type { Host } from '../../hosts/host.ts';
import { type Testbed, testbedRecordsLocation } from '../../hosts/provider.ts';
import type { FaultPrepared } from '../../record/events.ts';
import { openJournal, readRun } from '../../record/journal.ts';
import { createRunClock } from '../../util/clock.ts';
import {
  asError,
  EnvironmentError,
  explainError,
  HoldfastError,
  briefErrorReason,
} from '../../util/errors.ts';
import { type ProgressListener, trackTask } from '../../util/progress.ts';
import { unregisterRunFromTestbed, type RegisteredRun, listRegisteredRuns } from './registered-runs.ts';
import { healRecordedFaults, unfinishedMaintenanceSteps, unhealedFaults } from './recorded-faults.ts';

const REACHABILITY_TIMEOUT_MS = 5_000;
export const UNREACHABLE_HINT =
  'check the network (VPN?), sshd and the power of these hosts, then try again; ' +
  'holdfast switches on only hosts that a recorded fault switched off';

export interface HealOptions {
  readonly testbed: Testbed;
  readonly progress: ProgressListener;
  /** Cancels the wait for hosts that are being switched on. */
  readonly signal?: AbortSignal;
  /** Keeps the runs registered on the testbed, because a run that is still in progress may inject more faults. */
  readonly keepNotes?: boolean;
}

export interface TestbedHealing {
  /** The result for each host, including the observer. */
  readonly hosts: readonly HostHealing[];
  /** The faults from earlier journals that this call healed. */
  readonly faults: readonly HealedFault[];
  /** Maintenance steps that a run started, but whose end no journal records. These steps cannot be undone. */
  readonly unfinished: readonly HealedFault[];
  readonly problems: readonly string[];
}

export interface HostHealing {
  readonly host: string;
  /** What healing did on the host, such as "switched on", "resumed" or "undid kill-process-1a2b3c4d". */
  readonly done: readonly string[];
  /** Why a fault may still be active on the host. */
  readonly problem?: 'unreachable' | 'not healed';
}

export interface HealedFault extends Pick<FaultPrepared, 'id' | 'kind' | 'target'> {
  readonly run: string;
}

interface HostHealingState {
  readonly host: Host;
  readonly done: string[];
  readonly problems: string[];
  isUnreachable: boolean;
  /** The ids of the faults whose undo scripts were on the host before healing. */
  undos: readonly string[];
}

/** Does not throw if something could not be healed. Such failures are listed in the `problems` of the result. */
export async function healLeftovers(options: HealOptions): Promise<TestbedHealing> {
  const { testbed, keepNotes = false } = options;
  const hostStates = [...testbed.hosts, testbed.observer].map((host): HostHealingState => ({
    host,
    done: [],
    problems: [],
    isUnreachable: false,
    undos: [],
  }));
  const switchedOff = await hostsSwitchedOffByFaults(testbed).catch(() => new Set<string>());
  await forEachHealableHost(hostStates, (hostState) => restorePower(hostState, options, switchedOff));
  await forEachHealableHost(hostStates, async (hostState) => {
    hostState.undos = await activeFaultIdsOn(hostState.host);
  });
  const unreachable = hostStates.flatMap(({ host, isUnreachable }) => (isUnreachable ? [host.name] : []));
  const recorded = await healFaultsFromJournals(testbed, keepNotes, unreachable);
  await forEachHealableHost(hostStates, runRemainingUndos);
  return {
    hosts: hostStates.map(({ host, done, problems, isUnreachable }) => ({
      host: host.name,
      done,
      ...(problems.length > 0 && { problem: isUnreachable ? 'unreachable' : 'not healed' }),
    })),
    faults: recorded.faults,
    unfinished: recorded.unfinished,
    problems: [...recorded.problems, ...hostStates.flatMap(({ problems }) => problems)],
  };
}

/** Runs `work` on all hosts in parallel, and records errors as problems. A host that already has a problem is skipped. */
async function forEachHealableHost(
  hostStates: readonly HostHealingState[],
  work: (hostState: HostHealingState) => Promise<void>,
): Promise<void> {
  await Promise.all(
    hostStates.map(async (hostState) => {
      if (hostState.problems.length > 0) return;
      await work(hostState).catch((thrown: unknown) => {
        hostState.problems.push(`${hostState.host.name}: ${explainError(thrown)}`);
      });
    }),
  );
}

async function restorePower(
  hostState: HostHealingState,
  { testbed, progress, signal }: HealOptions,
  switchedOff: ReadonlySet<string>,
): Promise<void> {
  const { host, done, problems } = hostState;
  const power = testbed.power(host.name);
  const state = await power.state();
  if (state === 'on') return;
  hostState.isUnreachable = state === 'unreachable';
  if (hostState.isUnreachable && !switchedOff.has(host.name)) {
    problems.push(`${host.name} is unreachable over SSH: ${await whyUnreachable(host)}`);
    return;
  }
  const [task, action] =
    state === 'frozen' ? [`resuming ${host.name}`, 'resumed'] : [`switching on ${host.name}`, 'switched on'];
  await trackTask(progress, task, () => power.on(signal));
  hostState.isUnreachable = false;
  done.push(action);
}

/** Returns the hosts that were switched off by a fault that a journal records as unhealed. */
async function hostsSwitchedOffByFaults(testbed: Testbed): Promise<ReadonlySet<string>> {
  const journals = (await listRegisteredRuns(testbed))
    .map(({ journal }) => journal)
    .filter((path) => existsSync(path));
  const faults = journals.flatMap((path) => unhealedFaults(readRun(path).events));
  return new Set(faults.flatMap(({ effect }) => effect?.hostsDown ?? []));
}

/** Tries to run a command on the host, and returns the message of the innermost error, with its hint. */
async function whyUnreachable(host: Host): Promise<string> {
  try {
    await host.run(['true'], { timeoutMs: REACHABILITY_TIMEOUT_MS });
    return 'it did not respond in time, but does now';
  } catch (thrown) {
    let error = asError(thrown);
    let hint: string | undefined;
    while (error.cause !== undefined) {
      error = asError(error.cause);
      if (error instanceof HoldfastError) hint ??= error.hint;
    }
    return hint === undefined ? error.message : `${error.message}\n→ ${hint}`;
  }
}

/** Returns an error that names the unreachable hosts, or undefined if all hosts were reachable. */
export function unreachableErrorIfAny({ hosts }: TestbedHealing): EnvironmentError | undefined {
  const names = hosts.flatMap(({ host, problem }) => (problem === 'unreachable' ? [host] : []));
  return names.length === 0 ? undefined : unreachable(names);
}

/** @throws EnvironmentError that names all unreachable hosts */
export async function requireReachable(testbed: Testbed): Promise<void> {
  const states = await Promise.all(testbed.hosts.map(({ name }) => testbed.power(name).state()));
  const names = testbed.hosts.filter((_, index) => states[index] === 'unreachable').map(({ name }) => name);
  if (names.length > 0) throw unreachable(names);
}

function unreachable(names: readonly string[]): EnvironmentError {
  const are = names.length === 1 ? 'is' : 'are';
  return new EnvironmentError(`${names.join(', ')} ${are} unreachable over SSH`, { hint: UNREACHABLE_HINT });
}

/** Runs the undo scripts that are still on the host after the journals' faults were healed. */
async function runRemainingUndos({ host, done, problems, undos }: HostHealingState): Promise<void> {
  if (undos.length === 0) return;
  await undoAllFaultsOn(host).catch((thrown: unknown) => problems.push(explainError(thrown)));
  const left = await activeFaultIdsOn(host);
  done.push(...undos.filter((id) => !left.includes(id)).map((id) => `undid ${id}`));
}

async function healFaultsFromJournals(
  testbed: Testbed,
  keepNotes: boolean,
  unreachable: readonly string[],
): Promise<JournalHealingResult> {
  const healing: JournalHealingResult = { faults: [], unfinished: [], problems: [] };
  const runs = await listRegisteredRuns(testbed).catch((thrown: unknown) => {
    // If the host with the list of runs is unreachable, that is already reported as a problem of the host.
    if (!unreachable.includes(testbedRecordsLocation(testbed).host.name))
      healing.problems.push(`the faults of earlier runs are unknown: ${briefErrorReason(thrown)}`);
    return [];
  });
  for (const run of runs) {
    try {
      const left = await healFaultsOfRun(testbed, run, unreachable, healing);
      if (left === 0 && !keepNotes) await unregisterRunFromTestbed(testbed, run);
    } catch (thrown) {
      healing.problems.push(`run ${run.id}: ${explainError(thrown)}`);
    }
  }
  return healing;
}

interface JournalHealingResult {
  readonly faults: HealedFault[];
  readonly unfinished: HealedFault[];
  readonly problems: string[];
}

/**
 * Heals the faults of one run, newest first, and records that in the run's journal. Faults on unreachable hosts stay unhealed.
 * @returns the number of faults that are still unhealed
 */
async function healFaultsOfRun(
  testbed: Testbed,
  { id: run, journal: path }: RegisteredRun,
  unreachable: readonly string[],
  { faults, unfinished, problems }: JournalHealingResult,
): Promise<number> {
  if (!existsSync(path)) {
    problems.push(`run ${run}: its journal ${path} is missing, so its faults are unknown`);
    return 0;
  }
  const record = readRun(path);
  unfinished.push(
    ...unfinishedMaintenanceSteps(record.events).map(({ id, kind, target }) => ({ run, id, kind, target })),
  );
  const before = unhealedFaults(record.events);
  if (before.length === 0) return 0;
  const isReachable = ({ target }: FaultPrepared): boolean =>
    !target.split(',').some((host) => unreachable.includes(host));
  for (const fault of before) {
    if (!isReachable(fault))
      problems.push(`run ${run}: ${fault.kind} on ${fault.target} may still be active`);
  }
  const journal = openJournal(path, testbed.descriptor.topology);
  try {
    await healRecordedFaults(testbed, before.filter(isReachable), journal, createRunClock(record.run.clock));
  } catch (thrown) {
    problems.push(`run ${run}: ${explainError(thrown)}`);
  } finally {
    journal.close();
  }
  const left = new Set(unhealedFaults(readRun(path).events).map(({ id }) => id));
  const healed = before.filter(({ id }) => !left.has(id));
  faults.push(...healed.map(({ id, kind, target }) => ({ run, id, kind, target })));
  return left.size;
}

/** Returns one line of text for each healing action and each problem. */
export function describeHealing({ hosts, faults, unfinished, problems }: TestbedHealing): readonly string[] {
  return [
    ...hosts.flatMap(({ host, done }) => (done.length === 0 ? [] : `${host}: ${done.join(', ')}`)),
    ...faults.map(({ kind, target, run }) => `healed: ${kind} on ${target}, from run ${run}`),
    ...unfinished.map(
      ({ kind, target, run }) =>
        `not undone: ${kind} on ${target}, from run ${run}. It cannot be undone; check that the host has completed it`,
    ),
    ...problems.map((problem) => `not healed: ${problem}`),
  ];
}
