import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { resolveRunRequest, requireScenariosPermitted, withBuiltTopology } from './complete-request.ts';

test('an upgrade without a newer release is refused before a lab is built', async () => {
  const mirror = mkdtempSync(join(tmpdir(), 'holdfast-mirror-'));
  vi.stubEnv('HOLDFAST_RELEASE_MIRROR', mirror);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(mirror, { recursive: true });
  });
  const check = async (scenario: string): Promise<void> =>
    requireScenariosPermitted(
      await resolveRunRequest({ scenarios: [scenario], kubernetes: 'v1.37.1' }, vi.fn(), true),
    );
  await expect(check('upgrade-control-plane')).rejects.toThrow('found no release of v1.38');
  await expect(check('power-off-vip-holder')).resolves.toBeUndefined();
  writeFileSync(join(mirror, 'stable-1.38.txt'), 'v1.38.0\n');
  await expect(check('upgrade-control-plane')).resolves.toBeUndefined();
});

test('the shards of a run with commands divide the suite that fits the built design', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-shards-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const topology = join(folder, 'lab.yaml');
  const hosts = [1, 2, 3].map((n) => ({
    name: `cp-${n}`,
    address: `10.10.50.1${n}`,
    roles: ['master', 'etcd'],
  }));
  writeFileSync(topology, JSON.stringify({ vip: '10.10.50.10', hosts, provision: ['a.sh'] }));
  const plansOf = async (shard?: { current: number; total: number }) => {
    const request = { scenarios: ['nightly'], topology, kubernetes: 'v1.34.3', mirror: folder, shard };
    const before = await resolveRunRequest(request, vi.fn(), true);
    const provision = {
      folder,
      commands: [],
      digest: '',
      outcome: { hasLeftCluster: true, added: [], untested: [] },
    };
    const after = await withBuiltTopology(before, { ...before.topology, provision });
    return { before: before.scenarios, after: after.scenarios };
  };
  const whole = await plansOf();
  const parts = await Promise.all([1, 2].map((current) => plansOf({ current, total: 2 })));
  expect(whole.after).not.toEqual(whole.before);
  expect(parts.flatMap(({ after }) => after).toSorted()).toEqual(whole.after.toSorted());
});
