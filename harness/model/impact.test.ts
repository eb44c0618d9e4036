// The two laws of the model, on clusters that nobody chose.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { designOf } from '../advise/predict.ts';
import { parseTopology } from '../config/read-topology.ts';
import type { Description } from '../domain/description.ts';
import {
  type SnapshotWithDesign,
  type EtcdMember,
  type Health,
  type VipHostState,
  valueIfRead,
} from '../domain/snapshot.ts';
import type { FaultEffect } from '../record/events.ts';
import { impact } from './impact.ts';
import { REDUNDANCY_CAPABILITIES } from './redundancy.ts';

const [DOWN, UNREAD] = [{ broken: 'does not answer' }, { unread: 'it was not asked' }] as const;
const WORKERS = ['w1', 'w2'];
const WANTED = [...Object.keys(REDUNDANCY_CAPABILITIES), 'api-write'];

function stacked(
  masters: readonly string[],
  isBalanced: boolean,
  usesAll: boolean,
): Pick<SnapshotWithDesign, 'design' | 'vrrp'> {
  const lines = [...masters, ...WORKERS].map(
    (name, index) =>
      `  - { name: ${name}, address: 10.10.102.${91 + index}, roles: [${masters.includes(name) ? 'master, etcd' : 'node'}] }`,
  );
  const { topology, instances } = designOf(
    parseTopology(`hosts:\n${lines.join('\n')}\n`, 'stacked.yaml').topology,
  );
  const servers = Object.fromEntries(masters.map((name) => [name, usesAll ? masters : [name]]));
  const cluster: Description['cluster'] = {
    ...topology.cluster,
    etcd: { servers },
    ...(isBalanced && { balancer: { noticeMs: 3_000 } }),
  };
  return { design: { ...topology, cluster }, vrrp: instances };
}

const mostly = fc.constantFrom(true, true, true, false);
const healthIf = (works: boolean): Health => (works ? 'healthy' : DOWN);

/** With a quorum, and with apiservers that are ready only if they have a member: otherwise it could not have been read. */
const snapshots = fc
  .record({
    masters: fc.constantFrom(['a'], ['a', 'b'], ['a', 'b', 'c'], ['a', 'b', 'c', 'd', 'e']),
    isBalanced: fc.boolean(),
    usesAll: fc.boolean(),
    parts: fc.array(fc.record({ member: mostly, apiserver: mostly, keeper: mostly, scheduler: mostly }), {
      minLength: 5,
      maxLength: 5,
    }),
    spare: fc.option(fc.record({ isVoter: fc.boolean(), works: fc.boolean() })),
    dns: fc.subarray(WORKERS, { minLength: 1 }),
    webhook: fc.subarray(WORKERS, { minLength: 1 }),
  })
  .map(({ masters, isBalanced, usesAll, parts, spare, dns, webhook }): SnapshotWithDesign => {
    // The first host holds the VIP, and works.
    const own = masters.map((host, index) => ({
      host,
      index,
      member: true,
      apiserver: true,
      keeper: true,
      scheduler: true,
      ...(index > 0 && parts[index]),
    }));
    const unlisted = spare
      ? [{ id: 'x', name: 'x', isVoter: spare.isVoter, health: healthIf(spare.works) }]
      : [];
    return {
      ...stacked(masters, isBalanced, usesAll),
      etcd: [
        ...own.map(({ host, member }) => ({
          id: host,
          name: host,
          host,
          isVoter: true,
          health: healthIf(member),
        })),
        ...unlisted,
      ],
      apiservers: own.map(({ host, member, apiserver }) => ({
        host,
        health: healthIf(apiserver && (member || usesAll)),
      })),
      holders: own.map(({ host, index, keeper }) => ({
        host,
        holds: index === 0,
        isCandidate: keeper,
        priority: 100 - index,
        health: healthIf(keeper),
      })),
      programs: own.map(({ host, scheduler }) => ({
        host,
        name: 'kube-scheduler',
        isRunning: scheduler,
        flags: {},
      })),
      dns: dns.map((node) => ({ node, isReady: true })),
      webhooks: {
        total: 1,
        required: [
          { name: 'w', where: 'w', blocks: [], service: 'n/w', readyOn: webhook, isConditional: false },
        ],
      },
    };
  })
  .filter((snapshot) => impact(snapshot, [], ['quorum'])[0]?.works === true);

const hostIn = ({ design: { hosts } }: SnapshotWithDesign, number: number): string =>
  hosts[number % hosts.length]?.name ?? '';

/** The snapshot with one part, or one section, unread. */
function hidden(snapshot: SnapshotWithDesign, number: number): SnapshotWithDesign {
  const [kind, host] = [number % 9, hostIn(snapshot, Math.floor(number / 9))];
  const members = valueIfRead(snapshot.etcd) ?? [];
  const ofHost = <T extends { readonly host?: string }>(all: readonly T[] | undefined, hide: (one: T) => T) =>
    (all ?? []).map((one) => (one.host === host ? hide(one) : one));
  const changes: readonly Partial<SnapshotWithDesign>[] = [
    { etcd: ofHost<EtcdMember>(members, (one) => ({ ...one, health: UNREAD })) },
    { apiservers: ofHost(valueIfRead(snapshot.apiservers), (one) => ({ ...one, health: UNREAD })) },
    {
      holders: ofHost<VipHostState>(valueIfRead(snapshot.holders), () => ({
        host,
        holds: false,
        isCandidate: true,
        health: UNREAD,
      })),
    },
    // Without the list, the members of the topology are the only ones that the model can know.
    members.every((one) => one.host) ? { etcd: UNREAD } : {},
    { apiservers: UNREAD },
    { holders: UNREAD },
    { programs: UNREAD },
    { dns: UNREAD },
    { webhooks: UNREAD },
  ];
  const change = changes[kind] ?? {};
  const isUnreadAlready = Object.keys(change).some((name) => snapshot[name as 'etcd'] === UNREAD);
  return isUnreadAlready ? snapshot : { ...snapshot, ...change };
}

test('less knowledge changes an answer only to unknown', async () => {
  await fc.assert(
    fc.property(
      snapshots,
      fc.nat(),
      fc.array(fc.nat(), { minLength: 1, maxLength: 3 }),
      (snapshot, lost, gaps) => {
        const effects = [{ hostsDown: [hostIn(snapshot, lost)] }];
        const known = impact(snapshot, effects, WANTED);
        impact(gaps.reduce(hidden, snapshot), effects, WANTED).forEach(({ capability, works }, index) => {
          expect([undefined, known[index]?.works], capability).toContain(works);
        });
      },
    ),
    { numRuns: 300 },
  );
});

/** Hosts, programs and paths that can be missing. */
function missing(snapshot: SnapshotWithDesign, number: number): FaultEffect {
  const [host, other] = [hostIn(snapshot, Math.floor(number / 6)), hostIn(snapshot, Math.floor(number / 60))];
  const process = (['etcd', 'kube-apiserver', 'keepalived', 'kube-scheduler'] as const)[number % 6];
  if (process) return { processesDown: [{ host, process, how: 'stopped' }] };
  const cuts = [
    { from: host, to: other, traffic: 'all' },
    { from: other, to: host, traffic: 'all' },
  ] as const;
  return number % 6 === 4 ? { hostsDown: [host] } : { cuts };
}

test('what is lost for lack of a member, program or path stays lost when more is missing', async () => {
  let losses = 0;
  await fc.assert(
    fc.property(
      snapshots,
      fc.array(fc.nat(), { minLength: 1, maxLength: 3 }),
      fc.nat(),
      (snapshot, some, more) => {
        const effects = some.map((number) => missing(snapshot, number));
        // Not the VIP: a host that cannot serve clients may hold it, and they get the API back when that host is lost as well.
        const wanted = Object.keys(REDUNDANCY_CAPABILITIES).filter((name) => name !== 'takeover');
        const lost = impact(snapshot, effects, wanted)
          .filter(({ works }) => works === false)
          .map(({ capability }) => capability);
        losses += lost.length;
        const after = impact(snapshot, [...effects, missing(snapshot, more)], lost);
        expect(after.filter(({ works }) => works !== false)).toEqual([]);
      },
    ),
    { numRuns: 300 },
  );
  expect(losses).toBeGreaterThan(100);
});

test('a member that is down counts like one that a fault has stopped', async () => {
  await fc.assert(
    fc.property(snapshots, fc.nat(), (snapshot, lost) => {
      const members = valueIfRead(snapshot.etcd) ?? [];
      const processesDown = members.flatMap(({ host, name, health }) =>
        health === DOWN ? { host: host ?? name, process: 'etcd' as const } : [],
      );
      const healthy = {
        ...snapshot,
        etcd: members.map((one): EtcdMember => ({ ...one, health: 'healthy' })),
      };
      const effect = { hostsDown: [hostIn(snapshot, lost)] };
      expect(impact(snapshot, [effect], ['quorum'])[0]?.works).toBe(
        impact(healthy, [{ processesDown }, effect], ['quorum'])[0]?.works,
      );
    }),
  );
});

test('what is broken already costs no second transition', () => {
  const etcd = ['a', 'b', 'c'].map((host) => ({
    id: host,
    name: host,
    host,
    isVoter: true,
    health: healthIf(host !== 'c'),
  }));
  const snapshot = { ...stacked(['a', 'b', 'c'], false, true), etcd };
  expect(impact(snapshot, [{ hostsDown: ['w1'] }], ['api-write'])).toMatchObject([
    { works: true, transitionMs: 0 },
  ]);
  expect(impact(snapshot, [{ hostsDown: ['b'] }], ['api-write'])).toMatchObject([{ works: false }]);
});
