// Judges kubelets as clients, and the default limit, on recorded runs of examples/ansible.
import { expect, test } from 'vitest';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import { defaultLimitFor } from '../../../harness/judge/promise/limits.ts';
import { injectedFaults } from '../../../harness/judge/timeline/scenario-view.ts';
import type { JournalEvent, ScenarioRecord } from '../../../harness/record/events.ts';
import { FoldingJournal } from '../../../harness/record/folding.ts';
import { caseRecord, storedRecord } from './stored.ts';
import { withLimit } from './worsen.ts';

const HEALTHY = storedRecord('power-off-each-host');
const NODE = 'worker-1';

/** Removes the heartbeats of a node for some time after the second fault, which does not hit it. */
function withSilence(record: ScenarioRecord, forMs: number): ScenarioRecord {
  const fromMs = injectedFaults(record)[1]?.injected.toMs ?? 0;
  let lastMs: number | undefined;
  const events = record.events.flatMap((event): JournalEvent[] => {
    if (event.type !== 'heartbeat' || event.node !== NODE) return [event];
    if (event.atMs > fromMs && event.atMs < fromMs + forMs) return [];
    const gapMs = lastMs === undefined ? undefined : event.atMs - lastMs;
    lastMs = event.atMs;
    return [{ ...event, gapMs }];
  });
  return { ...record, events };
}

const failedChecks = (record: ScenarioRecord): string[] =>
  judgeScenario(record).checks.flatMap(({ name, verdict }) => (verdict === 'fail' ? name : []));

test('the silence of a node that is switched off is not its own', () => {
  const { gaps = [] } = judgeScenario(HEALTHY).heartbeats ?? {};
  expect(gaps.filter(({ node, isOwn }) => node.startsWith('cp-') && !isOwn).length).toBeGreaterThanOrEqual(3);
  expect(failedChecks(HEALTHY)).toEqual([]);
});

test.each([
  [25_000, undefined, []],
  [25_000, 'nodes outage 20s', ['limits-kept']],
  [25_000, 'nodes outage 50s', []],
  [70_000, undefined, ['other-nodes-ready']],
])('a node that is silent for %d ms, with the limit %s, fails %j', (forMs, limit, checks) => {
  const record = withSilence(HEALTHY, forMs);
  expect(failedChecks(limit ? withLimit(record, limit) : record)).toEqual(checks);
});

test('a node that is silent without a proof has no cause', () => {
  const { causes = [] } = judgeScenario(withSilence(HEALTHY, 70_000));
  expect(causes.filter(({ name }) => name.startsWith('node-'))).toEqual([]);
});

test('a limit on nodes is not kept if no heartbeats were watched', () => {
  const events = HEALTHY.events.filter(({ type }) => type !== 'heartbeat');
  expect(judgeScenario(withLimit({ ...HEALTHY, events }, 'nodes outage 50s')).verdict).toBe('inconclusive');
});

test('a node that is switched off later still counts in the faults before', () => {
  const { gaps = [] } = judgeScenario(caseRecord('workers-go-unheard')).heartbeats ?? {};
  expect(
    gaps
      .filter(({ isOwn, lowerMs }) => isOwn && lowerMs > 50_000)
      .map(({ node }) => node)
      .toSorted(),
  ).toEqual(['worker-1', 'worker-2']);
});

test('a long watch keeps the first, the late and the last heartbeat', () => {
  const written: JournalEvent[] = [];
  const journal = new FoldingJournal({ append: (event) => void written.push(event) });
  const times = [0, 10_000, 20_000, 75_000, 85_000, 95_000];
  for (const [index, atMs] of times.entries()) {
    const gapMs = index === 0 ? undefined : atMs - (times[index - 1] ?? 0);
    journal.append({ type: 'heartbeat', atMs, node: NODE, everyMs: 10_000, gapMs });
  }
  journal.flush();
  expect(written.map(({ atMs }) => atMs)).toEqual([0, 75_000, 95_000]);
});

test.each([
  [[], true],
  [['api outage 5s', 'api-access availability 99%'], true],
  [['api-access outage 5s in reboot-*'], true],
  [['api-access outage 5m'], false],
  [['api-access outage 5m in single-failures'], false],
  [['api-access outage 5m in power-off-*'], false],
])('with the limits %j, the default applies to a design of the user: %s', (limits, applies) => {
  expect(
    defaultLimitFor(HEALTHY.run.topology, limits, { scenario: 'power-off-each-host' }) !== undefined,
  ).toBe(applies);
});

test("holdfast's own design has no default limit", () => {
  expect(defaultLimitFor(storedRecord('power-off-vip-holder').run.topology, [])).toBeUndefined();
});

test('an outage that the design predicts until the repair breaks any limit, however soon it was repaired', () => {
  const record = storedRecord('etcd-member-down');
  expect(failedChecks(record)).toEqual([]);
  expect(failedChecks(withLimit(record, 'api-access outage 10m'))).toEqual(['limits-kept']);
});
