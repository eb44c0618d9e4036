// A running measurement: its probers, its monitors, and the ledger of its writes.
import type { ClientIdentity } from '../../kube/client.ts';
import type { JournalWriter } from '../../record/events.ts';
import type { RunClock } from '../../util/clock.ts';
import { asError } from '../../util/errors.ts';
import { CleanupStack } from '../../util/scope.ts';
import type { Monitor } from '../monitors/stream.ts';
import type { ScenarioBoundaryMark } from '../probes/protocol.ts';
import { type ProbesOptions, type RunningProbes, startProbes } from '../probes/sampler.ts';
import type { WriteLedger } from './ledger.ts';

/** This timeout is longer than any prober or monitor needs for its last samples. */
const STOP_TIMEOUT_MS = 60_000;

export class Recorder {
  readonly #clock: RunClock;
  readonly #ledger: WriteLedger | undefined;
  readonly #parts = new CleanupStack();
  readonly #inPods: RunningProbes[] = [];
  #onObserver: RunningProbes | undefined;
  /** Reads back the last part of the ledger. It is set by `readBackEvery`. */
  #lastReading: (() => Promise<void>) | undefined;

  /** @param ledger undefined if the measurement makes no writes */
  constructor(clock: RunClock, ledger: WriteLedger | undefined) {
    this.#clock = clock;
    this.#ledger = ledger;
  }

  /** Registers a prober or monitor, so that it is stopped at the end of the measurement. */
  keep(name: string, part: Monitor): void {
    this.#parts.push({ name: `stopping ${name}`, timeoutMs: STOP_TIMEOUT_MS, undo: () => part.stop() });
  }

  /** Resolves when every series has delivered a sample. If a prober fails to start, `stop` still ends the others. */
  async startProbers(groups: readonly ProbesOptions[], start = startProbes): Promise<void> {
    const starting = groups
      .filter(({ definitions }) => definitions.length > 0)
      .map(async (group) => {
        const isInPod = group.definitions[0]?.from !== undefined;
        const probes = await start(isInPod ? group : { ...group, ledger: this.#ledger?.config });
        this.keep(`the probes on ${group.host.name}`, probes);
        if (isInPod) this.#inPods.push(probes);
        else this.#onObserver = probes;
      });
    await Promise.allSettled(starting);
    await Promise.all(starting);
  }

  /**
   * Waits for the samples in flight, and directs later writes to the next part of the ledger. Only the observer's prober can change its
   * series.
   */
  async mark({ probes, recoveryMs }: Omit<ScenarioBoundaryMark, 'ledger'> = {}): Promise<void> {
    const mark = { ledger: this.#ledger?.startNextPart() ?? '', recoveryMs };
    await Promise.all([
      this.#onObserver?.mark({ ...mark, probes }),
      ...this.#inPods.map((one) => one.mark(mark)),
    ]);
  }

  /** Reads back the writes made before the last mark. A failure is recorded as a note. */
  async readBack(journal: JournalWriter): Promise<void> {
    await this.#ledger?.readBack(journal).catch((thrown: unknown) => {
      const text = `cannot read back all writes: ${asError(thrown).message}`;
      journal.append({ type: 'note', atMs: this.#clock.now(), text });
    });
  }

  /** Reads the ledger back at regular intervals, for a measurement that is not divided into scenarios. `stop` reads the last part. */
  readBackEvery(intervalMs: number, journal: JournalWriter): void {
    const ledger = this.#ledger;
    if (!ledger) return;
    let reading = Promise.resolve();
    const timer = setInterval(() => {
      reading = reading
        .then(() => this.mark())
        .then(() => ledger.readBack(journal))
        .catch(() => undefined);
    }, intervalMs);
    this.#lastReading = async () => {
      clearInterval(timer);
      await reading;
      ledger.startNextPart();
      await this.readBack(journal);
    };
  }

  renew(client: ClientIdentity): void {
    this.#onObserver?.renew(client);
  }

  /** Stops everything, even if a part fails. @returns all errors */
  async stop(): Promise<readonly Error[]> {
    const errors = await this.#parts.closeTogether();
    await this.#lastReading?.();
    this.#ledger?.close();
    return errors;
  }
}
