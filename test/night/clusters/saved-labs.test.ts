// A second run boots the lab that the first has saved, unless that would test another cluster.
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { stateDirectory } from '../../../harness/hosts/state-directory.ts';
import { startHoldfast } from '../../support/holdfast-command.ts';
import { keptFolder } from '../../support/kept-folder.ts';

const HOSTS = [{ name: 'one', address: '10.10.61.11' }];
const INSTALL =
  'kubeadm init && kubectl --kubeconfig /etc/kubernetes/admin.conf taint nodes --all node-role.kubernetes.io/control-plane-';
const BOOTED = 'the lab booted from its disks';

afterEach(() => void vi.unstubAllEnvs());

/** Returns a function that runs a repository which no earlier test has built. */
function repository(name: string, command: string, passed: readonly string[] = []) {
  const folder = keptFolder(`saved-labs/${name}`);
  const provision = [
    {
      hosts: 'one',
      run: `${INSTALL}; ${command} # ${randomUUID()}`,
      ...(passed.length > 0 && { with: passed }),
    },
  ];
  writeFileSync(join(folder, 'lab.yaml'), stringify({ hosts: HOSTS, provision, supply: ['pod-network'] }));
  writeFileSync(
    join(folder, 'look.scenario.yaml'),
    'hypothesis: The lab has its files.\napply: [test -s written]\n',
  );
  return async () => {
    process.chdir(folder);
    const words = ['run', 'look.scenario.yaml', '--retries', '0', '--reports', 'reports'];
    const { stdout, stderr } = await startHoldfast(stateDirectory(), ...words).ended;
    const read = (file: string): string => readFileSync(join('reports/latest', file), 'utf8');
    return {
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
