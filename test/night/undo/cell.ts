// One cell of the table: injects a fault, ends the harness in one of the ways, and compares the lab with its previous state.
import type { Testbed } from '../../../harness/hosts/provider.ts';
import { readRun } from '../../../harness/record/journal.ts';
import { healLeftovers } from '../../../harness/run/healing/leftovers.ts';
import { asError, EXIT_CODES } from '../../../harness/util/errors.ts';
import { silentProgress } from '../../../harness/util/progress.ts';
import { sleepFor, withTimeout } from '../../../harness/util/wait.ts';
import { type Injecting, type SeenFault, startInjecting, untilSeen } from './child.ts';
import { type Column, ENDINGS } from './columns.ts';
import type { Place } from './place.ts';
import { killTree } from '../../support/process-tree.ts';
import { type LabState, waitUntilRestored } from './state.ts';
import type { Subject } from './subjects.ts';

/** Time for a host to boot and all of its pods to return. */
const RESTORE_TIMEOUT_MS = 150_000;
/** Time for a child to heal and end; a scenario also waits for steady state. */
const END_TIMEOUT_MS = 240_000;

export interface Cell {
  readonly state: 'clean' | 'dirty' | 'unavailable' | 'not tried';
  /** Why it is not clean. */
  readonly problems: readonly string[];
  /** Time from when the undo was due until the lab was steady and in its previous state. */
  readonly sameAfterMs?: number;
}

export interface CellOptions {
  readonly subject: Subject;
  readonly column: Column;
  readonly place: Place;
  readonly before: LabState;
  /** Empty; for the journal. */
  readonly folder: string;
  readonly signal: AbortSignal;
}

/** Reports every failure in the cell. @throws only when interrupted */
export async function tryCell(options: CellOptions): Promise<Cell> {
  const { subject, column, place, folder, signal } = options;
  const child = startInjecting({ subject, column, reached: place.reached, folder });
  try {
    return await follow(child, options);
  } catch (thrown) {
    signal.throwIfAborted();
    return { state: 'dirty', problems: [asError(thrown).message] };
  } finally {
    await place.network?.restore();
    await endChild(child);
  }
}

/** Sends SIGTERM first, so that the child can heal. */
async function endChild({ process: child, ended }: Injecting): Promise<void> {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  child.kill('SIGTERM');
  await withTimeout('end of the child', END_TIMEOUT_MS, ended).catch(() => killTree(child.pid ?? 0));
}

async function follow(child: Injecting, options: CellOptions): Promise<Cell> {
  const { column, place, before, signal } = options;
  const seen = await untilSeen(child, signal);
  if (!seen) return withoutFault(child, options);
  const dueNs = await endHarness(child, seen, options);
  const problems = [...effectProblems(seen)];
  try {
    // A harness without a network needs time to notice that. The hosts must heal in the meantime.
    if (column !== 'network lost') problems.push(...(await endProblems(child, column)));
    await waitUntilRestored(place.lab, before, RESTORE_TIMEOUT_MS, signal);
  } catch (thrown) {
    signal.throwIfAborted();
    return { state: 'dirty', problems: [...problems, asError(thrown).message] };
  }
  const sameAfterMs = Number(process.hrtime.bigint() - dueNs) / 1e6;
  if (column === 'network lost') {
    await withTimeout('end without a network', END_TIMEOUT_MS, child.ended);
    problems.push(...(await endProblems(child, column)), ...unreachableRecordProblems(child));
    await place.network?.restore();
  }
  problems.push(...(await recordProblems(child, place.reached.lab, column)));
  return { state: problems.length === 0 ? 'clean' : 'dirty', problems, sameAfterMs };
}

/** A harness that cannot reach the hosts must not record the fault as healed. */
function unreachableRecordProblems(child: Injecting): readonly string[] {
  const journal = child.journal();
  const events = journal === undefined ? [] : readRun(journal).events;
  const isLeft = events.some((event) => event.type === 'cleanup.failed' && event.what === 'faults');
  return [
    ...(events.some(({ type }) => type === 'fault.healed')
      ? ['recorded as healed although the hosts were unreachable']
      : []),
    ...(isLeft ? [] : ['the failure of the healing is not recorded']),
    ...(events.some(({ type }) => type === 'run.finished') ? [] : ['no end of the run is recorded']),
  ];
}

async function withoutFault(child: Injecting, { subject: { needs }, place }: CellOptions): Promise<Cell> {
  const code = await child.ended;
  const stderr = child.stderr().trim();
  // A host that does not answer gives the same exit code.
  const [refusal] = /\S+ cannot be injected here: .*/.exec(stderr) ?? [];
  const isExpected =
    needs === 'kernel' || (needs === 'lab' && !place.reached.lab.descriptor.topology.cluster.isLab);
  if (code === EXIT_CODES.environment && refusal && isExpected)
    return { state: 'unavailable', problems: [refusal] };
  return { state: 'dirty', problems: [`no fault was injected; exit code ${String(code)}: ${stderr}`] };
}

/** Ends the harness as the column describes. @returns the time on CLOCK_MONOTONIC from which the lab should heal */
async function endHarness(
  child: Injecting,
  { dueNs, prepared }: SeenFault,
  { column, place, signal }: CellOptions,
): Promise<bigint> {
  const { signal: name, exitCode, unhealed } = ENDINGS[column];
  if (!unhealed) {
    const askedNs = process.hrtime.bigint();
    if (name) child.process.kill(name);
    await withTimeout(`end of ${column}`, END_TIMEOUT_MS, child.ended);
    // A normal end includes the time in which the fault is active, which is not part of the healing.
    return name ? askedNs : process.hrtime.bigint();
  }
  if (exitCode === undefined) killTree(child.process.pid ?? 0);
  else await place.network?.lose();
  if (column === 'SIGKILL + reboot') {
    const bootedNs = process.hrtime.bigint();
    await Promise.all(prepared.target.split(',').map((host) => powerCycle(place.lab, host)));
    const leftMs = Number(dueNs - process.hrtime.bigint()) / 1e6;
    // Hosts that were not rebooted heal only at the limit.
    if (leftMs > 0) await sleepFor(leftMs, signal);
    return dueNs > bootedNs ? dueNs : bootedNs;
  }
  const leftMs = Number(dueNs - process.hrtime.bigint()) / 1e6;
  if (leftMs > 0) await sleepFor(leftMs, signal);
  return dueNs;
}

/** Cuts the power, so that the host loses its memory without a shutdown. */
async function powerCycle(lab: Testbed, host: string): Promise<void> {
  const power = lab.power(host);
  await power.off();
  await power.on();
}

/** Every witness must have confirmed the fault's effect, before the limit. */
function effectProblems({ evidence, injected, dueNs, prepared }: SeenFault): readonly string[] {
  const witnesses = evidence.evidence;
  if (witnesses.length === 0) return ['no evidence was recorded'];
  const lateMs = evidence.atMs - injected.fromMs - (prepared.limitMs ?? 0);
  if (dueNs > 0n && lateMs > 0) return [`the evidence came ${Math.round(lateMs)} ms after the limit`];
  return witnesses
    .filter(({ holds }) => !holds)
    .map(({ witness, detail }) => `no effect: ${witness}: ${detail}`);
}

async function endProblems(child: Injecting, column: Column): Promise<readonly string[]> {
  const { exitCode } = ENDINGS[column];
  const code = await child.ended;
  if (code === exitCode) return [];
  const wanted = exitCode === undefined ? 'killed' : `exit code ${exitCode}`;
  return [`ended with ${String(code)}, not ${wanted}: ${child.stderr().trim()}`];
}

/** After a normal end the fault must be recorded as healed. After a kill, `heal` must have nothing left to undo on the hosts. */
async function recordProblems(child: Injecting, lab: Testbed, column: Column): Promise<readonly string[]> {
  const journal = child.journal();
  if (journal === undefined) return ['no journal'];
  const isRecordedAsHealed = (): boolean =>
    readRun(journal).events.some(({ type }) => type === 'fault.healed');
  const problems: string[] = [];
  if (ENDINGS[column].unhealed) {
    const healing = await healLeftovers({ testbed: lab, progress: silentProgress });
    problems.push(
      ...healing.problems,
      ...healing.hosts.flatMap(({ host, done }) =>
        done.map((one) => `${host} still needed holdfast heal: ${one}`),
      ),
    );
  }
  return isRecordedAsHealed() ? problems : [...problems, 'not recorded as healed'];
}
