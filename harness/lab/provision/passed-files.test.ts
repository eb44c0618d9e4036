import { expect, test } from 'vitest';
import { passesAnything } from './inputs.ts';

// This decides whether a lab's disks are offered to a CI cache.
test.each([
  ['only a file', { variables: [], paths: ['.vault_pass'] }, true],
  ['only a variable', { variables: ['TOKEN'], paths: [] }, true],
  ['nothing', { variables: [], paths: [] }, false],
])('whether a lab may have secrets if with passes %s to one command', (_, passed, expected) => {
  const commands = [
    { run: 'true', variables: [], paths: [] },
    { run: 'true', ...passed },
  ];
  expect(passesAnything({ folder: '/repository', commands, digest: '' })).toBe(expected);
});
