// Scenarios outside of this checkout, with the real program. Needs no Docker Engine.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync, existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';

const HOLDFAST = fileURLToPath(new URL('../../../bin/holdfast.mjs', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'own-scenarios-'));
afterAll(() => rmSync(folder, { recursive: true }));

function holdfast(...words: readonly string[]) {
  return spawnSync(process.execPath, [HOLDFAST, ...words], { cwd: folder, encoding: 'utf8' });
}

test('holdfast init creates examples that can run', { timeout: 60_000 }, () => {
  const files = ['chaos/broken-apiserver.scenario.yaml', 'chaos/isolated-master.scenario.ts'];
  const { status, stdout, stderr } = holdfast('init', 'chaos');
  expect(status, stderr).toBe(0);
  expect(stdout).toContain(`→ holdfast run ${files.join(' ')} --dry-run`);
  const preview = holdfast('run', ...files, '--dry-run', '--json');
  expect(preview.status, preview.stderr).toBe(0);
  expect(JSON.parse(preview.stdout)).toMatchObject({
    scenarios: [
      {
        scenario: 'broken-apiserver',
        faults: [{ preview: { fault: 'kill-process' } }, { preview: { fault: 'pause-process' } }],
      },
      { scenario: 'isolated-master', faults: [{ preview: { fault: 'isolate-host', refused: [] } }] },
    ],
  });
  expect(holdfast('init', 'chaos').status).toBe(3);
});

test('every mistake in a YAML scenario is reported with its place', { timeout: 60_000 }, () => {
  const text = 'hypothesis: One.\nfaults:\n  - { fault: power-of, target: all, for: 10 s }\nlimit: []\n';
  writeFileSync(join(folder, 'wrong.scenario.yaml'), text);
  const { status, stderr } = holdfast('run', 'wrong.scenario.yaml', '--dry-run');
  expect(status).toBe(3);
  expect(stderr).toContain('wrong.scenario.yaml:3:7: faults[0].fault: found "power-of"');
  expect(stderr).toContain(
    'wrong.scenario.yaml:3:37: faults[0].for: found "10 s", expected a duration such as 15s',
  );
  expect(stderr).toContain('wrong.scenario.yaml:4:1: limit: unknown key; did you mean limits?');
});

test('names the ending that a scenario file needs', () => {
  writeFileSync(join(folder, 'outage.yaml'), 'faults: []');
  const { status, stderr } = holdfast('run', 'outage.yaml');
  expect([status, stderr]).toEqual([
    3,
    `outage.yaml: expected a file name that ends with .scenario.ts or .scenario.yaml
→ rename the file: mv outage.yaml outage.scenario.yaml
`,
  ]);
});

test('a TypeScript file without a scenario is refused', { timeout: 60_000 }, () => {
  writeFileSync(join(folder, 'empty.scenario.ts'), 'export const one = 1;\n');
  const { status, stderr } = holdfast('run', 'empty.scenario.ts', '--dry-run');
  expect(status).toBe(3);
  expect(stderr).toContain('empty.scenario.ts has no scenario');
});

test(
  'every mistake in holdfast.yaml is reported with its place, before anything is touched',
  { timeout: 60_000 },
  () => {
    const text = 'limits:\n  api outage: soon\nprobes:\n  shop: { url: shop }\n';
    writeFileSync(join(folder, 'wrong.yaml'), text);
    const { status, stderr } = holdfast('run', '--settings', 'wrong.yaml', '--dry-run');
    expect(status).toBe(3);
    expect(stderr).toContain('wrong.yaml:2:3: limits.api outage: invalid limit "api outage soon"');
    expect(stderr).toContain('wrong.yaml:4:3: probes.shop: invalid probe shop=shop');
  },
);

test('a limit on something that no probe measures is refused', { timeout: 60_000 }, () => {
  const { status, stderr } = holdfast('run', '--limit', 'shop outage 5s', '--dry-run');
  expect(status).toBe(3);
  expect(stderr).toContain('unknown subject of the limit "shop outage 5s"');
});

test("only a run starts the user's commands, and a preview reads the manifests", () => {
  writeFileSync(join(folder, 'shop.yaml'), 'application: { commands: [touch ran], manifests: [ns.yaml] }');
  writeFileSync(join(folder, 'ns.yaml'), '{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }');
  const text = `hypothesis: One.
faults: [{ fault: cut-link, target: 'pods:shop/app=db,role=a', params: { to: 'pods:shop/app=db,role=b' }, for: 5s }]
checks: [dns-answered, { name: rows, command: touch ran }]`;
  writeFileSync(join(folder, 'checked.scenario.yaml'), text);
  const preview = () => holdfast('run', 'checked.scenario.yaml', '--topology', 'shop.yaml', '--dry-run');
  expect(preview().stdout).toMatch(/runs your check "rows"[^]*would inject cut-link/);
  for (const command of ['lint', 'predict']) expect(holdfast(command, 'shop.yaml').stdout).toContain('etcd');
  expect(existsSync(join(folder, 'ran'))).toBe(false);
  writeFileSync(join(folder, 'checked.scenario.yaml'), text.replace('command:', 'comand:'));
  expect(preview().stderr).toMatch(
    /checked\.scenario\.yaml:3:\d+: checks\[1\]\.comand: unknown key; did you mean command/,
  );
  writeFileSync(join(folder, 'ns.yaml'), 'kind: Namespace');
  expect(preview()).toMatchObject({ status: 3, stderr: expect.stringContaining('ns.yaml:1:1: apiVersion') });
});
