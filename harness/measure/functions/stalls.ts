// Notices when the event loop of this process is blocked, as by execSync. Timeouts then expire although their answers have arrived.

const HEARTBEAT_MS = 50;
/** A busy machine delays a process for less than this, and clients rarely have shorter timeouts. */
const MIN_STALL_MS = 250;

export class StallDetector {
  readonly #timer = setInterval(() => this.#beat(), HEARTBEAT_MS).unref();
  #beatMs = performance.now();
  #stallEndMs = -Infinity;
  #disturbedUntilMs = -Infinity;

  /**
   * Whether a stall may have disturbed a call that began at this time. A client whose own timeout has expired must connect again, so a stall
   * disturbs the calls after it too: for as long as it lasted, and at most for `recoveryMs`.
   * @param startMs a value of performance.now()
   */
  hasDisturbed(startMs: number, recoveryMs: number): boolean {
    this.#beat();
    return startMs <= Math.min(this.#disturbedUntilMs, this.#stallEndMs + recoveryMs);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #beat(): void {
    const nowMs = performance.now();
    const stalledMs = nowMs - this.#beatMs - HEARTBEAT_MS;
    this.#beatMs = nowMs;
    if (stalledMs < MIN_STALL_MS) return;
    this.#stallEndMs = nowMs;
    this.#disturbedUntilMs = Math.max(this.#disturbedUntilMs, nowMs + stalledMs);
  }
}
