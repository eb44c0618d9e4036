// The measurement of `holdfast watch`: a prober on this machine, with credentials that are renewed.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { KubeconfigChoice } from '../cluster/access/kubeconfig-choice.ts';
import { LocalHost } from '../hosts/local-host.ts';
import { sharedClock } from '../probes/clock/host-clocks.ts';
import { type ProbesOptions, type RunningProbes, startProbes } from '../probes/sampler.ts';
import type { JournalEvent, JournalWriter, ProbeDefinition } from '../record/events.ts';
import { FoldingJournal } from '../record/folding.ts';
import { LiveState } from '../record/live-state.ts';
import { explainError } from '../util/errors.ts';
import type { InsideCluster } from './inside-cluster.ts';
import { OwnMachine } from './own-machine.ts';
import type { WakingClock } from './waking-clock.ts';
import { type ApiAccess, Renewal } from './watch-access.ts';
import type { WatchedCluster } from './watched-cluster.ts';

/** The prober also ends with this process, so this is only the longest timer of Node.js. */
const NO_LIMIT_MS = 2 ** 31 - 1;

export interface WatchSubject {
  readonly choice: KubeconfigChoice;
  readonly access: ApiAccess;
  readonly cluster: WatchedCluster;
  readonly inside: InsideCluster;
  readonly definitions: readonly ProbeDefinition[];
}

export interface WatchProbing {
  /** Aborted when the prober has ended by itself, with the reason. */
  readonly lost: AbortSignal;
  /** Series of clients whose last sample failed. */
  readonly failing: () => readonly string[];
  stop(): Promise<void>;
}

export async function startWatchProbing(
  { choice, access, cluster, inside, definitions }: WatchSubject,
  journal: JournalWriter,
  clock: WakingClock,
): Promise<WatchProbing> {
  const folding = new FoldingJournal(journal);
  const machine = new OwnMachine({ clock, journal, target: access.target });
  const live = new LiveState();
  const lost = new AbortController();
  const programs = mkdtempSync(join(tmpdir(), 'holdfast-watch-'));
  let probes: RunningProbes | undefined;
  const renewal = new Renewal({
    choice,
    first: access.credentials,
    onRenewed: (client) => [probes, inside].forEach((one) => one?.renew(client)),
    onProblem: (text) => journal.append({ type: 'note', atMs: clock.now(), text }),
  });
  const withLogin = namesOf(definitions, ({ loginExpires }) => loginExpires === true);
  const all = [...definitions, ...inside.inPods];
  const clients = namesOf(all, ({ capability }) => !['apiserver', 'control'].includes(capability));
  const see = (event: JournalEvent): void => {
    try {
      folding.append(event);
    } catch (thrown) {
      // The disk may be full.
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
    await machine.stop();
    await probes?.stop();
    await inside.end();
    folding.flush();
    rmSync(programs, { recursive: true, force: true });
  };
  try {
    probes = await startProbes({
      ...access.config,
      ...onThisMachine(programs, clock),
      definitions,
      clusterWatch: cluster.clusterWatch,
      ledger: inside.ledger,
      journal: { append: see },
    });
    inside.begin({ probes, journal: { append: see }, clock });
  } catch (thrown) {
    await stop();
    throw thrown;
  }
  return {
    lost: lost.signal,
    failing: () => live.failingSeries.filter((name) => clients.has(name)),
    stop,
  };
}

/** @param programs folder for the prober */
function onThisMachine(
  programs: string,
  clock: WakingClock,
): Pick<ProbesOptions, 'host' | 'programs' | 'command' | 'clock' | 'clocks' | 'maxDurationMs'> {
  return {
    host: new LocalHost('this machine', '127.0.0.1'),
    programs,
    command: ([, ...argv]) => [process.execPath, ...argv],
    clock,
    clocks: { of: () => Promise.resolve(sharedClock(clock)) },
    maxDurationMs: NO_LIMIT_MS,
  };
}

function namesOf(
  definitions: readonly ProbeDefinition[],
  isIncluded: (definition: ProbeDefinition) => boolean,
): ReadonlySet<string> {
  return new Set(definitions.filter(isIncluded).map(({ name }) => name));
}
