// The box for virtual machines.
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type FakeEngine, fakeEngine, hasEverything } from '../../../test/support/images/fake-engine.ts';
import { silentProgress } from '../../util/progress.ts';
import { ensureVagrantBox, removeBoxes } from './box.ts';
import { DEFAULT_PROFILE } from './profiles/index.ts';

function boxFrom({ docker, folder }: FakeEngine): Promise<string> {
  const options = { docker, profile: DEFAULT_PROFILE, logDir: folder, progress: silentProgress };
  return ensureVagrantBox(
    { ...options, registry: { repository: 'example.com/holdfast' } },
    join(folder, 'boxes'),
  );
}

test('a box is made from the host image, and kept', async () => {
  const engine = await fakeEngine({ registry: hasEverything });
  const box = await boxFrom(engine);
  expect(box).toMatch(/\/boxes\/machine-amd64-[0-9a-f]{12}\.box$/);
  expect(await readFile(box, 'utf8')).toBe('files');
  expect(engine.work).toEqual([
    expect.stringMatching(/^pull example.com\/holdfast:host-/),
    expect.stringMatching(/^build holdfast\/machine:\S+ from \{"HOST_IMAGE":"holdfast\/host:\S+"\}$/),
    expect.stringMatching(/^run \/usr\/local\/lib\/holdfast\/disk-of-container.sh in holdfast\/machine:/),
  ]);
  const before = engine.work.length;
  expect(await boxFrom(engine)).toBe(box);
  expect(engine.work.slice(before)).toEqual([]);
  const folder = join(engine.folder, 'boxes');
  expect(await removeBoxes(folder)).toEqual({ removed: [box], freedBytes: 'files'.length });
  expect(await removeBoxes(folder)).toEqual({ removed: [], freedBytes: 0 });
});

test('a box that cannot be written leaves no file', async () => {
  const engine = await fakeEngine({ registry: hasEverything, exitCode: 1 });
  await expect(boxFrom(engine)).rejects.toThrow('the box could not be written (exit code 1): no space left');
  expect(await readdir(join(engine.folder, 'boxes'))).toEqual([]);
});
