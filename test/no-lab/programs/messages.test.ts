// What users read who make a mistake or look for help, from the real program. Needs no Docker Engine.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const LIMIT = { timeout: 60_000 };
const folder = mkdtempSync(join(tmpdir(), 'messages-'));
afterAll(() => rmSync(folder, { recursive: true }));

function holdfast(...words: readonly string[]) {
  const env = { ...process.env, HOLDFAST_STATE_DIR: folder };
  const argv = [join(ROOT, 'bin/holdfast.mjs'), ...words];
  return spawnSync(process.execPath, argv, { cwd: folder, env, encoding: 'utf8' });
}

test.each(['status', 'heal'])(
  '%s does not know whether labs exist without a Docker Engine',
  LIMIT,
  (name) => {
    expect(holdfast(name)).toMatchObject({
      status: 0,
      stdout: 'no lab found, but the Docker Engine does not answer: start it to see labs in containers\n',
    });
    expect(JSON.parse(holdfast(name, '--json').stdout)).toEqual({ labs: [] });
  },
);

test('errors and help name pages that exist, from wherever holdfast is used', LIMIT, () => {
  writeFileSync(join(folder, 'wrong.yaml'), 'limit: {}\n');
  const said = [
    holdfast('run', '--settings', 'wrong.yaml', '--dry-run').stderr,
    holdfast('predict', '--help').stdout,
  ];
  for (const text of said) {
    const [page = 'none'] = /\S*docs\/[\w.-]+\.md/.exec(text) ?? [];
    expect(existsSync(join('/', page)), `${page} in ${text}`).toBe(true);
  }
});

test('a misspelt name in a scenario is reported with its place', LIMIT, () => {
  writeFileSync(
    join(folder, 'own.scenario.ts'),
    "import { scenario } from 'holdfast';\nexport default scenario({ hypothesis: 'It holds.', fautls: {}, async body() {} });\n",
  );
  const { status, stderr } = holdfast('run', 'own.scenario.ts', '--dry-run');
  expect(status).toBe(3);
  expect(stderr).toContain('own.scenario.ts:2:52: unknown key "fautls"; did you mean faults?');
});

test('a preview begins with what matters, and names the settings file', LIMIT, () => {
  writeFileSync(join(folder, 'holdfast.yml'), 'limits: { api outage: 9s }\n');
  const { status, stdout, stderr } = holdfast('run', '--dry-run');
  expect(status, stderr).toBe(0);
  const [head = '', list = ''] = stdout.split('\n\n');
  expect(head.split('\n').length).toBeLessThanOrEqual(12);
  expect(head).toMatch(/^ {2}versions +the lab has etcd 3\.5 instead of 3\.6\.5/m);
  expect(head).toMatch(/^ {2}scenarios +roll-logapi-while-master2-down, isolate-vip-holder, /m);
  expect(head).toMatch(/^ {2}at worst +the API fails for up to 7\.88 s \(kill-apiserver-on-vip-holder\)$/m);
  expect(head).toMatch(/^ {2}must keep +what the design promises; api outage 9s$/m);
  expect(head).toMatch(/^ {2}settings +holdfast\.yml$/m);
  expect(list).toMatch(/^power-off-vip-holder +power-off on 10-10-102-91\.master$/m);
  expect(stdout).not.toContain('would run');
  expect(holdfast('run', 'isolate-master', '--dry-run').stdout).not.toContain('would run');
  expect(holdfast('run', '--dry-run', '--verbose').stdout).toContain('would run');
});
