import { expect, test } from 'vitest';
import type { RequirementStatus } from '../../lab/providers/engine/requirement-status.ts';
import { checkFreeBytes, checkNodejsVersion } from './doctor-resources.ts';
import { diagnose, doctorExitCode, renderRequirementChecks } from './doctor.ts';

const ok: RequirementStatus = {
  requirement: 'memory',
  state: 'ok',
  detail: '22.1 GiB available',
  required: true,
};
const noNetem: RequirementStatus = {
  requirement: 'kernel: netem',
  state: 'missing',
  detail: 'not available in this kernel: latency and jitter cannot be injected',
  required: false,
};
const noEngine: RequirementStatus = {
  requirement: 'Docker Engine',
  state: 'missing',
  detail: 'not running',
  fix: 'apt-get install docker.io',
  required: true,
};

test('only a missing requirement sets exit code 4', () => {
  expect(doctorExitCode([ok, noNetem])).toBe(0);
  expect(doctorExitCode([{ ...noEngine, state: 'limited' }])).toBe(0);
  expect(doctorExitCode([ok, noEngine])).toBe(4);
});

test('findings are aligned, followed by their fixes and the verdict', () => {
  expect(renderRequirementChecks([ok, noEngine])).toBe(`ok       memory         22.1 GiB available
missing  Docker Engine  not running
                        → apt-get install docker.io

This machine cannot run labs until the missing requirements are met.
`);
  expect(renderRequirementChecks([ok, noNetem])).toContain('This machine can run holdfast.');
});

test.each([
  ['26.0.0', 'ok'],
  ['28.1.0', 'ok'],
  ['24.18.3', 'missing'],
])('Node %s is %s', (version, state) => {
  expect(checkNodejsVersion(version).state).toBe(state);
});

test('an amount is enough, tight or too little', () => {
  const limits = { enough: 6 * 1024 ** 3, least: 4 * 1024 ** 3 };
  expect(checkFreeBytes('memory', 'available', limits.enough, limits)).toMatchObject({ state: 'ok' });
  expect(checkFreeBytes('memory', 'available', limits.enough - 1, limits)).toMatchObject({
    state: 'limited',
  });
  expect(checkFreeBytes('memory', 'available', limits.least - 1, limits)).toMatchObject({
    state: 'missing',
    detail: '4.0 GiB available: a new lab needs 4.0 GiB',
  });
});

test('every requirement is listed once, including those added by other commands', async () => {
  const findings = await diagnose({
    imageFindings: () => Promise.resolve([{ ...ok, requirement: 'images' }]),
  });
  const requirements = findings.map(({ requirement }) => requirement);
  expect(new Set(requirements).size).toBe(requirements.length);
  for (const requirement of [
    'Node.js',
    'Docker Engine',
    'system',
    'capabilities',
    'inotify limits',
    'images',
  ]) {
    expect(requirements).toContain(requirement);
  }
  expect(findings.filter(({ detail }) => detail === '')).toEqual([]);
});
