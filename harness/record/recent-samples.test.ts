import { expect, test } from 'vitest';
import { caseRecord } from '../../test/no-lab/journals/stored.ts';
import type { Sample } from './events.ts';
import { LiveState } from './live-state.ts';

const DNS = 'dns-from-worker-2';

test('while half of the lookups time out, their outage never seems to be over', () => {
  const { events } = caseRecord('record-ends-during-a-share');
  const live = new LiveState();
  for (const event of events) if (event.type === 'probes.started') live.see(event);
  const endMs = ({ atMs, durationMs }: Sample): number => atMs + durationMs;
  const asWritten = events
    .flatMap((event) => (event.type === 'sample' && event.probe === DNS ? event : []))
    .toSorted((one, other) => endMs(one) - endMs(other));
  const failingSinceMs = asWritten.find(({ ok }) => !ok)?.atMs ?? NaN;
  const seemsOver = asWritten.filter((sample) => {
    live.see(sample);
    return sample.atMs > failingSinceMs + 5_000 && !live.failingSeries.includes(DNS);
  });
  expect(seemsOver).toEqual([]);

  const last = asWritten.at(-1) as Sample;
  for (let count = 1; count <= 45; count += 1)
    live.see({ ...last, ok: true, durationMs: 1, atMs: endMs(last) + 200 * count });
  expect(live.failingSeries).toEqual([]);
});
