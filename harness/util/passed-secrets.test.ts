import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { keepPassedSecret, maskPassedSecrets as mask } from './passed-secrets.ts';

const LOGIN = `Made"Up$Wörd's <1>/\\x`;
const LONG = 'Tulip-'.repeat(11) + 'lastWordsOfIt';
const variables = {
  DB_LOGIN: LOGIN,
  LONG,
  FORKS: '1',
  MODE: 'debug',
  VIP: '10.77.0.10',
  SHORT: 'a$9x',
  DB_PASS: 'tulip',
};
const folder = mkdtempSync(join(tmpdir(), 'holdfast-passed-'));
afterAll(() => rmSync(folder, { recursive: true }));
mkdirSync(join(folder, 'inventory'));
writeFileSync(join(folder, 'login.txt'), '\uFEFFMadeUpFileWord88\r\n');
writeFileSync(
  join(folder, 'inventory/hosts'),
  '[control_plane]\nworker-1\ncp-1 ansible_host=10.77.0.11 become_pass=rose\nruntime: containerd\nlogin: "Other Word 7"\n',
);
for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
keepPassedSecret(
  { folder, commands: [{ variables: Object.keys(variables), paths: ['login.txt', 'inventory'] }] },
  [{ name: 'worker-1' }],
);

const output = (script: string): string =>
  execFileSync('bash', ['-c', `exec 2>&1; ${script}`], {
    encoding: 'utf8',
    cwd: folder,
    env: { ...process.env, LANG: 'C.UTF-8' },
  });
const python = (expression: string): string =>
  `python3 -c 'import os, json, shlex, urllib.parse as u; v = os.environ["DB_LOGIN"]; print(${expression})'`;

test.each([
  'echo "$DB_LOGIN"',
  'set -x; : "$DB_LOGIN"',
  'printf %q "$DB_LOGIN"',
  'declare -p DB_LOGIN',
  'printf "ann:%s" "$DB_LOGIN" | base64',
  'echo "$LONG" | base64',
  'printf %s "$DB_LOGIN" | od -An -tx1 -w99 | tr -d " "',
  'cat login.txt',
  'base64 login.txt',
  ...[
    'json.dumps(v)',
    'json.dumps(json.dumps(v, ensure_ascii=False), ensure_ascii=False)',
    'repr(v)',
    'shlex.quote(v)',
    'u.quote(v)',
    'u.quote_plus(v)',
  ].map(python),
])('nothing is left of what this prints: %s', (script) => {
  expect(mask(output(script))).toMatch(/^(\+ : |declare -x DB_LOGIN=)?[\W]*\*\*\*\W*$/);
});

test('the values in a file, and short secrets, are masked', () => {
  expect(mask('rose, Other Word 7, a$9x, tulip')).toBe('***, ***, ***, ***');
});

test('harmless values leave a log readable', () => {
  const line = 'cp-1 worker-1 10.77.0.10 10.77.0.11 failed=1 debug containerd [control_plane] prose tulips';
  expect(mask(line)).toBe(line);
});
