import type Docker from 'dockerode';
import { expect, test } from 'vitest';
import { isUnmetRequirement } from './requirement-status.ts';
import { checkRunningEngine, checkPlatformAndMemory } from './requirements.ts';

test.each([
  ['linux', 'x64', 3.8, undefined],
  ['linux', 'arm64', 8, 'labs need Linux on x64, and this is linux on arm64'],
  ['darwin', 'x64', 8, 'labs need Linux on x64, and this is macOS on x64'],
  ['linux', 'x64', 2, 'labs need 4 GiB of memory, and it has 2.0'],
] as const)('%s on %s with %d GiB', (platform, arch, gib, reason) => {
  expect([checkPlatformAndMemory({ platform, arch }, gib * 1024 ** 3)].find(isUnmetRequirement)?.detail).toBe(
    reason,
  );
});

test.each([
  [{ SecurityOptions: ['name=seccomp,profile=builtin'] }, '1.41', undefined],
  [{ SecurityOptions: null }, '1.40', 'API 1.41 or newer is required'],
  [{ SecurityOptions: ['name=rootless'] }, '1.51', 'without root, its containers cannot be whole hosts'],
  [{ OperatingSystem: 'Docker Desktop' }, '1.51', 'Docker Desktop runs in a virtual machine of its own'],
])('an engine with %j and API %s', async (info, api, reason) => {
  const docker = {
    modem: {},
    info: () => Promise.resolve(info),
    version: () => Promise.resolve({ Version: '1', ApiVersion: api, Os: 'linux' }),
  } as unknown as Docker;
  expect((await checkRunningEngine(docker)).find(isUnmetRequirement)?.detail.split(': ')[1]).toBe(reason);
});
