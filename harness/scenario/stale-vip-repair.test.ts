import { expect, test } from 'vitest';
import { fakeLab, type FakeLab } from '../../test/support/hosts/fake-lab.ts';
import { findStaleArpEntries } from '../cluster/state/vip-neighbours.ts';
import { loadTopology } from '../config/read-topology.ts';
import type { JournalEvent } from '../record/events.ts';
import type { RunClock } from '../util/clock.ts';
import { mayRepairStaleVipState, StaleVipRepair } from './stale-vip-repair.ts';

const { topology } = loadTopology();
const [HOLDER, LOSER, THIRD] = ['10-10-102-91.master', '10-10-102-92.master', '10-10-102-93.master'] as const;
const LINK_OF_HOLDER = '02:42:0a:0a:66:5b';
const LINK_OF_LOSER = '02:42:0a:0a:66:5c';

const listsSockets = (argv: readonly string[]): boolean => argv.join(' ').includes('ss --no-header');

function entry(link: string, state: string): string {
  return `${topology.vip.address} dev eth0 lladdr ${link} ${state}`;
}

/** All hosts have the correct entry, except those given. */
function showEntries(lab: FakeLab, misled: Readonly<Record<string, string>>): void {
  for (const { name, address } of [...lab.hosts, lab.observer]) {
    const vip = name === HOLDER ? `2: eth0    inet ${topology.vip.address}/24 scope global eth0\n` : '';
    lab.host(name).when('sh -c', {
      stdout: `@@ neighbour
${name === HOLDER ? '' : (misled[name] ?? entry(LINK_OF_HOLDER, 'REACHABLE'))}
@@ links
1: lo: <LOOPBACK> link/loopback 00:00:00:00:00:00 brd 00:00:00:00:00:00
2: eth0@if7: <UP> link/ether ${name === HOLDER ? LINK_OF_HOLDER : '02:42:00:00:00:01'} brd ff:ff:ff:ff:ff:ff
@@ addresses
1: lo    inet 127.0.0.1/8 scope host lo
2: eth0    inet ${address}/23 brd 10.10.103.255 scope global eth0
${vip}`,
    });
    lab.host(name).when(listsSockets, {});
  }
}

test('an entry for another host than the VIP holder is outdated; a missing or failed entry is not', async () => {
  const lab = fakeLab(topology);
  showEntries(lab, {
    [THIRD]: entry(LINK_OF_LOSER, 'REACHABLE'),
    [LOSER]: '',
    [topology.observer.name]: `${topology.vip.address} dev eth0 FAILED`,
    '10-10-103-96.node': entry(LINK_OF_LOSER, 'STALE'),
  });
  expect(await findStaleArpEntries(lab)).toEqual({ holder: HOLDER, hosts: [THIRD, '10-10-103-96.node'] });
});

test('an entry that stays outdated is flushed on the affected host only, and recorded', async () => {
  const lab = fakeLab(topology);
  for (const host of lab.hosts) host.when('ip -4 neigh flush', {});
  const events: JournalEvent[] = [];
  let nowMs = 0;
  const clock = { now: () => nowMs } as RunClock;
  const flawRepair = new StaleVipRepair(lab, { append: (event) => void events.push(event) }, clock);
  const lookAt = async (atMs: number, misled: readonly string[]): Promise<void> => {
    nowMs = atMs;
    showEntries(lab, Object.fromEntries(misled.map((name) => [name, entry(LINK_OF_LOSER, 'STALE')])));
    await flawRepair.look();
  };
  const flushedOn = (): readonly string[] =>
    lab.hosts
      .filter(({ commands }) => commands.some(({ argv }) => argv.includes('flush')))
      .map(({ name }) => name);

  await lookAt(0, [THIRD]);
  // THIRD is a second short of the limit.
  await lookAt(19_000, [THIRD, LOSER]);
  // It has recovered by itself, so its time starts again.
  await lookAt(29_000, [LOSER]);
  expect(events).toEqual([]);
  expect(flushedOn()).toEqual([]);
  await lookAt(40_000, [THIRD, LOSER]);
  expect(events).toEqual([
    { type: 'vip.misled', atMs: 40_000, holder: HOLDER, hosts: [LOSER], forMs: 21_000 },
  ]);
  expect(flushedOn()).toEqual([LOSER]);
});

test('a former holder that waits for answers to the VIP is recorded, and its connections are ended', async () => {
  const lab = fakeLab(topology);
  showEntries(lab, {});
  lab.host(LOSER).when(listsSockets, { stdout: 'a socket' });
  const events: JournalEvent[] = [];
  let nowMs = 0;
  const flawRepair = new StaleVipRepair(lab, { append: (event) => void events.push(event) }, {
    now: () => nowMs,
  } as RunClock);
  for (nowMs of [0, 30_000]) await flawRepair.look();
  expect(events).toEqual([]);
  nowMs = 52_000;
  await flawRepair.look();
  expect(events).toEqual([{ type: 'connections.ended', atMs: 52_000, hosts: [LOSER], forMs: 52_000 }]);
  const ended = lab.hosts.filter(({ commands }) =>
    commands.some(({ argv }) => argv.join(' ').includes('--kill')),
  );
  expect(ended.map(({ name }) => name)).toEqual([LOSER]);
});

test("a lab with the user's files is not repaired before a scenario, where no check would notice it", () => {
  const definition = { faults: { cut: { fault: 'isolate-host', target: 'vip-holder' } } } as const;
  const withFiles = { ...topology, userFiles: { folder: '/', hosts: {}, kubeadm: [] } };
  expect([topology, withFiles].map((one) => mayRepairStaleVipState(one, definition, 'before'))).toEqual([
    true,
    false,
  ]);
});
