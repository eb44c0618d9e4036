// State lives on the hosts and in values that are handed on, never in a module.
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { ROOT } from '../../support/manual.ts';

test('only the scale of timeouts is a variable of a module', () => {
  // Prettier indents every declaration that is not at the top level.
  const search = ['grep', '--untracked', '-lE', '^(export )?(let|var) ', '--', '*.ts', '*.js', '*.mjs'];
  expect(String(execFileSync('git', search, { cwd: ROOT }))).toBe('harness/util/timeout-scale.ts\n');
});
