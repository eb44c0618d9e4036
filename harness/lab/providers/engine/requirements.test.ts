import type Docker from 'dockerode';
import { expect, test } from 'vitest';
import { checkMachine, checkRunningEngine } from './requirements.ts';

const GIB = 1024 ** 3;

test.each([
  [{ SecurityOptions: ['name=seccomp,profile=builtin'] }, ''],
  [{ OperatingSystem: 'Docker Desktop' }, ''],
  [{ SecurityOptions: null, ApiVersion: '1.40' }, 'missing 1, API 1.40: API 1.41 or newer is required'],
  [
    { SecurityOptions: ['name=rootless'] },
    'missing 1, API 1.41: without root, its containers cannot be whole hosts',
  ],
  [{ MemTotal: 2 * GIB }, "missing labs need 4 GiB of memory, and the engine's machine has 2.0"],
  [{ Arch: 'arm64' }, 'limited Linux 6.8 on arm64: labs are not tested on arm64'],
  [{ Arch: 's390x' }, "missing labs need amd64 or arm64, and the engine's machine has s390x"],
])('an engine with %j', async (facts, problem) => {
  const usual = {
    Version: '1',
    ApiVersion: '1.41',
    Os: 'linux',
    Arch: 'amd64',
    KernelVersion: '6.8',
    MemTotal: 3.8 * GIB,
  };
  const answer = (): Promise<object> => Promise.resolve({ ...usual, ...facts });
  const statuses = await checkRunningEngine({
    modem: {},
    info: answer,
    version: answer,
  } as unknown as Docker);
  expect(statuses.flatMap(({ state, detail }) => (state === 'ok' ? [] : `${state} ${detail}`)).join()).toBe(
    problem,
  );
});

test('a machine that could not be read is not checked', () => {
  const unknown = { state: 'limited', detail: expect.stringContaining('not checked') as string };
  expect(checkMachine(undefined)).toMatchObject([unknown, unknown, unknown]);
});
