// The plan's files and images match the definition of the bundle.
import { expect, test } from 'vitest';
import { EXPECTED_IMAGES, EXPECTED_RPMS, rpmFileName } from './bundle.ts';
import { BUNDLE_FILES } from './names.ts';
import { HOST_PREPARATION_STEPS } from './rows/preparation.ts';

test('the Docker package is that of the bundle', () => {
  const docker = EXPECTED_RPMS.find(({ name }) => name === 'docker-engine');
  expect(docker && rpmFileName(docker)).toBe(BUNDLE_FILES.docker.pattern);
});

test('the loaded images are those of the bundle, in the same order', () => {
  const loads = HOST_PREPARATION_STEPS.flatMap(({ seed }) => seed).filter((line) => line.startsWith('tars='));
  const loaded = loads.map((line) => /^tars=\((.*)\)$/m.exec(line)?.[1]?.split(/ +/));
  expect(loaded).toEqual([EXPECTED_IMAGES.map(({ file }) => file)]);
});
