// The clocks of hosts that all run on the kernel of the test.
import { type HostClocks, sameKernelClock } from '../../../harness/measure/clock/host-clocks.ts';
import type { RunClock } from '../../../harness/util/clock.ts';

export function sharedClocks(clock: RunClock): HostClocks {
  return { of: () => Promise.resolve(sameKernelClock(clock)) };
}
