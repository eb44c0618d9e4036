import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { ScenarioDefinition, Stage } from './definition.ts';
import { readYamlScenario } from './yaml-scenario.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-yaml-'));
afterAll(() => rmSync(folder, { recursive: true }));

function read(...meanwhile: readonly string[]): ScenarioDefinition {
  const path = join(folder, 'two.scenario.yaml');
  const overlap =
    meanwhile.length === 0
      ? []
      : ['    meanwhile:', ...meanwhile.map((one) => `      - { fault: freeze, target: node1${one} }`)];
  const lines = [
    'hypothesis: One.',
    'faults:',
    '  - fault: power-off',
    '    target: vip-holder',
    '    for: 60s',
    ...overlap,
  ];
  writeFileSync(path, [...lines, '  - { fault: reboot, target: standby, for: 5s }'].join('\n'));
  return readYamlScenario(path);
}

async function stepsOf(definition: ScenarioDefinition): Promise<string> {
  const steps: string[] = [];
  const step = (text: string): Promise<void> => Promise.resolve(void steps.push(text));
  const stage: Pick<Stage, 'inject' | 'observe' | 'steadyAgain'> = {
    inject: (name) =>
      step(`+${name}`).then(() => ({ id: name, targets: [], leadMs: 0, heal: () => step(`-${name}`) })),
    observe: (durationMs) => step(`${durationMs / 1000}s`),
    steadyAgain: () => step('steady'),
  };
  await definition.body(stage as Stage);
  return steps.join(' ').replaceAll('fault ', '');
}

test.each([
  [[], '+1 60s -1'],
  [[''], '+1 +1.1 60s -1.1 -1'],
  [[', after: 20s'], '+1 20s +1.1 40s -1.1 -1'],
  [[', after: 30s, for: 10s', ', after: 5s, for: 10s'], '+1 5s +1.2 10s -1.2 15s +1.1 10s -1.1 20s -1'],
  [[', for: 10s', ', after: 10s, for: 10s'], '+1 +1.1 10s -1.1 +1.2 10s -1.2 40s -1'],
  [[', after: 5s, for: 0s'], '+1 5s +1.1 -1.1 55s -1'],
])('faults overlap as the file says: %j', async (meanwhile, steps) => {
  expect(await stepsOf(read(...meanwhile))).toBe(`${steps} steady +2 5s -2`);
});

test.each([
  [', after: 1m', 'begins after 1 min'],
  [', after: 50s, for: 20s', 'ends after 1 min 10 s'],
])('a fault that does not fit into the one that it overlaps is an error at its line', (keys, found) => {
  expect(() => read(keys)).toThrow(
    new RegExp(`two.scenario.yaml:7:.*faults\\[0\\].meanwhile\\[0\\]: found a fault that ${found}`),
  );
});
