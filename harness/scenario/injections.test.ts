import { describe, expect, it } from 'vitest';
import { fakeLab, type FakeLab } from '../../test/support/hosts/fake-lab.ts';
import { loadTopology } from '../config/read-topology.ts';
import type { JournalEvent } from '../record/events.ts';
import { unhealedFaults } from '../run/healing/recorded-faults.ts';
import { clockOriginNow, createRunClock } from '../util/clock.ts';
import { FaultInjector } from './injections.ts';

const { topology } = loadTopology();
const NODE = '10-10-103-96.node';
const POWER_OFF = { kind: 'power-off', targets: [NODE], params: {}, limitMs: 60_000 };

function injecting(lab: FakeLab): { readonly events: JournalEvent[]; readonly injections: FaultInjector } {
  const events: JournalEvent[] = [];
  const recorder = { append: (event: JournalEvent): void => void events.push(event) };
  const safety = { policy: {}, losesQuorum: true };
  return { events, injections: new FaultInjector(lab, recorder, createRunClock(clockOriginNow()), safety) };
}

describe('a fault', () => {
  it('that is refused is recorded with the reason and changes nothing', async () => {
    const lab = fakeLab({ ...topology, protect: [NODE] });
    const { events, injections } = injecting(lab);
    await expect(injections.inject(POWER_OFF)).rejects.toThrow(
      `power-off on ${NODE} is refused: ${NODE} is protected`,
    );
    expect(events).toMatchObject([{ type: 'fault.refused', kind: 'power-off', target: NODE }]);
    expect([lab.powerStates.size, lab.armed.size, lab.host(NODE).commands.length]).toEqual([0, 0, 0]);
  });

  it('that the observer could not confirm is not injected', async () => {
    const lab = fakeLab(topology);
    lab.observer.when('sh -c', { stdout: 'missing\n' });
    await expect(injecting(lab).injections.inject(POWER_OFF)).rejects.toThrow('the observer has no ping');
    expect(lab.powerStates.size).toBe(0);
  });

  it('is not injected if the command that would switch its host on again is wrong', async () => {
    const lab = fakeLab(topology);
    lab.observer.when('sh -c', {});
    const tryOn = () => Promise.resolve({ mistake: 'power.on does not work' });
    const { events, injections } = injecting({ ...lab, power: (name) => ({ ...lab.power(name), tryOn }) });
    await expect(injections.inject(POWER_OFF)).rejects.toThrow('is refused: power.on does not work');
    expect([events.map(({ type }) => type), lab.powerStates.size]).toEqual([['fault.refused'], 0]);
  });

  it('is not injected into an attached cluster whose state is unknown', async () => {
    const power = { off: 'true', on: 'true' };
    const hosts = topology.hosts.map((host) => ({ ...host, power, roles: [...host.roles, 'etcd' as const] }));
    const lab = fakeLab({ ...topology, hosts });
    const events: JournalEvent[] = [];
    const injections = new FaultInjector(
      { ...lab, descriptor: { ...lab.descriptor, provider: 'inventory' } },
      { append: (event) => void events.push(event) },
      createRunClock(clockOriginNow()),
      { policy: { yesBreak: topology.name }, losesQuorum: false },
    );
    await expect(injections.inject(POWER_OFF)).rejects.toThrow(
      'cannot tell whether etcd would keep its quorum',
    );
    expect([events.map(({ type }) => type), lab.powerStates.size]).toEqual([
      ['snapshot', 'fault.refused'],
      0,
    ]);
  });

  it('that holdfast has healed is not reported as having ended by itself', async () => {
    const lab = fakeLab(topology);
    lab.observer.when('sh -c', {});
    const { events, injections } = injecting(lab);
    await injections.inject(POWER_OFF);
    const { inForce } = injections;
    const confirmAll = () => Promise.all(inForce.map((one) => injections.confirm(one)));
    await confirmAll();
    await injections.healAll();
    await confirmAll();
    const confirmed = events.filter(({ type }) => type === 'fault.remained');
    expect(confirmed).toMatchObject([{ evidence: [{ holds: true }] }]);
  });

  it('cannot be injected after healAll', async () => {
    const lab = fakeLab(topology);
    const { injections } = injecting(lab);
    await injections.healAll();
    await expect(injections.inject(POWER_OFF)).rejects.toThrow(
      'cannot inject power-off: the scenario has already been healed',
    );
    expect(lab.powerStates.size).toBe(0);
  });

  it('whose healing fails is recorded with the start of that attempt, and stays to be healed', async () => {
    const lab = fakeLab(topology);
    lab.observer.when('sh -c', {});
    const on = (): Promise<void> => Promise.reject(new Error('the BMC does not answer'));
    const { events, injections } = injecting({ ...lab, power: (name) => ({ ...lab.power(name), on }) });
    const injection = await injections.inject(POWER_OFF);
    await expect(injection.heal()).rejects.toThrow('the BMC does not answer');
    expect(events.at(-1)).toMatchObject({
      type: 'healing.failed',
      id: injection.id,
      reason: 'the BMC does not answer',
    });
    expect(unhealedFaults(events)).toHaveLength(1);
  });

  it('that takes effect during healAll is healed again and reported as an error', async () => {
    const lab = fakeLab(topology);
    lab.observer.when('sh -c', {});
    let release: () => void = () => undefined;
    const held = new Promise<void>((resolve) => (release = resolve));
    const power = lab.power.bind(lab);
    const slow = {
      ...lab,
      power: (name: string) => ({ ...power(name), off: () => held.then(() => power(name).off()) }),
    };
    const own = injecting(slow);
    const injected = own.injections.inject(POWER_OFF).then(
      () => 'injected',
      (thrown: unknown) => String(thrown),
    );
    await expect.poll(() => own.events.some(({ type }) => type === 'fault.prepared')).toBe(true);
    const healing = own.injections.healAll();
    await expect.poll(() => own.events.some(({ type }) => type === 'fault.healed')).toBe(true);
    release();
    expect(await healing).toEqual([]);
    expect(await injected).toContain('cannot inject power-off: the scenario has already been healed');
    expect(lab.powerStates.get(NODE)).toBe('on');
  });
});

describe('a step of maintenance', () => {
  const effect = { hostsDown: [NODE], hostsComeBack: [NODE] };
  const upgrade = {
    ...{ kind: 'upgrade', host: NODE, effect, changes: ['manifests'] },
    begin: () => Promise.resolve({ fromNs: process.hrtime.bigint(), toNs: process.hrtime.bigint() }),
    finish: () => Promise.resolve([{ witness: 'the API', holds: true, detail: 'runs v1.34.3' }]),
  };

  it('is recorded like a fault, but needs no healing', async () => {
    const { events, injections } = injecting(fakeLab(topology));
    await injections.perform(upgrade);
    expect(events).toMatchObject([
      { type: 'fault.prepared', kind: 'upgrade', target: NODE, effect, changes: [`${NODE} manifests`] },
      { type: 'fault.injected' },
      { type: 'fault.evidence', evidence: [{ holds: true }] },
      { type: 'fault.healed', by: 'scenario' },
    ]);
    expect(unhealedFaults(events.slice(0, 2))).toEqual([]);
  });

  it('is refused on a protected host, before it begins', async () => {
    const { events, injections } = injecting(fakeLab({ ...topology, protect: [NODE] }));
    await expect(injections.perform(upgrade)).rejects.toThrow(`upgrade on ${NODE} is refused`);
    expect(events).toMatchObject([{ type: 'fault.refused', kind: 'upgrade', target: NODE }]);
  });

  it.each([
    ['has an obstacle', () => Promise.resolve(['it could not join again']), 'it could not join again'],
    [
      'cannot look for obstacles',
      () => Promise.reject(new Error('no answer')),
      'holdfast cannot tell whether it could be completed: no answer',
    ],
  ])('is refused if it %s', async (_what, obstacles, reason) => {
    const { events, injections } = injecting(fakeLab(topology));
    await expect(injections.perform({ ...upgrade, obstacles })).rejects.toThrow(`is refused: ${reason}`);
    await expect(injections.requirePerformable({ ...upgrade, obstacles })).rejects.toThrow(reason);
    expect(events.map(({ type }) => type)).toEqual(['fault.refused', 'fault.refused']);
  });
});
