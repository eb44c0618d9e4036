// What users write (test/fixtures/user-files): it is read as they mean it, or refused with its line.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { written } from '../../test/no-lab/unit/advice/files.ts';
import { writeRepository } from '../../test/support/lab-files.ts';
import { ROOT } from '../../test/support/manual.ts';
import { predict } from '../advise/predict.ts';
import { preview } from '../advise/preview.ts';
import { lint } from '../advise/lint-files.ts';
import { loadInventory } from '../cluster/survey/inventory.ts';
import { loadTopology } from '../config/read-topology.ts';
import { parseYaml } from '../config/yaml-documents.ts';
import type { RunRequest } from '../run/options/options.ts';
import { loadSettings } from '../run/options/settings-file.ts';
import { assumedRolesFromTopology } from '../scenario/assumed-roles.ts';
import { resolveDeclaredFault } from '../scenario/declared-faults.ts';
import { resolveTargets } from '../scenario/targets.ts';
import { asError, explainError } from '../util/errors.ts';
import { loadDesigns } from '../advise/designs.ts';
import { renderPreview } from './views/dry-run.ts';
import { parseDurationMs } from '../util/duration.ts';

const input = (name: string): string =>
  fileURLToPath(new URL(`../../test/fixtures/user-files/input/${name}`, import.meta.url));

beforeAll(() => {
  const state = mkdtempSync(join(tmpdir(), 'holdfast-state-'));
  vi.stubEnv('HOLDFAST_STATE_DIR', state);
  return () => {
    vi.unstubAllEnvs();
    rmSync(state, { recursive: true });
  };
});

describe('YAML', () => {
  test('may have merge keys, many aliases, a closing --- and UTF-16', () => {
    expect(loadTopology(input('merge.yaml')).topology.hosts[1]).toMatchObject({
      name: 'cp-2',
      roles: ['master', 'etcd'],
    });
    expect(loadInventory(input('inventory-120-aliases.yaml')).hosts[119]?.ssh).toEqual({ user: 'admin' });
    expect(loadTopology(input('u16-topo.yaml')).topology.hosts).toEqual(
      loadTopology(input('trailing-doc.yaml')).topology.hosts,
    );
  });

  test('own keys win over merged ones, and an alias keeps the anchor that it found', () => {
    const { documents } = parseYaml(
      'a: &x 1\nb: &m { k: *x, l: 1 }\nc: &x 2\nd: { l: *x, <<: [*m, { k: 9 }] }\n',
    );
    expect(documents[0]?.value).toMatchObject({ d: { k: 1, l: 2 } });
  });

  const doubling = Array.from({ length: 30 }, (_, n) => `k${n + 1}: &k${n + 1} [*k${n}, *k${n}]`).join('\n');

  test.each([
    ['an alias without an anchor', readFileSync(input('alias.yaml')), /:1:13: .*needs an anchor/],
    ['an alias in its anchor', readFileSync(input('self-alias-settings.yaml')), /:2:6: .*its own anchor/],
    ['a key twice', 'name: a\nname: b\n', /:2:1: .*twice/],
    ['two documents', 'name: a\n---\nname: b\n', /:3:1: .*second document/],
    ['aliases that multiply', `k0: &k0 x\n${doubling}`, /:\d+:\d+: .*million/],
    ['deep nesting', `${'['.repeat(20_000)}${']'.repeat(20_000)}`, /:1:\d+: .*100 levels/],
    ['a huge file', '#'.repeat(9 * 2 ** 20), /more than 8 MiB/],
  ])('with %s is refused', (_, text, message) => {
    expect(() => loadTopology(written({ 'a.yaml': text })[0])).toThrow(
      expect.objectContaining({ exitCode: 3, message: expect.stringMatching(message) }),
    );
  });
});

test('an inventory may be JSON, and name its hosts by DNS', () => {
  expect(loadInventory(input('inv.json'))).toMatchObject({ name: 'inv', hosts: [{ address: '127.0.0.1' }] });
  expect(loadInventory(input('inv-dns.yaml')).hosts).toEqual([{ name: 'cp-1', ssh: { host: 'localhost' } }]);
});

test('misspelt settings do not pass for a topology', () => {
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  process.chdir(input('typo'));
  expect(() => loadSettings()).toThrow('holdfast.yaml:2:1: limit: unknown key; did you mean limits?');
});

test('a loop of includes is named', () => {
  expect(() => lint([input('loop-a.conf')])).toThrow(/loop-a.conf → .*loop-b.conf → .*loop-a.conf/);
});

describe('a scenario', () => {
  test('may have lists, roles as parameters, checks, and limits as a mapping', async () => {
    const { scenarios } = await preview({
      scenarios: [input('cut.scenario.yaml'), input('limits-map.scenario.yaml')],
    });
    expect(scenarios[0]?.faults).toMatchObject([
      { preview: { params: { ports: '2379,2380', to: '10-10-103-96.node,10-10-103-97.node' } } },
    ]);
    expect(scenarios[1]?.limits).toEqual(['api outage 10s']);
    expect(parseDurationMs('1m30s')).toBe(90_000);
  });

  test('may choose a host by its alias, but only among those that it declares', async () => {
    const context = { cluster: assumedRolesFromTopology(loadTopology().topology), random: () => 0 };
    const choose = (chosen: string): Promise<unknown> =>
      resolveDeclaredFault(
        { cut: { fault: 'isolate-host', oneOf: 'masters' } },
        { name: 'cut', chosen },
        (target) => resolveTargets(context, target),
      );
    expect(await choose('master2')).toMatchObject({ targets: ['10-10-102-92.master'] });
    for (const other of ['node1', 'masters'])
      await expect(choose(other)).rejects.toThrow('the scenario declares it for');
  });

  test.each([
    ['long.scenario.yaml', /long.scenario.yaml:3:\d+: .*at most 1h/],
    ['host.scenario.yaml', /host.scenario.yaml:3: .*has no master7/],
  ])('%s would not run, and its preview says so', async (name, message) => {
    const thrown: unknown = await preview({ scenarios: [input(name)] }).catch(asError);
    expect(thrown).toMatchObject({ exitCode: 3 });
    expect(explainError(thrown)).toMatch(message);
  });
});

test.each<[RunRequest, RegExp]>([
  [{ scenarios: ['soak'], durationMs: 7_200_000 }, /duration +about 2 h 1 min/],
  [{ scenarios: ['power-off-vip-holder'], repeat: 100 }, /duration +about 1 h 18 min/],
  [{ scenarios: [input('cut.scenario.yaml')] }, /duration +about 3 min/],
  [
    { scenarios: ['etcd-member-down', 'renew-certificates'] },
    /at worst +the API fails until .*; unknown in renew-certificates/,
  ],
])('the preview of %j says %s', async (request, expected) => {
  expect(renderPreview(await preview(request), {})).toMatch(expected);
});

test('the preview does not guess what your commands will install', async () => {
  const hosts = [1, 2, 3].map((n) => `  - { name: cp-${n}, address: 10.1.0.1${n}, roles: [master, etcd] }\n`);
  const [topology] = written({ 'lab.yaml': `vip: 10.1.0.10\nhosts:\n${hosts.join('')}provision: [make]` });
  const text = renderPreview(await preview({ scenarios: ['stop-balancer-on-vip-holder'], topology }), {});
  expect(text).toContain('it runs if your commands install a balancer');
  expect(text).not.toMatch(/unavailable|cannot run/);
});

test('the preview says where a lab departs from your files', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const request = { scenarios: ['kill-apiserver'], topology: writeRepository(folder) };
  expect(renderPreview(await preview(request), {})).toMatch(/your files +the lab overrides .*cgroupDriver/);
});

test('the preview announces no changes of scenarios that cannot run', async () => {
  const scenarios = ['kill-apiserver', 'heal-logapi', 'replace-control-plane-node'];
  const changes = /^ {2}(other changes|not undone)/gm;
  expect(renderPreview(await preview({ scenarios }), {}).match(changes)).toHaveLength(2);
  expect(renderPreview(await preview({ scenarios, topology: 'single' }), {})).not.toMatch(changes);
});

describe('predict', () => {
  const powerCutIn = async (...names: readonly string[]): Promise<readonly unknown[]> =>
    (await Promise.all(loadDesigns(names).map((design) => predict(design)))).map(
      ({ scenarios }) =>
        scenarios.find(({ scenario }) => scenario === 'power-off-vip-holder')?.outages['api'],
    );

  test('takes the lease from a manifest of kube-vip', async () => {
    const same = written({
      'same.yaml': readFileSync(join(ROOT, 'fixtures/topologies/kube-vip.yaml'), 'utf8').replace(
        /^vip:.*(\n .*)*/m,
        'vip: { by: kube-vip, leaseDurationS: 5, renewDeadlineS: 3, retryPeriodS: 1 }',
      ),
    });
    const read = await powerCutIn(input('../lint/g4a-predict-kube-vip.yaml'));
    expect(read).toEqual(await powerCutIn(...same));
    expect(read).not.toEqual(await powerCutIn('kube-vip'));
  });

  test('counts the proxy of k0s, which needs 25 s', async () => {
    expect(await powerCutIn(input('../lint/g4b-predict-k0sctl.yaml'))).toEqual([
      expect.stringMatching(/^2[5-9]\.\d s$/),
    ]);
  });
});
