import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { resolveRunRequest, requireScenariosPermitted } from './complete-request.ts';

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
