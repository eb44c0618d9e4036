import { expect, test } from 'vitest';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import type { FaultCall } from '../fault.ts';
import { cpuHog } from './cpu-hog.ts';

/** In 2 s, on a container with 0.13 cores. */
test.each([
  ['get most of the limit', 20, 0, true],
  ['get little, because the programs of the host use up the limit', 4, 19, true],
  ['get little, although the host is below its limit', 4, 2, false],
  ['do not run', 0, 19, false],
])('the evidence of busy loops that %s', async (_, ticks, throttled, holds) => {
  const stdout = `100 50.0 7\n${100 + ticks} 52.0 ${7 + throttled}\n100 2\nlimited\n`;
  const host = new FakeHost('cp-1').when('sh', { stdout });
  const call = {
    testbed: { host: () => host },
    id: 'fault-1',
    targets: ['cp-1'],
    params: { loops: 18, cores: 0.13 },
  };
  expect(await cpuHog.evidence(call as unknown as FaultCall)).toMatchObject([{ holds }]);
});
