import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { inPieces } from '../../../test/support/images/streams.ts';
import { DEFAULT_KUBE_VIP_TIMES } from '../../domain/kube-vip.ts';
import { readImageArchive } from './archive/image-archive.ts';
import { kubeVipArchive } from './kube-vip-image.ts';

test('a program becomes an image, without a Docker Engine', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-kube-vip-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const program = join(folder, 'kube-vip');
  writeFileSync(program, 'the program');
  const image = 'localhost/kube-vip:lab';
  const noEngine = (): never => expect.unreachable();
  const plan = { ...DEFAULT_KUBE_VIP_TIMES, image, program };
  const archive = await kubeVipArchive(plan, noEngine, new AbortController().signal);
  expect(archive.includes('the program')).toBe(true);
  // This also compares the digest of the layer.
  expect(await readImageArchive(inPieces(archive, 4096), 'kube-vip.tar')).toMatchObject({
    format: 'docker-save',
    images: [{ names: [image], layers: 1 }],
  });
});
