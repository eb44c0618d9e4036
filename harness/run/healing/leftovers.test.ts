import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { FakeAnswer } from '../../../test/support/hosts/fake-host.ts';
import { fakeLab, type FakeLab } from '../../../test/support/hosts/fake-lab.ts';
import { loadTopology } from '../../config/read-topology.ts';
import type { PowerState } from '../../hosts/host.ts';
import { JOURNAL_VERSION, type JournalEvent } from '../../record/events.ts';
import { readRun } from '../../record/journal.ts';
import { clockOriginNow } from '../../util/clock.ts';
import { silentProgress } from '../../util/progress.ts';
import { describeHealing, healLeftovers } from './leftovers.ts';

const { topology } = loadTopology();
const RUN = '20261123-064501-9f3a';
const [MASTER1, MASTER2] = ['10-10-102-91.master', '10-10-102-92.master'];

/** The state of a fake lab, which changes with the commands that are run. */
interface State {
  readonly power: Map<string, PowerState>;
  /** Host → ids of the undos that are stored on it. */
  readonly undos: Map<string, string[]>;
  /** Ids of undos that fail. */
  readonly stubborn: readonly string[];
  readonly notes: Map<string, string>;
}

function labIn(state: State): FakeLab {
  const lab = fakeLab(topology);
  for (const [host, power] of state.power) lab.powerStates.set(host, power);
  for (const host of [...lab.hosts, lab.observer]) {
    host.when('sh -c', ({ argv: [, , script = ''] }) => answer(state, host.name, script));
  }
  lab.observer.when('rm -f', ({ argv }) => {
    state.notes.delete(argv[2]?.split('/').at(-1) ?? '');
    return {};
  });
  return lab;
}

function answer(state: State, host: string, script: string): FakeAnswer {
  if (script.includes('/etc/holdfast/runs')) {
    return { stdout: [...state.notes].map((note) => `${note.join(' ')}\n`).join('') };
  }
  const undos = state.undos.get(host) ?? [];
  if (!script.includes('ls -t')) return { stdout: undos.map((id) => `${id}\n`).join('') };
  const fails = (id: string): boolean => state.stubborn.includes(id);
  state.undos.set(host, undos.filter(fails));
  return { stdout: undos.map((id) => `${fails(id) ? 'failed' : 'undone'} ${id}\n`).join('') };
}

function stateOf(given: Partial<State> = {}): State {
  return { power: new Map(), undos: new Map(), stubborn: [], notes: new Map(), ...given };
}

function journalOf(events: readonly JournalEvent[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'leftovers-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'journal.jsonl');
  const started: JournalEvent = {
    type: 'run.started',
    atMs: 0,
    journalVersion: JOURNAL_VERSION,
    id: RUN,
    startedAt: '2026-11-23T06:45:01.000Z',
    clock: clockOriginNow(),
    seed: 7,
    holdfast: '0.1.0',
    command: 'holdfast inject',
    topology,
    profile: 'v1.20.2',
    provider: 'containers',
    plan: [],
  };
  writeFileSync(path, [started, ...events].map((event) => `${JSON.stringify(event)}\n`).join(''));
  return path;
}

const POWER_OFF: JournalEvent = {
  type: 'fault.prepared',
  atMs: 1,
  id: 'power-off-1a2b3c4d',
  kind: 'power-off',
  target: MASTER1,
  params: {},
};

const heal = (lab: FakeLab, keepNotes = false): ReturnType<typeof healLeftovers> =>
  healLeftovers({ testbed: lab, progress: silentProgress, keepNotes });

describe('healing what killed runs left on a lab', () => {
  it('does nothing on a healthy lab', async () => {
    const healing = await heal(labIn(stateOf()));
    expect(healing.hosts).toHaveLength(6);
    expect(describeHealing(healing)).toEqual([]);
  });

  it('switches on hosts, runs stored undos and lists what was done', async () => {
    const state = stateOf({
      power: new Map([[MASTER1, 'off']]),
      undos: new Map([[MASTER2, ['kill-process-5e6f7a8b']]]),
    });
    const lab = labIn(state);
    expect(describeHealing(await heal(lab))).toEqual([
      `${MASTER1}: switched on`,
      `${MASTER2}: undid kill-process-5e6f7a8b`,
    ]);
    expect(lab.powerStates.get(MASTER1)).toBe('on');
    expect(describeHealing(await heal(lab))).toEqual([]);
  });

  it('heals faults from the journals and records that', async () => {
    const journal = journalOf([POWER_OFF]);
    const state = stateOf({ notes: new Map([[RUN, journal]]) });
    expect(describeHealing(await heal(labIn(state)))).toEqual([
      `healed: power-off on ${MASTER1}, from run ${RUN}`,
    ]);
    expect(readRun(journal).events.at(-1)).toMatchObject({ type: 'fault.healed', by: 'harness' });
    expect(state.notes.size).toBe(0);
  });

  it('names steps of maintenance that may be unfinished, and does not undo them', async () => {
    const step = { ...POWER_OFF, id: 'upgrade-1a2b3c4d', kind: 'upgrade', changes: [`${MASTER1} manifests`] };
    const journal = journalOf([step]);
    const state = stateOf({ notes: new Map([[RUN, journal]]) });
    const healing = await heal(labIn(state));
    expect(healing.unfinished).toEqual([
      { run: RUN, id: 'upgrade-1a2b3c4d', kind: 'upgrade', target: MASTER1 },
    ]);
    expect(describeHealing(healing)).toEqual([
      `not undone: upgrade on ${MASTER1}, from run ${RUN}. It cannot be undone; check that the host has completed it`,
    ]);
    expect(readRun(journal).events.at(-1)).toEqual(step);
    expect(describeHealing(await heal(labIn(state)))).toEqual([]);
  });

  it('keeps faults of unreachable hosts unhealed and does not switch these hosts on', async () => {
    const journal = journalOf([{ ...POWER_OFF, id: 'kill-process-1a2b3c4d', kind: 'kill-process' }]);
    const state = stateOf({
      power: new Map([[MASTER1, 'unreachable']]),
      notes: new Map([[RUN, journal]]),
    });
    const lab = labIn(state);
    const { hosts, problems } = await heal(lab);
    expect(lab.powerStates.get(MASTER1)).toBe('unreachable');
    expect(hosts.filter(({ problem }) => problem === 'unreachable').map(({ host }) => host)).toEqual([
      MASTER1,
    ]);
    expect(problems).toEqual([
      `run ${RUN}: kill-process on ${MASTER1} may still be active`,
      expect.stringContaining(`${MASTER1} is unreachable over SSH`),
    ]);
    expect([...state.notes.keys()]).toEqual([RUN]);
  });

  it('switches on an unreachable host if a recorded fault switched it off', async () => {
    const journal = journalOf([{ ...POWER_OFF, effect: { hostsDown: [MASTER1] } }]);
    const power = new Map<string, PowerState>([
      [MASTER1, 'unreachable'],
      [MASTER2, 'unreachable'],
    ]);
    const lab = labIn(stateOf({ power, notes: new Map([[RUN, journal]]) }));
    expect((await heal(lab)).faults).toHaveLength(1);
    expect([MASTER1, MASTER2].map((host) => lab.powerStates.get(host))).toEqual(['on', 'unreachable']);
  });

  it('keeps the notes of a running run, which may inject more faults', async () => {
    const state = stateOf({ notes: new Map([[RUN, journalOf([POWER_OFF])]]) });
    await heal(labIn(state), true);
    expect([...state.notes.keys()]).toEqual([RUN]);
    expect(describeHealing(await heal(labIn(state)))).toEqual([]);
  });

  it('reports what cannot be healed, and heals the rest', async () => {
    const state = stateOf({
      undos: new Map([
        [MASTER1, ['kill-process-1a2b3c4d']],
        [MASTER2, ['stop-process-5e6f7a8b']],
      ]),
      stubborn: ['kill-process-1a2b3c4d'],
      notes: new Map([[RUN, '/nowhere/journal.jsonl']]),
    });
    const { problems, hosts } = await heal(labIn(state));
    expect(problems).toEqual([
      `run ${RUN}: its journal /nowhere/journal.jsonl is missing, so its faults are unknown`,
      expect.stringMatching(`^${MASTER1}: cannot undo kill-process-1a2b3c4d`),
    ]);
    expect(hosts.flatMap(({ done }) => done)).toEqual(['undid stop-process-5e6f7a8b']);
  });
});
