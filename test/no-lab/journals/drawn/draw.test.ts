import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { nodeGraceMs } from '../../../../harness/domain/facts.ts';
import { loadScenario } from '../../../../harness/scenario/files.ts';
import { seededRandom } from '../../../../harness/util/random.ts';
import { performedSteps } from '../../../support/scenario-steps.ts';
import { UNDOABLE_FAULTS } from '../../../support/undoable-faults.ts';
import { topologyOf } from '../../../night/drawn/cluster.ts';
import { type Design, DESIGNS, scenariosOn } from '../../../night/drawn/designs.ts';
import { type Drawn, drawScenario } from '../../../night/drawn/draw.ts';
import { writeScenario } from '../../../night/drawn/scenario-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-draw-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function drawMany(design: Design, count: number, seed = 1): Promise<readonly Drawn[]> {
  const [topology, random] = [topologyOf(design), seededRandom(seed)];
  const drawn: Drawn[] = [];
  while (drawn.length < count) drawn.push(await drawScenario(topology, random));
  return drawn;
}

describe.each(DESIGNS)('scenarios for $name', (design) => {
  test(
    'have every fault of the registry, each parameter, short and long faults, and now and then two',
    { tags: ['night'] },
    async () => {
      const drawn = await drawMany(design, 1_000);
      const faults = drawn.map(({ first }) => first);
      for (const { name, parameters = {} } of UNDOABLE_FAULTS) {
        const own = faults.filter(({ fault }) => fault === name);
        expect(own.length, name).toBeGreaterThan(10);
        // The shapes of a partition choose its sides.
        const drawable = Object.keys(parameters).filter((parameter) => parameter !== 'sides');
        expect(new Set(own.flatMap(({ params }) => Object.keys(params))), name).toEqual(new Set(drawable));
      }
      const shareOf = (holds: (one: Drawn) => boolean): number => drawn.filter(holds).length / drawn.length;
      expect(shareOf(({ forS }) => forS < 10)).toBeGreaterThan(0.15);
      expect(shareOf(({ forS }) => forS * 1000 > nodeGraceMs(topologyOf(design)))).toBeGreaterThan(0.15);
      expect(shareOf(({ second }) => second !== undefined)).toBeCloseTo(0.2, 1);
    },
  );

  test('depend on the seed alone', async () => {
    expect(await drawMany(design, 5)).toEqual(await drawMany(design, 5));
    expect(await drawMany(design, 5)).not.toEqual(await drawMany(design, 5, 2));
  });
});

test('twenty scenarios have every design equally often, and so have four nights of five', () => {
  const sharesOf = (seed: number, count: number): readonly number[] =>
    DESIGNS.map((design) => scenariosOn(design, seed, count).length);
  expect(sharesOf(7, 20)).toEqual([5, 5, 5, 5]);
  expect([4, 5, 6, 7].map((seed) => sharesOf(seed, 5).indexOf(5))).toEqual([0, 1, 2, 3]);
  expect(DESIGNS.flatMap((design) => scenariosOn(design, 8, 7))).toEqual([1, 2, 3, 4, 5, 6, 7]);
});

test('a process is only drawn for hosts on which it runs', async () => {
  const reference = DESIGNS.filter(({ name }) => name === 'reference');
  const faults = (await Promise.all(reference.map((design) => drawMany(design, 1_000)))).flat();
  const targetsOf = (process: string): string =>
    faults.flatMap(({ first }) => (first.params['process'] === process ? first.target : [])).join();
  expect(targetsOf('etcd')).toMatch(/etcd|node/);
  expect(targetsOf('etcd')).not.toMatch(/master|vip|standby|all/);
  expect(targetsOf('kube-apiserver')).not.toMatch(/etcd|node|all/);
});

test.each<Drawn>([
  { first: { fault: 'kill-process', target: 'master2', params: { process: 'etcd', stays: true } }, forS: 20 },
  {
    first: { fault: 'freeze', target: 'vip-holder', params: {} },
    forS: 20,
    second: { fault: 'cut-link', target: 'node1', params: { to: 'masters', ports: '6443' }, afterS: 5 },
  },
])('the file of a scenario with $first.fault does what was drawn', async (drawn) => {
  const definition = await loadScenario(writeScenario(drawn, folder, drawn.first.fault));
  const steps = (await performedSteps(definition)).flatMap((step): unknown => {
    if (step === 'steadyAgain' || 'heal' in step) return [];
    if ('waitMs' in step) return step.waitMs;
    const { fault, target, params } = definition.faults[step.inject] ?? {};
    return { fault, target, params };
  });
  const { afterS, ...second } = drawn.second ?? {};
  expect(steps).toEqual(afterS ? [drawn.first, 5_000, second, 15_000] : [drawn.first, 20_000]);
});
