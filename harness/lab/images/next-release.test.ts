import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { downloadNextRelease } from './next-release.ts';

function emptyMirror(): string {
  const mirror = mkdtempSync(join(tmpdir(), 'holdfast-next-release-'));
  vi.stubEnv('HOLDFAST_RELEASE_MIRROR', mirror);
  vi.stubEnv('HOLDFAST_STATE_DIR', join(mirror, 'state'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(mirror, { recursive: true });
  });
  return mirror;
}

test('the mirror names the next release, even if an older patch of it is packaged', async () => {
  writeFileSync(join(emptyMirror(), 'stable-1.34.txt'), 'v1.34.9\n');
  await expect(downloadNextRelease('v1.33.4')).rejects.toThrow(/v1\.34\.9/);
});

test('the newest release has no next one, and the error names the one to start from', async () => {
  emptyMirror();
  await expect(downloadNextRelease('v1.37.1')).rejects.toMatchObject({
    message: expect.stringMatching(/found no release of v1\.38 \(.*stable-1\.38\.txt: file not found/),
    hint: expect.stringContaining('--kubernetes v1.36.'),
  });
});
