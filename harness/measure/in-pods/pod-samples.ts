// Copies the samples of all probe pods into the journal. After an API outage, it catches up from the pods' logs.
import type { V1Pod } from '@kubernetes/client-node';
import type { KubeApi } from '../../kube/client.ts';
import type { JournalWriter, ProbeDefinition } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { asError } from '../../util/errors.ts';
import { sleepFor } from '../../util/wait.ts';
import { PodLog } from './pod-log.ts';
import { listProbePods } from './probe-pods.ts';

/** The first reads of the logs come in quick succession, because they measure the clocks of the nodes. */
const INITIAL_READ_INTERVAL_MS = 200;
const INITIAL_READ_COUNT = 15;
const LOG_READ_INTERVAL_MS = 2_000;
/** How long to wait for the last samples if the API or a node does not answer at the end. */
const FINAL_READ_TIMEOUT_MS = 30_000;

export interface PodSampleCollectorOptions {
  readonly api: KubeApi;
  readonly namespace: string;
  readonly definitions: readonly ProbeDefinition[];
  readonly journal: JournalWriter;
  readonly clock: RunClock;
}

export class PodSampleCollector {
  readonly #options: PodSampleCollectorOptions;
  readonly #fromMs: number;
  /** The log of each probe pod, by pod name. */
  readonly #logs = new Map<string, PodLog>();
  readonly #ending = new AbortController();
  readonly #work: Promise<void>;
  #problem: string | undefined;

  constructor(options: PodSampleCollectorOptions) {
    this.#options = options;
    this.#fromMs = options.clock.now();
    this.#work = this.#readUntilStopped();
  }

  /** Resolves when the journal has all samples up to now, or a note that says which samples are missing. */
  async stop(): Promise<void> {
    const { journal, clock } = this.#options;
    const untilMs = clock.now();
    this.#ending.abort();
    await this.#work;
    const isMissing = ({ readUntilMs }: PodLog): boolean => readUntilMs < untilMs;
    const logs = (): readonly PodLog[] => [...this.#logs.values()];
    while (clock.now() < untilMs + FINAL_READ_TIMEOUT_MS) {
      await this.#read();
      if (this.#problem === undefined && !logs().some(isMissing)) break;
      await sleepFor(INITIAL_READ_INTERVAL_MS);
    }
    for (const log of logs()) {
      const why = log.problem ?? this.#problem ?? 'its log has none';
      const text = `the last samples from ${log.node} could not be read: ${why}`;
      if (isMissing(log)) journal.append({ type: 'note', atMs: clock.now(), text });
      log.end(untilMs);
    }
  }

  async #readUntilStopped(): Promise<void> {
    const { signal } = this.#ending;
    for (let readings = 0; !signal.aborted; readings += 1) {
      await this.#read();
      // The interval has jitter because pods write at regular intervals. Reads that always fall in the same phase would not narrow down the
      // clock offset.
      const intervalMs =
        (readings < INITIAL_READ_COUNT ? INITIAL_READ_INTERVAL_MS : LOG_READ_INTERVAL_MS) *
        (0.9 + Math.random() / 5);
      await sleepFor(intervalMs, signal).catch(() => undefined);
    }
  }

  /** Reads the logs of all probe pods once. This method never rejects. */
  async #read(): Promise<void> {
    const { api, namespace } = this.#options;
    try {
      const pods = await listProbePods(api, namespace);
      for (const pod of pods) this.#trackPod(pod);
      for (const [name, log] of this.#logs) {
        if (pods.some(({ metadata }) => metadata?.name === name)) continue;
        this.#logs.delete(name);
        log.end(log.readUntilMs, 'its pod was deleted');
      }
      await Promise.all([...this.#logs.values()].map((log) => log.read()));
      this.#problem = undefined;
    } catch (thrown) {
      this.#problem = asError(thrown).message;
    }
  }

  #trackPod({ metadata, spec, status }: V1Pod): void {
    const name = metadata?.name ?? '';
    const hasStarted = status?.containerStatuses?.some(
      ({ state, restartCount }) => state?.running ?? restartCount > 0,
    );
    const node = spec?.nodeName;
    if (!hasStarted || node === undefined || this.#logs.has(name)) return;
    const { api, namespace, definitions, journal, clock } = this.#options;
    const path = `/api/v1/namespaces/${namespace}/pods/${name}`;
    const own = definitions.filter(({ from }) => from === node);
    this.#logs.set(
      name,
      new PodLog({ api, path, node, definitions: own, journal, clock, fromMs: this.#fromMs }),
    );
  }
}
