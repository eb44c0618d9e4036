// The measurement of `holdfast watch`: a prober on this machine, with credentials that are renewed.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LocalHost } from '../../hosts/local-host.ts';
import { type KubeconfigConnection, CredentialRenewer } from '../../kube/login/access.ts';
import type { KubeconfigChoice } from '../../kube/login/kubeconfig-choice.ts';
import type { JournalEvent, JournalWriter, ProbeDefinition } from '../../record/events.ts';
import { FoldingJournal } from '../../record/folding.ts';
import { LiveState } from '../../record/live-state.ts';
import { explainError } from '../../util/errors.ts';
import { sameKernelClock } from '../clock/host-clocks.ts';
import type { SleepAwareClock } from '../clock/sleep-aware-clock.ts';
import { LocalMachineMonitor } from '../monitors/local-machine.ts';
import { type ProbesOptions } from '../probes/sampler.ts';
import { findLedgerWriteSeries } from '../probes/selection.ts';
import type { WatchedCluster } from './api-series.ts';
import type { InClusterProbes } from './inside-cluster.ts';
import { Recorder } from './recorder.ts';

/** The longest delay that a Node.js timer supports. No real limit is needed, because the prober exits together with this process. */
const MAX_TIMER_DELAY_MS = 2 ** 31 - 1;
/** Reading back and removing records at this interval keeps fewer than 2,000 records in the cluster. */
const LEDGER_READ_BACK_INTERVAL_MS = 5 * 60_000;

export interface WatchProbingInputs {
  readonly choice: KubeconfigChoice;
  readonly access: KubeconfigConnection;
  readonly cluster: WatchedCluster;
  readonly inside: InClusterProbes;
  readonly definitions: readonly ProbeDefinition[];
}

export interface RunningWatchProbes {
  /** Aborted, with the reason, if the prober has ended by itself or the journal cannot be written. */
  readonly lost: AbortSignal;
  /** Returns the names of the client series whose last sample failed, and of the pods that are no longer Ready. */
  readonly failing: () => readonly string[];
  stop(): Promise<void>;
}

export async function startWatchProbing(
  { choice, access, cluster, inside, definitions }: WatchProbingInputs,
  journal: JournalWriter,
  clock: SleepAwareClock,
): Promise<RunningWatchProbes> {
  const folding = new FoldingJournal(journal);
  const recorder = new Recorder(clock, inside.ledger(clock));
  recorder.keep(
    'the monitor of this machine',
    new LocalMachineMonitor({ clock, journal, target: access.target }),
  );
  const live = new LiveState();
  const lost = new AbortController();
  const programs = mkdtempSync(join(tmpdir(), 'holdfast-watch-'));
  const renewal = startCredentialRenewal({ choice, access }, recorder, journal, clock);
  const withLogin = namesOfMatchingSeries(definitions, ({ loginExpires }) => loginExpires === true);
  const all = [...definitions, ...inside.inPods];
  const clients = namesOfMatchingSeries(
    all,
    ({ capability }) => !['apiserver', 'control'].includes(capability),
  );
  const see = (event: JournalEvent): void => {
    try {
      folding.append(event);
    } catch (thrown) {
      // The journal cannot be written, perhaps because the disk is full.
      lost.abort(explainError(thrown));
      throw thrown;
    }
    live.see(event);
    if (event.type === 'sample' && event.status === 401 && withLogin.has(event.probe)) renewal.rejected();
    const isOwn = event.type === 'probes.stopped' && event.from === undefined;
    if (isOwn && !event.ordered) lost.abort(event.reason);
  };
  const stop = async (): Promise<void> => {
    renewal.stop();
    const [failure] = await recorder.stop();
    rmSync(programs, { recursive: true, force: true });
    if (failure) throw failure;
    folding.flush();
  };
  try {
    const seen = { append: see };
    const clusterWatch = cluster.clusterWatch && {
      ...cluster.clusterWatch,
      answers: findLedgerWriteSeries(definitions),
    };
    await recorder.startProbers([
      { ...access.config, ...localProberOptions(programs, clock), definitions, clusterWatch, journal: seen },
    ]);
    recorder.readBackEvery(LEDGER_READ_BACK_INTERVAL_MS, seen);
    inside.record(recorder, seen, clock);
  } catch (thrown) {
    await stop();
    throw thrown;
  }
  const failing = (): string[] => live.failingSeries.filter((one) => clients.has(one)).concat(live.hurtPods);
  return { lost: lost.signal, failing, stop };
}

function startCredentialRenewal(
  { choice, access }: Pick<WatchProbingInputs, 'choice' | 'access'>,
  recorder: Recorder,
  journal: JournalWriter,
  clock: SleepAwareClock,
): CredentialRenewer {
  return new CredentialRenewer({
    choice,
    first: access.credentials,
    onRenewed: (client) => {
      journal.append({ type: 'login.renewed', atMs: clock.now() });
      access.client.identity = client;
      recorder.renew(client);
    },
    onProblem: (text) => journal.append({ type: 'note', atMs: clock.now(), text }),
  });
}

/** @param programs the folder to which the prober is copied */
function localProberOptions(
  programs: string,
  clock: SleepAwareClock,
): Pick<ProbesOptions, 'host' | 'programs' | 'command' | 'clock' | 'clocks' | 'maxDurationMs'> {
  return {
    host: new LocalHost('this machine', '127.0.0.1'),
    programs,
    command: ([, ...argv]) => [process.execPath, ...argv],
    clock,
    clocks: { of: () => Promise.resolve(sameKernelClock(clock)) },
    maxDurationMs: MAX_TIMER_DELAY_MS,
  };
}

function namesOfMatchingSeries(
  definitions: readonly ProbeDefinition[],
  isIncluded: (definition: ProbeDefinition) => boolean,
): ReadonlySet<string> {
  return new Set(definitions.filter(isIncluded).map(({ name }) => name));
}
