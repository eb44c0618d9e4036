import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { listRepository } from '../../config/lab-files/repository.ts';
import { checkOutRevision, findRevision } from '../../config/lab-files/revision.ts';
import { loadTopology } from '../../config/read-topology.ts';
import { sideMachineAddresses } from '../../domain/topology/addresses.ts';
import { describePlan } from '../../domain/topology/topology.ts';
import { resolveRunRequest } from '../options/complete-request.ts';
import type { RunRequest } from '../options/options.ts';
import { planLabOfBase, withBase } from './base.ts';

const LAB = `vip: 10.1.0.10
hosts:
  - { name: cp-1, address: 10.1.0.11, roles: [master, etcd] }
  - { name: worker, address: 10.1.0.21, roles: [node] }
provision: [{ run: sh install.sh, with: [password] }]
`;
const COMMIT = 'git add . && git -c user.name=test -c user.email=test@example.com commit -qm Change';

function sh(cwd: string, script: string): string {
  return execFileSync('sh', ['-ec', script], { cwd, encoding: 'utf8', stdio: 'pipe' });
}

/** @param base the lab.yaml of the only commit, if it has one */
function repository(base: string | undefined): string {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-base-test-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const folder = join(root, 'repository/infra');
  mkdirSync(folder, { recursive: true });
  if (base !== undefined) writeFileSync(join(folder, 'lab.yaml'), base);
  sh(
    folder,
    `echo old > install.sh; echo password > .gitignore; echo word > password; cd ..; git init -q; ${COMMIT}`,
  );
  writeFileSync(join(folder, 'lab.yaml'), LAB);
  writeFileSync(join(folder, 'install.sh'), 'new\n');
  return folder;
}

async function scenariosOf(folder: string, request: RunRequest = {}): Promise<readonly string[]> {
  const given = {
    topology: join(folder, 'lab.yaml'),
    base: 'HEAD',
    scenarios: ['kill-apiserver'],
    settings: '/dev/null',
    ...request,
  };
  const quiet = (): void => undefined;
  return withBase(await resolveRunRequest(given, quiet, true), quiet).scenarios;
}

test.each([LAB, undefined])('the commit comes first, and the checkout stays as it is (%#)', async (base) => {
  const folder = repository(base);
  const state = (): string => sh(folder, 'find .. -type f -exec md5sum {} + | sort');
  const before = state();
  expect(await scenariosOf(folder)).toEqual(['apply-commit', 'kill-apiserver']);
  expect(state()).toBe(before);
});

test.each<[string, string, RunRequest, RegExp]>([
  ['an unknown revision', LAB, { base: 'origin/main' }, /origin\/main: expected a branch/],
  ['a flag of Git', LAB, { base: '--all' }, /expected a branch/],
  ['a host that has moved', LAB.replace('.21', '.22'), {}, /worker has the address 10.1.0.22 in HEAD/],
  [
    'a host with a new name',
    LAB.replace('worker', 'other'),
    {},
    /other has the address 10.1.0.21 in HEAD, which worker has now/,
  ],
  ['a broken base', `${LAB}oops: 1`, {}, /base HEAD does not build.*HEAD:infra\/lab.yaml:6/s],
  ['a shard', LAB, { shard: { current: 1, total: 1 } }, /cannot be combined with --shard/],
])('%s is refused', async (_, base, request, message) => {
  await expect(scenariosOf(repository(base), request)).rejects.toThrow(message);
});

test('the base of a pull request applies where it can, and the flag insists', async () => {
  vi.stubEnv('HOLDFAST_PULL_REQUEST_BASE', 'HEAD');
  onTestFinished(() => void vi.unstubAllEnvs());
  const unasked = (base: string, request: RunRequest = {}) =>
    scenariosOf(repository(base), { base: undefined, ...request });
  const withoutInstaller = LAB.replace(/provision.*/, '');
  expect(await unasked(LAB)).toEqual(['apply-commit', 'kill-apiserver']);
  expect(await unasked(LAB, { shard: { current: 1, total: 1 } })).toEqual(['kill-apiserver']);
  expect(await unasked(LAB, { topology: 'reference' })).toEqual(['kill-apiserver']);
  expect(await unasked(withoutInstaller)).toEqual(['kill-apiserver']);
  await expect(scenariosOf(repository(withoutInstaller))).rejects.toThrow('has no key provision');
  vi.stubEnv('HOLDFAST_PULL_REQUEST_BASE', 'f00f00');
  await expect(unasked(LAB)).rejects.toThrow('f00f00: expected a branch');
});

function topologyOf(text: string) {
  const file = join(repository(undefined), 'lab.yaml');
  writeFileSync(file, text);
  return loadTopology(file, 'lab').topology;
}

test('an unchanged topology gives the base the lab of a plain run', () => {
  const topology = describePlan({ ...topologyOf(LAB), kubernetesVersion: 'v1.34.3' });
  expect(JSON.stringify(planLabOfBase('HEAD', topology, topology))).toBe(JSON.stringify(topology));
});

test.each(['10.1.0.22', '10.1.0.253', '10.1.0.252', '10.1.3.7'])(
  'a new host at %s has its address to itself',
  (address) => {
    const wanted = topologyOf(
      LAB.replace('provision', `  - { name: new, address: ${address}, roles: [node] }\nprovision`),
    );
    const lab = planLabOfBase('HEAD', topologyOf(LAB), wanted);
    expect([lab.hosts, lab.newHosts].map((hosts) => hosts?.map(({ name }) => name))).toEqual([
      ['cp-1', 'worker'],
      ['new'],
    ]);
    expect(lab.network).toBe(wanted.network);
    expect(sideMachineAddresses(lab)).toEqual(sideMachineAddresses(wanted));
    expect([lab.observer.address, ...Object.values(sideMachineAddresses(lab))]).not.toContain(address);
  },
);

test('a folder without Git is refused', async () => {
  const folder = repository(LAB);
  rmSync(join(folder, '../.git'), { recursive: true });
  await expect(scenariosOf(folder)).rejects.toThrow('found no Git repository');
});

test('a revision of a shallow clone has its submodules, and the ignored files that it tracks', () => {
  const root = join(repository(LAB), '../..');
  const local = 'git -c protocol.file.allow=always';
  sh(
    root,
    `git clone -q repository roles; cd repository; ${local} submodule add -q ../roles; git add -f infra/password; ${COMMIT}`,
  );
  sh(root, `${local} clone -q --depth 1 --recurse-submodules file://${root}/repository shallow`);
  const copy = join(root, 'copy');
  checkOutRevision(findRevision(join(root, 'shallow/infra'), 'HEAD'), copy);
  expect(listRepository(copy).map(({ name }) => name)).toEqual(
    listRepository(join(root, 'shallow')).map(({ name }) => name),
  );
  expect(
    ['infra/password', 'roles/infra/install.sh'].map((name) => readFileSync(join(copy, name), 'utf8')),
  ).toEqual(['word\n', 'old\n']);
});
