// A second run boots the lab that the first has saved, unless that would test another cluster.
import { execSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';

const HOSTS = [{ name: 'one', address: '10.10.61.11' }];
const INSTALL =
  'kubeadm init && kubectl --kubeconfig /etc/kubernetes/admin.conf taint nodes --all node-role.kubernetes.io/control-plane-';
const COMMIT = 'git add . && git -c user.name=test -c user.email=test@example.com commit -qm Start';
const BOOTED = 'the lab booted from its disks';

afterEach(() => void vi.unstubAllEnvs());

function read(file: string): string {
  const path = join('reports/latest', file);
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}

/** Enters a repository which no earlier test has built, and returns a function that runs it. */
function repository(name: string, command: string, passed: readonly string[] = []) {
  const folder = keptFolder(`saved-labs/${name}`);
  const provision = [
    {
      hosts: 'one',
      run: `[ -e /etc/kubernetes/admin.conf ] || { ${INSTALL}; }; ${command} # ${randomUUID()}`,
      ...(passed.length > 0 && { with: passed }),
    },
  ];
  writeFileSync(
    join(folder, 'lab.yaml'),
    stringify({ hosts: HOSTS, provision, supply: ['pod-network'], downloads: ['mirror.test'] }),
  );
  writeFileSync(
    join(folder, 'look.scenario.yaml'),
    'hypothesis: The lab has its files.\napply: [test -s written]\n',
  );
  execSync(`git init -q && ${COMMIT}`, { cwd: folder });
  process.chdir(folder);
  return async (asked = ['look.scenario.yaml']) => {
    const words = ['run', ...asked, '--retries', '0', '--reports', 'reports'];
    const { exitCode, stdout, stderr } = await startHoldfast(stateDirectory(), ...words).ended;
    return {
      exitCode,
      all: `${stdout}${stderr}`.replaceAll(/\s+/g, ' '),
      result: read('result.json'),
      isCacheable: existsSync('reports/latest/hosts/saved-disks.txt'),
    };
  };
}

test('a lab is booted only for the same secret, and is cached only on request', async () => {
  const run = repository('secret', 'echo "$TOKEN" > written', ['TOKEN']);
  vi.stubEnv('TOKEN', 'the-first-token');
  expect(await run()).toMatchObject({ all: expect.not.stringContaining(BOOTED), isCacheable: false });
  vi.stubEnv('HOLDFAST_CACHE_SECRETS', '1');
  const booted = await run();
  expect(booted).toMatchObject({ all: expect.stringContaining(BOOTED), isCacheable: true });
  expect(JSON.parse(booted.result).scenarios[0].drill.commands[0].end).toBe('succeeded');
  vi.stubEnv('TOKEN', 'the-second-token');
  expect((await run()).all).not.toContain(BOOTED);
});

test.each([
  ['changed-by-boot', 'iptables -A INPUT -p tcp --dport 1234 -j DROP', /loses .*--dport 1234/],
  ['not-back-after-boot', 'systemctl disable kubelet', /did not come back from its saved disks/],
])('%s is a finding, and the lab is built again', async (id, command, text) => {
  const run = repository(id, `date > written; ${command}`);
  expect(await run()).toMatchObject({ result: expect.not.stringContaining(id), isCacheable: true });
  const { all, result } = await run();
  expect(all).not.toContain(BOOTED);
  expect(result).toContain(`"${id}"`);
  expect(result).toMatch(text);
});

test('a saved lab leaks no untracked file, claims no download, and hides no lost download', async () => {
  let status = 200;
  const mirror = createServer(({ url }, response) =>
    response.writeHead(url === 'http://mirror.test/agent.conf' ? status : 502).end('version 1'),
  ).listen(0, '127.0.0.1');
  await once(mirror, 'listening');
  onTestFinished(() => void mirror.close());
  vi.stubEnv('HTTP_PROXY', `http://127.0.0.1:${(mirror.address() as AddressInfo).port}`);
  const run = repository('downloads', 'curl -fsS http://mirror.test/agent.conf -o written');
  writeFileSync('gha-creds.json', 'an invented key');
  expect(await run()).toMatchObject({ isCacheable: false });
  expect(read('hosts/downloads.jsonl')).toContain('agent.conf","outcome":"downloaded"');
  expect(await run()).toMatchObject({ all: expect.stringContaining(BOOTED), isCacheable: false });
  expect(read('hosts/downloads.jsonl')).toContain('agent.conf","outcome":"saved"');
  status = 404;
  expect(await run()).toMatchObject({
    exitCode: 3,
    all: expect.stringContaining('agent.conf now answers with 404'),
  });
});

test('a commit that renames a folder which its commands still need fails', async () => {
  const run = repository('renamed-folder', 'test -d roles/agent');
  execSync(
    `mkdir -p roles/agent && touch roles/agent/main.yml && ${COMMIT} && git mv roles/agent roles/monitoring`,
  );
  const { result } = await run(['apply-commit', '--base', 'HEAD']);
  expect(JSON.parse(result).scenarios[0].drill.commands[0].end).toBe('failed');
});
