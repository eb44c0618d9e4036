// Scenarios that a cluster does not support: they end at once with the reason and do not affect the verdict of the run.
import { describe, expect, test } from 'vitest';
import { BALANCED, foundWithRoles, STACKED } from '../../test/fixtures/runs/found-topology.ts';
import { TOPOLOGY } from '../../test/fixtures/runs/good-run-plan.ts';
import { goodRun } from '../../test/fixtures/runs/good-run.ts';
import { runOf } from '../../test/fixtures/runs/record-of.ts';
import { fakeLab } from '../../test/support/hosts/fake-lab.ts';
import { judgeRun } from '../judge/assembly/judge.ts';
import { ClusterRecorder } from '../measure/recorder/cluster-recorder.ts';
import type { Description } from '../domain/description.ts';
import type { ClusterRequirement } from '../domain/facts.ts';
import type { DescribedTopology } from '../domain/topology/topology.ts';
import type { JournalEvent } from '../record/events.ts';
import { clockOriginNow, createRunClock } from '../util/clock.ts';
import { asError, EnvironmentError } from '../util/errors.ts';
import { assumedRolesFromTopology } from './assumed-roles.ts';
import { executeScenario, unavailableReasonOf } from './execute.ts';
import { UnavailableFaultError } from './injections.ts';
import { resolveTargets, type RoleLookup } from './targets.ts';

async function executed(
  topology: DescribedTopology,
  needs: readonly ClusterRequirement[],
): Promise<readonly JournalEvent[]> {
  const events: JournalEvent[] = [];
  const [lab, clock] = [fakeLab(topology), createRunClock(clockOriginNow())];
  const recorder = { append: (event: JournalEvent) => void events.push(event) };
  await executeScenario({
    name: 'some',
    iteration: 1,
    seed: 1,
    definition: {
      hypothesis: 'It holds.',
      faults: { powerCut: { fault: 'power-off', target: 'master1' } },
      checks: ['one-holder-afterwards'],
      needs,
      body: () => Promise.resolve(),
    },
    testbed: lab,
    recorder,
    measuring: new ClusterRecorder({ testbed: lab, journal: recorder, clock }),
    clock,
    signal: new AbortController().signal,
    processes: {},
  });
  return events;
}

describe('a scenario with a missing prerequisite', () => {
  test.each<[ClusterRequirement, DescribedTopology, string]>([
    ['vrrp', BALANCED, 'keepalived does not manage the VIP'],
    ['master reboots', STACKED, 'no power commands configured for cp-1'],
    ['node reboots', STACKED, 'no power commands configured for worker-1'],
    ['workload', STACKED, 'logapi'],
    ['own build', STACKED, 'holdfast did not build this cluster'],
  ])('%s is unavailable, and no host is accessed', async (need, topology, reason) => {
    const [started, finished, ...more] = await executed(topology, [need]);
    expect(started?.type).toBe('scenario.started');
    expect(finished).toMatchObject({
      type: 'scenario.finished',
      unavailable: expect.stringContaining(reason) as string,
    });
    expect(more).toEqual([]);
  });

  test('affects the verdict of the run only if it is the only scenario', async () => {
    const unavailable = (await executed(BALANCED, ['vrrp'])).map((event) => ({ ...event, atMs: 97_900 }));
    const good = goodRun();
    const end = good.findIndex(({ type }) => type === 'run.finished');
    const both = [...good.slice(0, end), ...unavailable, ...good.slice(end)].map((event) =>
      event.type === 'run.started' ? { ...event, plan: [...event.plan, 'some'] } : event,
    );
    const result = judgeRun(runOf(both));
    expect(result.scenarios.map(({ verdict, unavailable: why }) => [verdict, why !== undefined])).toEqual([
      ['pass', false],
      ['invalid', true],
    ]);
    expect([result.verdict, result.cleanliness]).toEqual(['pass', 'clean']);
    const start = good.findIndex(({ type }) => type === 'scenario.started');
    const alone = [...good.slice(0, start), ...unavailable, ...good.slice(end)];
    expect(judgeRun(runOf(alone)).verdict).toBe('invalid');
  });
});

test('a scenario is unavailable in a lab only if its machine does not support the fault', () => {
  const [fault, other] = [new UnavailableFaultError('no netem'), new EnvironmentError('no credentials')];
  expect([fault, other].map((one) => unavailableReasonOf(one, TOPOLOGY))).toEqual(['no netem', undefined]);
  expect([fault, other].map((one) => unavailableReasonOf(one, STACKED))).toEqual([
    'no netem',
    'no credentials',
  ]);
  expect(unavailableReasonOf(new Error('a bug'), STACKED)).toBeUndefined();
});

test('without keepalived there is no VIP holder, and every control-plane node is a standby', async () => {
  const cluster = { topology: BALANCED as Description } as RoleLookup;
  const resolve = (target: string): Promise<readonly string[]> =>
    resolveTargets({ cluster, random: () => 0 }, target);
  await expect(resolve('vip-holder')).rejects.toThrow(EnvironmentError);
  expect(await resolve('standby')).toEqual(['cp-1']);
  expect(await resolve('standbys')).toEqual(['cp-1', 'cp-2', 'cp-3']);
});

test('a leader that is not a control-plane node of the topology is an error', async () => {
  const cluster = {
    topology: STACKED,
    leaseHolder: () => Promise.resolve('ip-10-0-0-7'),
  } as unknown as RoleLookup;
  const resolved = resolveTargets({ cluster, random: () => 0 }, 'scheduler-leader');
  await expect(resolved).rejects.toThrow('ip-10-0-0-7, which is not the name of a control-plane node');
});

test('without keepalived, checks of the VIP holder are skipped and listed in the findings', () => {
  const events = goodRun().map((event) =>
    event.type === 'run.started' && BALANCED.cluster
      ? { ...event, topology: { ...event.topology, cluster: { ...BALANCED.cluster, hasWorkload: true } } }
      : event,
  );
  const [scenario] = judgeRun(runOf(events)).scenarios;
  const names = scenario?.checks.map(({ name }) => name);
  expect(names).toContain('outcome-as-expected');
  expect(names).not.toContain('vip-held-once');
  expect(scenario?.findings.join()).toContain(
    'Not judged: vip-held-once, because no control-plane node of this cluster holds the address of the API',
  );
  expect(scenario?.vip).toMatchObject({ moves: [], noHolderMs: 0, dualHolderMs: 0 });
  const back = scenario?.decomposition?.terms.find(({ name }) => name.startsWith('first new connection'));
  expect(back).toBeDefined();
});

test('without workers, all nodes are the masters, and a fault for a worker is unavailable', async () => {
  const { topology } = foundWithRoles('master+etcd master+etcd master+etcd');
  const context = { cluster: assumedRolesFromTopology(topology), random: () => 0 };
  expect(await resolveTargets(context, ['masters', 'nodes'])).toEqual(['cp-1', 'cp-2', 'cp-3']);
  const failure = await resolveTargets(context, ['vip-holder', 'nodes']).catch(asError);
  expect(unavailableReasonOf(failure as Error, topology)).toContain(
    'stacked has no host for the target nodes',
  );
});
