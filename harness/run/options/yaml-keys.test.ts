import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { defineUserProbe } from '../../measure/probes/user-probes.ts';
import { explainError, UsageError } from '../../util/errors.ts';
import type { RunRequest } from './options.ts';
import { parseSettings } from './settings-file.ts';
import { fromYamlKeys } from './yaml-keys.ts';

const SETTINGS = `
limits: { api-access outage: 5s, dns outage in power-off-*: 60s }
probes:
  checkout: { url: 'https://shop.example.com/health', expect: 204, every: 250ms, timeout: 1s }
accept:
  - { scenario: soak, cause: slow-etcd-leader, upTo: repair, reason: known }
  - { id: vip-mask, where: '*', reason: known }
`;

test('the content of holdfast.yaml means the same as a request', () => {
  const { probes = [], ...request } = fromYamlKeys<RunRequest>('run', parse(SETTINGS) as object);
  expect(parseSettings(SETTINGS, 'holdfast.yaml')).toMatchObject({
    ...request,
    probes: probes.map(defineUserProbe),
  });
  expect(Object.keys(request)).toEqual(['limits', 'accept', 'acceptFindings']);
});

test('the keys in milliseconds stay as they are', () => {
  const request: RunRequest = {
    durationMs: 5,
    limits: ['api outage 5s'],
    probes: [{ name: 'shop', url: 'tcp://shop:80', intervalMs: 200 }],
    accept: [{ scenario: 'soak', cause: 'slow-etcd-leader', upToMs: 5, reason: 'known' }],
  };
  expect(fromYamlKeys('run', request)).toEqual(request);
  expect(fromYamlKeys('run', { for: '1m30s' })).toEqual({ durationMs: 90_000 });
});

test.each([
  [{ for: 30 }, "for must be a duration such as '500ms' or '30s', not 30"],
  [{ for: '1s', durationMs: 1 }, 'both for and durationMs'],
  [{ probes: { shop: { url: 'tcp://shop:80', evry: '1s' } } }, 'did you mean every'],
  [{ probes: { shop: () => 1 } }, 'use lab.probe()'],
  [{ accept: [{ scenario: 'soak', upTo: '1s' }] }, 'id, where and reason, and for a violation upTo'],
])('%j is refused', (request, message) => {
  const thrown = ((): unknown => {
    try {
      return fromYamlKeys('run', request);
    } catch (error) {
      return error;
    }
  })();
  expect(thrown).toBeInstanceOf(UsageError);
  expect(explainError(thrown)).toContain(message);
});
