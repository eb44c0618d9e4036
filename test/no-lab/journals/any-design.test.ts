// The invariants of the judge hold for the faults of every scenario on every topology, whichever requests fail.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { BALANCED, FOUND, STACKED, STACKED_INSTANCES } from '../../fixtures/runs/found-topology.ts';
import { goodRun } from '../../fixtures/runs/good-run.ts';
import { recordOf } from '../../fixtures/runs/record-of.ts';
import { rehearseOnDesign } from '../../../harness/advise/played-outages.ts';
import { designOf } from '../../../harness/advise/predict.ts';
import { loadTopology } from '../../../harness/config/read-topology.ts';
import { judgeScenario } from '../../../harness/judge/assembly/judge.ts';
import { hostsWithRole } from '../../../harness/domain/description.ts';
import { missingRequirement } from '../../../harness/domain/facts.ts';
import type { Design } from '../../../harness/domain/topology/settings.ts';
import type {
  FaultEffect,
  JournalEvent,
  ProbeDefinition,
  ScenarioRecord,
} from '../../../harness/record/events.ts';
import { loadScenario, builtInScenarioNames } from '../../../harness/scenario/files.ts';
import { expectCovered, expectTrueFigures } from './invariants.ts';

const LEASE = { name: 'plndr-cp-lock', durationS: 15, retryPeriodS: 2 };
const DESIGNS: readonly Design[] = [
  ...['reference', 'three-etcd', 'guarded'].map((name) => designOf(loadTopology(name).topology)),
  { topology: STACKED, instances: STACKED_INSTANCES },
  { topology: BALANCED, instances: [] },
  {
    topology: { ...STACKED, name: 'kube-vip', cluster: { ...FOUND, vip: { by: 'kube-vip', lease: LEASE } } },
    instances: [],
  },
  { topology: { ...STACKED, name: 'Talos', cluster: { ...FOUND, vip: { by: 'Talos' } } }, instances: [] },
];

const INTERVAL_MS = 500;
const SAMPLES = 80;
const TEMPLATE = recordOf(goodRun());

/** When a fault begins, and how long it lasts. */
type Timing = readonly [fromMs: number, lengthMs: number];

function recordWith(
  { topology, instances }: Design,
  faults: readonly (readonly [FaultEffect, Timing])[],
  answers: readonly boolean[],
): ScenarioRecord {
  const [master, node] = (['master', 'node'] as const).map(
    (role) => hostsWithRole(topology, role)[0]?.name ?? '',
  );
  const subjects: readonly Pick<ProbeDefinition, 'capability' | 'host' | 'task'>[] = [
    ...(['api', 'api-read', 'api-write', 'api-watch', 'own'] as const).map((capability) => ({ capability })),
    { capability: 'scheduling', task: 'new-pod' },
    { capability: 'apiserver', host: master ?? '' },
    { capability: 'service', host: node ?? '' },
  ];
  const probes = subjects.map((subject): ProbeDefinition => ({
    ...{ name: subject.capability, kind: 'https', url: 'https://vip/', connection: 'new' },
    ...{ intervalMs: INTERVAL_MS, timeoutMs: 1_000, ...subject },
  }));
  const events: JournalEvent[] = [
    { type: 'vrrp.configured', atMs: 0, instances },
    { type: 'probes.started', atMs: 0, probes },
    ...faults.flatMap(([effect, [fromMs, lengthMs]], index): JournalEvent[] => [
      {
        type: 'fault.prepared',
        atMs: fromMs,
        id: `${index}`,
        kind: 'any',
        target: master ?? '',
        params: {},
        effect,
      },
      { type: 'fault.injected', atMs: fromMs, id: `${index}`, fromMs, toMs: fromMs + 50 },
      {
        type: 'fault.healed',
        fromMs: fromMs + lengthMs,
        atMs: fromMs + lengthMs + 500,
        id: `${index}`,
        by: 'scenario',
      },
    ]),
    ...probes.flatMap(({ name: probe }) =>
      answers.map((ok, index): JournalEvent => ({
        type: 'sample',
        probe,
        atMs: INTERVAL_MS * index,
        ok,
        durationMs: 5,
        lateMs: 0,
      })),
    ),
  ];
  const started = { ...TEMPLATE.started, atMs: 0 };
  return { ...TEMPLATE, run: { ...TEMPLATE.run, topology }, started, events, finished: undefined };
}

const timing = fc.tuple(fc.integer({ min: 3_000, max: 20_000 }), fc.integer({ min: 100, max: 15_000 }));
/** Runs of answers and of failures. */
const answers = fc
  .array(fc.tuple(fc.boolean(), fc.integer({ min: 1, max: 12 })), { minLength: SAMPLES, maxLength: SAMPLES })
  .map((runs) => runs.flatMap(([ok, length]) => Array<boolean>(length).fill(ok)).slice(0, SAMPLES));

test.each(DESIGNS)(
  'on $topology.name, every moment has a promise, and every figure is true',
  { tags: ['night'] },
  async (design) => {
    const definitions = await Promise.all(builtInScenarioNames().map((name) => loadScenario(name)));
    const possible = definitions.filter(
      ({ needs }) => missingRequirement(design.topology, needs) === undefined,
    );
    const snapshot = { design: design.topology, vrrp: design.instances };
    const all = (await Promise.all(possible.map((definition) => rehearseOnDesign(definition, snapshot))))
      .flatMap(({ moments }) => moments)
      .flatMap(({ located }) => ('choices' in located ? located.choices.map(({ effect }) => effect) : []));
    const effects = [...new Map(all.map((effect) => [JSON.stringify(effect), effect])).values()];
    const holds = (faults: Parameters<typeof recordWith>[1], oks: readonly boolean[]): void => {
      const record = recordWith(design, faults, oks);
      const result = judgeScenario(record);
      expect(result.findings.join()).not.toContain('could not be computed');
      expectCovered(record);
      expectTrueFigures(record, result);
    };
    expect(effects.length).toBeGreaterThan(5);
    for (const effect of effects) {
      await fc.assert(
        fc.property(timing, answers, (time, oks) => holds([[effect, time]], oks)),
        { numRuns: 1 },
      );
    }
    const overlapping = fc.array(fc.tuple(fc.constantFrom(...effects), timing), {
      minLength: 2,
      maxLength: 3,
    });
    await fc.assert(fc.property(overlapping, answers, holds), { numRuns: 10 });
  },
);
