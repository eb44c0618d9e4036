// Drills with the real program, as far as they need no Docker Engine: bad input and the preview.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { DRILLS } from '../../night/drills/catalogue.ts';

const HOLDFAST = fileURLToPath(new URL('../../../bin/holdfast.mjs', import.meta.url));
const FILE = 'one.scenario.yaml';
const folder = mkdtempSync(join(tmpdir(), 'drills-'));
afterAll(() => rmSync(folder, { recursive: true }));

function run(...words: readonly string[]) {
  return spawnSync(process.execPath, [HOLDFAST, 'run', ...words], { cwd: folder, encoding: 'utf8' });
}

function runDrill(fault: string, keys: string, ...flags: readonly string[]) {
  writeFileSync(join(folder, FILE), `hypothesis: One.\nfaults:\n  - { ${fault} }\n${keys}\n`);
  return run(FILE, '--topology', 'kubeadm', ...flags);
}

const OFF = 'fault: power-off, target: [cp-2, cp-3]';

test.each([
  [`${OFF}, repair: [date], for: 5s`, '', /:3:\d+: faults\[0\]: found both "for" and "repair"/],
  [`${OFF}, for: 5s`, 'before: [date]', /:4:\d+: before: found a key of a drill/],
  [`${OFF}, repair: [ops/missing.sh]`, '', /:3: repair\[0\]: found no file ops\/missing.sh/],
  [`${OFF}, repair: [{ hosts: cp-9, run: date }]`, '', /:3: repair\[0\]: .*cp-9/],
  [`${OFF}, repair: [{ run: date, timeout: soon }]`, '', /:3:\d+: faults\[0\].repair\[0\].*soon/],
  [`${OFF}, repair: [{ run: date, with: [NOT_SET] }]`, '', /NOT_SET/],
  [`${OFF}, repair: [date]`, 'without: [cp-9]', /without: .*cp-9/],
  [`${OFF}, repair: [date]`, 'limits: [data loss 5%]', /data loss/],
  ['fault: destroy-host, target: cp-2, for: 5s', '', /destroy-host, so it is only for drills/],
  ['fault: power-off, target: cp-9, repair: [date]', '', /cp-9/],
])('{ %s } %s is refused before a lab is built', (fault, keys, message) => {
  const { status, stderr } = runDrill(fault, keys);
  expect([status, stderr]).toEqual([3, expect.stringMatching(message)]);
  expect(readdirSync(folder)).toEqual([FILE]);
});

test('the preview lists the commands, and runs none', () => {
  const touch = `touch ${join(folder, 'ran')}`;
  const { status, stdout } = runDrill(`${OFF}, repair: [${touch}]`, `before: [${touch}]`, '--dry-run');
  expect(stdout).toMatch(/before\[0\] \(touch\) on the control machine.*\n.*repair\[0\] \(touch\)/);
  expect([status, readdirSync(folder)]).toEqual([0, [FILE]]);
});

test('the drills of the example can run', () => {
  const drills = DRILLS.filter(({ topology }) => topology.endsWith('lab.yaml'));
  const scenarios = drills.map(({ scenario }) => scenario);
  const { status, stdout, stderr } = run(...scenarios, '--topology', drills[0]?.topology ?? '', '--dry-run');
  expect(status, stderr).toBe(0);
  expect(stdout).toMatch(
    /^lose-two +power-off on cp-2, cp-3\nreplace-one +destroy-host.*\nreplace-two +destroy-host/m,
  );
});
