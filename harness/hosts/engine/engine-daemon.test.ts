import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { cgroupArguments } from './engine-daemon.ts';

test.each([
  [undefined, ['--cgroup-parent=/']],
  [{ 'log-level': 'warn' }, ['--cgroup-parent=/']],
  [{ 'cgroup-parent': '/limited' }, []],
  [{ 'exec-opts': ['native.cgroupdriver=cgroupfs'] }, []],
])('with the configuration %j, dockerd gets %j', (settings, expected) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-daemon-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'daemon.json');
  if (settings) writeFileSync(file, JSON.stringify(settings));
  expect(cgroupArguments(file)).toEqual(expected);
});
