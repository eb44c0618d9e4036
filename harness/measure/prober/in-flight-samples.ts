// Tracks the samples in flight, and decides which of them the end of a scenario must wait for.
import type { ProbeDefinition } from '../../record/events.ts';

export interface StartedSample {
  readonly definition: Pick<ProbeDefinition, 'name' | 'task'>;
  readonly startNs: bigint;
}

export class InFlightSamples {
  readonly #samples = new Map<StartedSample, Promise<void>>();
  readonly #abandoned = new WeakSet<StartedSample>();
  /** The start time and result of the most recently created pod whose sample has finished. */
  #lastPod: { readonly startNs: bigint; readonly ok: boolean } | undefined;

  /** @param record called with the result, unless the sample was abandoned */
  add<Result extends { readonly ok: boolean }>(
    sample: StartedSample,
    taking: Promise<Result | undefined>,
    record: (result: Result) => void,
  ): void {
    const { startNs } = sample;
    const ended = taking.then((result) => {
      this.#samples.delete(sample);
      if (!result || this.#abandoned.has(sample)) return;
      if (isNewPodSample(sample) && startNs > (this.#lastPod?.startNs ?? 0n))
        this.#lastPod = { startNs, ok: result.ok };
      record(result);
    });
    this.#samples.set(sample, ended);
  }

  /**
   * Waits for the samples in flight. After the VIP has returned, a new pod can stay pending for many seconds. If an earlier pod was created
   * after the healing and has run, no check depends on the pending pod, so its sample is abandoned.
   * @param healedNs when the last fault was healed; if undefined, no sample is abandoned
   * @returns the abandoned samples
   */
  async settle(healedNs?: bigint): Promise<readonly StartedSample[]> {
    const last = this.#lastPod;
    const isRecovered = healedNs !== undefined && last !== undefined && last.ok && last.startNs >= healedNs;
    const begun = [...this.#samples];
    const canAbandon = (sample: StartedSample): boolean =>
      isRecovered && isNewPodSample(sample) && sample.startNs > last.startNs;
    await Promise.all(begun.flatMap(([sample, ended]) => (canAbandon(sample) ? [] : [ended])));
    const left = begun.map(([sample]) => sample).filter((one) => this.#samples.has(one));
    for (const sample of left) this.#abandoned.add(sample);
    return left;
  }
}

function isNewPodSample({ definition }: StartedSample): boolean {
  return definition.task === 'new-pod';
}
