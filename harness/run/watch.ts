// `holdfast watch`: measures what the clients of a cluster experience while someone else changes the cluster. A watch is a run without
// faults, and needs only the API.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { recordPods } from '../cluster/pods/read.ts';
import { pasteableCommand } from '../hosts/host.ts';
import { parseLimit, requireMeasured } from '../judge/limits.ts';
import { openAccess } from '../kube/login/access.ts';
import { WakingClock } from '../measure/clock/waking-clock.ts';
import { atPace, baselineLines } from '../measure/probes/baseline.ts';
import { ownProbe } from '../measure/probes/own-probes.ts';
import { subjectsIn } from '../measure/probes/selection.ts';
import { findWatchedCluster } from '../measure/recorder/api-series.ts';
import { InsideCluster } from '../measure/recorder/inside-cluster.ts';
import { startWatchProbing, type WatchSubject } from '../measure/recorder/through-api.ts';
import { BYSTANDERS } from '../record/capabilities.ts';
import type { JournalWriter } from '../record/events.ts';
import { linkLatest, makeJournalFolder, newRunId } from '../record/run-folder.ts';
import { HARM_SHOWS_MS } from '../scenario/observing.ts';
import type { RunClock } from '../util/clock.ts';
import { UsageError } from '../util/errors.ts';
import { formatDuration } from '../util/text.ts';
import { withDefaults, type Caller } from './caller.ts';
import { experiment, type RunOutcome } from './experiment.ts';
import { REPORTS, WATCH_OPTIONS, type WatchRequest } from './options/options.ts';
import { commandFor, requireOptions } from './options/request.ts';
import { requireProgram, runCommand } from './watch-command.ts';

export interface WatchOutcome extends RunOutcome {
  /** The exit code of the user's command, or 128 plus the signal number if a signal killed it. Undefined if the watch had no command. */
  readonly exitCode?: number | undefined;
}

/** The watch continues at least this long after the command, because nodes report a change some seconds late. */
const AFTERWARDS_MS = 3_000;
/** How much longer the watch continues after the command while a probe is still failing. */
const RECOVERY_MAX_MS = 60_000;

/**
 * Aborting the signal is the normal way to end a watch, and does not count as an interruption.
 * @throws UsageError or EnvironmentError only before the measurement starts
 */
export async function watch(request: WatchRequest = {}, hooks: Caller = {}): Promise<WatchOutcome> {
  requireOptions('watch', WATCH_OPTIONS, request);
  if (request.during && request.durationMs !== undefined)
    throw new UsageError('--for cannot be used with a command', {
      hint: 'the watch ends with the command; leave out one of them',
    });
  if (request.during) requireProgram(request.during);
  const caller = withDefaults(hooks);
  const ownProbes = (request.probes ?? []).map(ownProbe);
  const access = await openAccess(request);
  try {
    const cluster = await findWatchedCluster(access, request);
    const inside = await InsideCluster.plan(request, access, cluster.topology);
    const definitions = [
      ...cluster.definitions,
      ...[...inside.definitions, ...ownProbes].map((one) => atPace(one, cluster.pace)),
    ];
    requireMeasured(request.limits ?? [], [
      ...subjectsIn([...definitions, ...inside.inPods]),
      ...(seesAllPods(cluster) ? [BYSTANDERS] : []),
    ]);
    const subject = { choice: request, access, cluster, inside, definitions };
    try {
      await inside.open();
      return await record({ request, caller, subject });
    } finally {
      // The error is ignored here: once the experiment has started, its own cleanup records a failed removal.
      await inside.remove().catch(() => undefined);
    }
  } finally {
    access.close();
  }
}

function seesAllPods({ clusterWatch }: WatchSubject['cluster']): boolean {
  return clusterWatch !== undefined && clusterWatch.pods === undefined;
}

interface Context {
  readonly request: WatchRequest;
  readonly caller: Required<Caller>;
  readonly subject: WatchSubject;
}

/** Creates the journal, runs the measurement, and writes the reports. */
async function record(context: Context): Promise<WatchOutcome> {
  const { request, caller, subject } = context;
  const { during, reports = REPORTS, command } = request;
  const { topology } = subject.cluster;
  const folder = makeJournalFolder(reports, newRunId(new Date()));
  linkLatest(reports, folder.id);
  const equivalent = commandFor(['watch'], WATCH_OPTIONS, request);
  const details = {
    seed: 0,
    command: command ?? `${equivalent}${during ? ` ${pasteableCommand(['--', ...during])}` : ''}`,
    topology,
    profile: topology.cluster.kubernetesVersion,
    provider: 'kubeconfig',
    plan: ['watch'],
  };
  caller.note(`run ${folder.id}, output directory: ${folder.path}`);
  let ended: Ended = {};
  const plan = { folder, details, caller, clock: (awake: RunClock) => new WakingClock(awake) };
  const outcome = await experiment(plan, async ({ journal, clock, atEnd, interrupt }) => {
    const {
      inside,
      definitions,
      cluster: { pace },
    } = subject;
    journal.append({ type: 'baseline', atMs: clock.now(), pace });
    for (const line of baselineLines([...definitions, ...inside.inPods], pace)) caller.note(line);
    const { namespace } = inside;
    if (namespace)
      atEnd({ name: 'removing the namespace', what: 'namespace', namespace, work: () => inside.remove() });
    ended = await caller.scenario(folder.journal, clock, () => measure(context, journal, clock));
    if (ended.lost !== undefined) interrupt(ended.lost);
  });
  return { ...outcome, exitCode: ended.exitCode };
}

interface Ended {
  /** The exit code of the user's command, if the watch had one. */
  readonly exitCode?: number;
  /** The reason why the measurement ended early, if it did. */
  readonly lost?: string;
}

async function measure(context: Context, journal: JournalWriter, clock: WakingClock): Promise<Ended> {
  const { request, caller, subject } = context;
  const { during, durationMs, limits = [] } = request;
  const { topology, notes } = subject.cluster;
  const what = { scenario: 'watch', iteration: 1 };
  journal.append({
    type: 'scenario.started',
    atMs: clock.now(),
    ...what,
    hypothesis: `What clients of the API saw${during ? ` while this command ran: ${pasteableCommand(during)}` : ''}.`,
    checks: [
      'scenario-completed',
      ...(limits.length > 0 ? ['enough-samples', 'limits-kept', ...subject.inside.checks] : []),
    ],
    limits,
    faultless: true,
    changedByOthers: true,
  });
  for (const text of notes) journal.append({ type: 'note', atMs: clock.now(), text });
  if (seesAllPods(subject.cluster)) await recordPods(subject.access.client, journal, clock);
  try {
    const probing = await startWatchProbing(subject, journal, clock);
    const lost = (): Pick<Ended, 'lost'> =>
      probing.lost.aborted ? { lost: `the measurement ended early: ${String(probing.lost.reason)}` } : {};
    try {
      caller.note(
        `measuring ${topology.name} (${topology.cluster.kubernetesVersion})${during ? '' : durationMs ? ` for ${formatDuration(durationMs)}` : '; end with Ctrl-C'}`,
      );
      if (!during) {
        const time = durationMs === undefined ? [] : [sleep(durationMs, undefined, { ref: false })];
        await Promise.race([untilAborted(caller.signal), untilAborted(probing.lost), ...time]);
        return lost();
      }
      caller.signal.throwIfAborted();
      const { toStderr = false, reports = REPORTS } = request;
      const { signal } = caller;
      const exitCode = await runCommand(during, { reports, toStderr, signal, journal, clock });
      await recovered(probing.failing, context);
      return { exitCode, ...lost() };
    } finally {
      await probing.stop();
    }
  } finally {
    journal.append({ type: 'scenario.finished', atMs: clock.now(), ...what });
  }
}

async function untilAborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await once(signal, 'abort');
}

/** Keeps measuring after the command until no probe fails, because an upgrade command may exit before the API is back. */
async function recovered(
  failing: () => readonly string[],
  { caller: { signal, note }, subject, request: { limits = [] } }: Context,
): Promise<void> {
  const { intervalMs, timeoutMs } = subject.cluster.pace;
  if (limits.some((text) => parseLimit(text).subject === BYSTANDERS))
    await sleep(HARM_SHOWS_MS, undefined, { signal }).catch(() => undefined);
  const pause = (): Promise<unknown> =>
    sleep(Math.max(AFTERWARDS_MS, 2 * intervalMs + timeoutMs), undefined, { signal }).catch(() => undefined);
  await pause();
  const untilMs = performance.now() + RECOVERY_MAX_MS;
  if (failing().length > 0 && !signal.aborted)
    note(`still failing: ${failing().join(', ')}; measuring for up to ${RECOVERY_MAX_MS / 1000} s more`);
  while (failing().length > 0 && performance.now() < untilMs && !signal.aborted) await pause();
}
