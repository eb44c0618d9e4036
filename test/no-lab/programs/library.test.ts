// Programs that use the library find all its names, and end by themselves although connections to hosts can stay open.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import ssh2 from 'ssh2';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { STACKED } from '../../fixtures/runs/found-topology.ts';
import * as index from '../../../harness/index.ts';
import { TestbedRecordStore } from '../../../harness/lab/providers/lab-notes.ts';

const LIBRARY = fileURLToPath(new URL('../../../bin/library.mjs', import.meta.url));
const PASSWORD = 'secret';
const folder = mkdtempSync(join(tmpdir(), 'holdfast-library-'));
afterAll(() => rmSync(folder, { recursive: true }));

test('bin/library.mjs lists every name that harness/index.ts exports', () => {
  const program = `console.log(JSON.stringify(Object.keys(await import(${JSON.stringify(LIBRARY)}))))`;
  const names = execFileSync(process.execPath, ['--input-type=module', '--eval', program]).toString();
  expect(JSON.parse(names)).toEqual(Object.keys(index).toSorted());
}, 60_000);

test(
  'the process of startLab() reports bad input and a missing engine, and lets the program end',
  { tags: ['night'] },
  () => {
    const program = `const { startLab } = await import(${JSON.stringify(LIBRARY)});
for (const request of [{ topolgy: 'stacked' }, { reports: 'reports' }])
  await startLab(request).catch(({ name, exitCode, message }) => console.log(name, exitCode, message));`;
    const env = { ...process.env, HOLDFAST_STATE_DIR: join(folder, 'handle') };
    const said = execFileSync(process.execPath, ['--input-type=module', '--eval', program], {
      cwd: folder,
      env,
    });
    expect(String(said)).toMatch(
      /^UsageError 3 .*did you mean topology.*\nEnvironmentError 4 .*nowhere\.sock/s,
    );
  },
);

/** An SSH server on loopback on which every command succeeds without output. */
async function startServer(): Promise<{ readonly port: number; readonly connections: () => number }> {
  const key = join(folder, 'key');
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
  let connections = 0;
  const server = new ssh2.Server({ hostKeys: [readFileSync(key)] }, (client) => {
    connections += 1;
    client
      .on('authentication', (login) =>
        login.method === 'password' ? login.accept() : login.reject(['password']),
      )
      .on('session', (accept) =>
        accept().on('exec', (acceptExec) => {
          const channel = acceptExec();
          channel.exit(0);
          channel.end();
        }),
      )
      .on('error', () => undefined);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const [type = '', publicKey = ''] = readFileSync(`${key}.pub`, 'utf8').split(' ');
  writeFileSync(join(folder, 'known_hosts'), `[127.0.0.1]:${port} ${type} ${publicKey}\n`);
  return { port, connections: () => connections };
}

test('a program that healed a cluster over SSH ends', { timeout: 60_000 }, async () => {
  const { port, connections } = await startServer();
  const login = { user: 'root', passwordFrom: 'LAB_PASSWORD', knownHosts: join(folder, 'known_hosts') };
  const ssh = { host: '127.0.0.1', port, ...login };
  await new TestbedRecordStore(join(folder, 'inventory')).write({
    provider: 'inventory',
    runId: '20261123-064501-9f3a',
    instance: 0,
    createdAt: '2026-11-23T06:45:01.000Z',
    topology: {
      ...STACKED,
      observer: { name: 'here', address: '127.0.0.1', local: true },
      hosts: STACKED.hosts.map((host) => ({ ...host, ssh })),
    },
  });
  const program = join(folder, 'program.mjs');
  writeFileSync(
    program,
    `import { heal } from ${JSON.stringify(LIBRARY)};
const [{ hosts, problems }] = await heal();
console.log(JSON.stringify({ hosts: hosts.length, problems }));`,
  );
  const env = {
    ...process.env,
    HOLDFAST_STATE_DIR: folder,
    LAB_PASSWORD: PASSWORD,
  };
  const child = spawn(process.execPath, [program], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [said] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  expect(JSON.parse(said)).toEqual({ hosts: STACKED.hosts.length + 1, problems: [] });
  expect(connections()).toBeGreaterThan(0);
});
