import { expect, test } from 'vitest';
import { BuildLog, ImageBuildError } from './build-log.ts';
import { DEFAULT_PROFILE, releaseProfile } from './profiles/index.ts';
import { findDebianFailure } from './replace-programs.ts';

const NEWER_LIBC = "containerd: /lib/x86_64-linux-gnu/libc.so.6: version `GLIBC_2.38' not found";

async function failure(image: string, output: string): Promise<ImageBuildError> {
  const log = new BuildLog('/dev/null', () => undefined);
  log.write(`${output}\n`);
  await log.close();
  return new ImageBuildError(image, log, new Error('returned a non-zero code: 1'));
}

test('only the program of Debian 13 that does not start is replaced', async () => {
  const error = await failure('host-system', `containerd does not start: ${NEWER_LIBC}`);
  expect(findDebianFailure(error, DEFAULT_PROFILE)).toEqual({
    programs: ['containerd'],
    problem: `containerd of Debian 13 does not start (${NEWER_LIBC})`,
  });
  expect(findDebianFailure(error, releaseProfile('v1.20.2'))).toBeUndefined();
});

test.each([
  ['host-system', 'haproxy does not start: Illegal instruction'],
  ['base', 'E: Unable to locate package etcd'],
])('another failure of %s replaces nothing', async (image, output) => {
  expect(findDebianFailure(await failure(image, output), DEFAULT_PROFILE)).toBeUndefined();
});
