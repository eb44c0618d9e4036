import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { performedSteps } from '../../test/support/scenario-steps.ts';
import type { ScenarioDefinition } from './definition.ts';
import { bodyLimitMs } from './time-limits.ts';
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

async function stepsOf(definition: ScenarioDefinition, evidenceMs = 0): Promise<string> {
  const words = (await performedSteps(definition, evidenceMs)).map((step) => {
    if (step === 'steadyAgain') return 'steady';
    if ('waitMs' in step) return `${step.waitMs / 1000}s`;
    return 'inject' in step ? `+${step.inject}` : `-${step.heal}`;
  });
  return words.join(' ').replaceAll('fault ', '');
}

test.each([
  [', after: 8s, for: 10s', '+1 5s +1.1 7s -1.1 42s -1'],
  // It begins 2 s late, and still lasts for 10 s.
  [', after: 1s, for: 10s', '+1 +1.1 7s -1.1 47s -1'],
])('3 s for the evidence of each fault shorten the waits: %s', async (meanwhile, steps) => {
  expect(await stepsOf(read(meanwhile), 3_000)).toBe(`${steps} steady +2 2s -2`);
});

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

function readText(text: string): ScenarioDefinition {
  const path = join(folder, 'upgrade.scenario.yaml');
  writeFileSync(path, `hypothesis: One.\n${text}`);
  return readYamlScenario(path);
}

test('the faults beside apply stay until its commands have ended, and holdfast heals them', async () => {
  const definition = readText('apply: [./upgrade.sh]\nfaults: [{ fault: etcd-data-lost, target: standby }]');
  expect(await stepsOf(definition)).toBe('+1');
  expect(definition.faults['fault 1']?.params).toBeUndefined();
  expect(definition.drill?.runbook?.apply).toEqual(['./upgrade.sh']);
});

test('apply alone has the usual time limit', () => {
  expect(bodyLimitMs({ definition: readText('apply: [./upgrade.sh]') })).toBeGreaterThan(0);
});

test.each([
  ['', 'expected at least one fault, or "apply"'],
  ['apply: []', 'at least one command'],
  [
    'apply: [x]\nfaults: [{ fault: reboot, target: standby, for: 5s }]',
    'faults[0].for: found "for" beside "apply"',
  ],
])('the scenario %j is refused', (text, message) => {
  expect(() => readText(text)).toThrow(message);
});
