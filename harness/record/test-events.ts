// The journal events of a scenario that a test performs through `startLab()`.

export interface TestNamed {
  readonly type: 'test.named';
  readonly atMs: number;
  readonly title: string;
}

/** The test was cancelled, timed out or lost its process while its scenario ran. */
export interface TestAborted {
  readonly type: 'test.aborted';
  readonly atMs: number;
  readonly reason: string;
}

/** A call of a function probe failed while the test process was stalled, or just after that. `atMs` is the start of the call. */
export interface DiscardedSample {
  readonly type: 'sample.discarded';
  readonly atMs: number;
  readonly probe: string;
}

export type TestEvent = TestNamed | TestAborted | DiscardedSample;
