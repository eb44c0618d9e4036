// What the tests of a handle can do with a run that is ready: reach its lab, and add scenarios to it.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { LOOPBACK_ADDRESS, renderKubeconfig, startRelay } from '../../cluster/access/loopback.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { endpointPort } from '../../domain/facts.ts';
import type { JournalEvent } from '../../record/events.ts';
import { type Journal, openJournal } from '../../record/journal.ts';
import { scenarioName } from '../../scenario/files.ts';
import type { RunCallback } from '../../scenario/one-fault.ts';
import { asError, explainError, HoldfastError } from '../../util/errors.ts';
import type { ReadyRun } from '../plan.ts';
import { limitSubjectsOf, type WantedScenario } from './orders.ts';
import type { LabScenarioResult, OpenedLab } from './protocol.ts';
import type { GatewayFault } from './services/gateway.ts';
import { RelayProcess } from './services/process.ts';
import { summarizeScenario } from './summary.ts';

export type TestScenario = WantedScenario & { readonly title: string | undefined };

export class LabSession {
  readonly run: ReadyRun;
  readonly services: RelayProcess;
  /** Resolves when new connections to Services avoid the faults so far. */
  rerouted: Promise<void> = Promise.resolve();
  readonly #journal: Journal;
  readonly #cluster: Cluster;
  readonly #iterations = new Map<string, number>();
  /** The faults since the cluster was last steady. A host is not back yet when its fault is healed. */
  #faults: readonly GatewayFault[] = [];
  #title: string | undefined;
  readonly #closers: (() => unknown)[] = [];
  /** Whether a client has sent something to the API since the last scenario. */
  #wasApiUsed = false;

  constructor(run: ReadyRun, cluster: Cluster) {
    this.run = run;
    this.#cluster = cluster;
    this.services = new RelayProcess(run.testbed.descriptor);
    this.#journal = openJournal(run.folder.journal, cluster.topology);
  }

  /** The kubeconfig names a port on this machine, so that its clients need no support for proxy-url. */
  async open(): Promise<OpenedLab> {
    const { topology, testbed, credentials } = this.#cluster;
    const relay = await startRelay(async () => {
      const apiserver = await testbed.observer.dial(topology.vip.address, endpointPort(topology));
      return apiserver.on('pipe', (client: Readable) => client.on('data', () => (this.#wasApiUsed = true)));
    });
    this.#closers.push(() => relay.close());
    const own = await mkdtemp(join(tmpdir(), 'holdfast-kubeconfig-'));
    this.#closers.push(() => rm(own, { recursive: true, force: true }));
    const kubeconfig = join(own, 'config');
    const server = `https://${LOOPBACK_ADDRESS}:${relay.port}`;
    await writeFile(kubeconfig, renderKubeconfig(topology, credentials, { server }), { mode: 0o600 });
    return {
      cluster: testbed.descriptor.runId,
      kubeconfig,
      folder: resolve(this.run.folder.path),
      socket: join(own, 'probes'),
      subjects: limitSubjectsOf(this.run.request),
    };
  }

  /** Follows the journal of the current scenario. */
  see(event: JournalEvent): void {
    const [title, faults] = [this.#title, this.#faults];
    if (event.type === 'scenario.started' && title !== undefined)
      this.#journal.append({ type: 'test.named', atMs: event.atMs, title });
    else if (event.type === 'fault.prepared') this.#avoid([...faults, event]);
    else if (event.type === 'steady' && event.ok && faults.length > 0) this.#avoid([]);
  }

  #avoid(faults: readonly GatewayFault[]): void {
    const { clock, caller } = this.run;
    this.#faults = faults;
    this.rerouted = this.services
      .avoid(faults)
      .then((hit) => {
        if (hit.length === 0) return;
        const text = `open connections of url() led through ${hit.join(' and ')}, so the fault could hit them wherever their pods ran`;
        this.#journal.append({ type: 'note', atMs: clock.now(), text, isCaveat: true });
      })
      .catch((thrown: unknown) => caller.note(explainError(thrown)));
  }

  /** @throws the reason of the signal, or an error that must end the run */
  async perform(
    { title, ...wanted }: TestScenario,
    signal: AbortSignal,
    callback: RunCallback,
  ): Promise<LabScenarioResult> {
    const { perform, reports, folder, caller, clock } = this.run;
    const name = scenarioName(wanted.scenario);
    const iteration = (this.#iterations.get(name) ?? 0) + 1;
    this.#iterations.set(name, iteration);
    caller.note(`scenario ${name}`);
    this.#title = title;
    const recordAbort = (): void =>
      this.#journal.append({
        type: 'test.aborted',
        atMs: clock.now(),
        reason: asError(signal.reason).message,
      });
    signal.addEventListener('abort', recordAbort);
    try {
      const { outcome, result } = await perform(
        { ...wanted, iteration, mayHaveChanged: this.#wasApiUsed },
        { signal, callback },
      );
      await reports.updated;
      if (!result) {
        const log = resolve(folder.path, 'scenarios.log');
        throw new HoldfastError(
          `${name} ${outcome === 'stopped' ? 'has stopped the run' : `did not start; see ${log}`}`,
        );
      }
      const report = resolve(folder.path, 'report.html');
      return { ...result, summary: `${summarizeScenario(result)}\nreport: ${report}`, report };
    } finally {
      signal.removeEventListener('abort', recordAbort);
      this.#wasApiUsed = false;
    }
  }

  async close(): Promise<void> {
    await this.services.close();
    for (const close of this.#closers) await close();
    this.#journal.close();
  }
}
