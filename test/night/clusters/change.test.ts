// Tries a change for real: one scenario on a lab as it is, then on one with the change. Both labs are removed.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readRun } from '../../../harness/record/journal.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';
import { expectPassed, NO_RETRIES } from '../../support/clusters/expect-passed.ts';

/** Two control-plane nodes are enough for a failover, and are created in half the time. */
const TOPOLOGY = `name: two-masters
hosts:
  - { name: 10-10-102-91.master, address: 10.10.102.91, roles: [master], priority: 100 }
  - { name: 10-10-102-92.master, address: 10.10.102.92, roles: [master, etcd], priority: 95 }
`;

const folder = keptFolder('change');

test('a shorter advert interval halves the outage of the API, as predicted', async () => {
  const change = 'keepalived.advertInterval=500ms';
  const reports = join(folder, 'reports');
  const topology = join(folder, 'topology.yaml');
  writeFileSync(topology, TOPOLOGY);
  const ended = await startHoldfast(
    folder,
    ...['run', 'power-off-vip-holder', '--topology', topology, '--change', change],
    ...['--reports', reports, ...NO_RETRIES],
  ).ended;
  const result = expectPassed(ended, reports, ['power-off-vip-holder']);
  const api = result.change?.outages.find(({ capability }) => capability === 'api');
  // The last advert was up to one interval before the power cut. Both ends of that range are halved, except for the allowance of 250 ms.
  const ranges = [
    [api?.before, 2_630, 3_880],
    [api?.after, 1_315, 2_065],
  ] as const;
  for (const [outage, leastMs, mostMs] of ranges) {
    expect(outage?.upperMs, JSON.stringify(api)).toBeGreaterThanOrEqual(leastMs);
    expect(outage?.lowerMs, JSON.stringify(api)).toBeLessThanOrEqual(mostMs);
  }
  expect(api?.predicted).toEqual({ before: '3.88 s', after: '2.06 s' });
  const intervalsIn = (run: string): readonly number[] => {
    const { events } = readRun(join(reports, run, 'journal.jsonl'));
    const adverts = events.flatMap((event) => (event.type === 'vrrp.advert' ? [event.advertIntervalS] : []));
    return [...new Set(adverts)];
  };
  expect([result.change?.before ?? '', result.run.id].map(intervalsIn)).toEqual([[1], [0.5]]);
  const { stdout: status } = await startHoldfast(folder, 'status', '--json').ended;
  expect(status).not.toContain(result.run.id);
});
