import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { loadScenario, resolveScenarioFile, scenarioName } from './files.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-files-'));
afterAll(() => rmSync(folder, { recursive: true }));

test.each(['x.scenario.YAML', 'x.Scenario.Yml'])('%s is a scenario file', async (name) => {
  const path = join(folder, name);
  writeFileSync(path, 'hypothesis: One.\nfaults: [{ fault: reboot, target: standby, for: 5s }]');
  expect(resolveScenarioFile(path)).toBe(path);
  expect(scenarioName(path)).toBe('x');
  expect((await loadScenario(path)).hypothesis).toBe('One.');
});

test.each([
  ['x.YAML', 'x.scenario.yaml'],
  ['x.scenario.TS', 'x.scenario.ts'],
])('the error for %s suggests the name %s', (given, wanted) => {
  const hint = `rename the file: mv ${given} ${wanted}`;
  expect(() => resolveScenarioFile(given)).toThrow(expect.objectContaining({ hint }));
});
