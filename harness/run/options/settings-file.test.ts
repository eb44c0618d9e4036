import { join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import { expect, test, vi } from 'vitest';
import { loadSettings, parseSettings, settingsJsonSchema } from './settings-file.ts';

const SCHEMA = join(import.meta.dirname, '../../../docs/settings.schema.json');

test('the example of holdfast init is valid', () => {
  const { probes, limits } = loadSettings(join(import.meta.dirname, '../../../fixtures/init/holdfast.yaml'));
  expect(probes).toEqual([]);
  expect(limits).toEqual(['api-access outage 40s in single-failures']);
});

test('probes, queries and limits keep references to secrets as they are written', () => {
  vi.stubEnv('SHOP_TOKEN', 'a secret');
  vi.stubEnv('LIMIT', '5s');
  const { probes, limits, notify } = parseSettings(
    `probes:
  checkout: { url: 'https://shop.example.com/health?token=\${SHOP_TOKEN}', expect: ok, every: 1s, ca: ca.pem }
prometheus:
  url: http://prometheus.example.com:9090/
  headers: { Authorization: 'Bearer \${SHOP_TOKEN}' }
  queries:
    few-errors: sum(rate(errors[1m])) < 1
    many-replicas: count(up) > 2
limits: { api outage: '\${LIMIT}', many-replicas outage: 30s }
notify: [{ url: 'https://hooks.example.com/\${SHOP_TOKEN}', format: slack }]
`,
    '/project/holdfast.yaml',
  );
  expect(probes).toMatchObject([
    {
      name: 'checkout',
      url: 'https://shop.example.com/health?token=${SHOP_TOKEN}',
      expect: 'ok',
      ca: '/project/ca.pem',
      intervalMs: 1000,
      capability: 'own',
    },
    {
      name: 'few-errors',
      kind: 'http',
      url: 'http://prometheus.example.com:9090/api/v1/query?query=sum(rate(errors%5B1m%5D))%20%3C%201',
      expect: '"result":[{',
      headers: { Authorization: 'Bearer ${SHOP_TOKEN}' },
    },
    { name: 'many-replicas' },
  ]);
  // A query must always hold, unless a limit allows it to fail for a while.
  expect(limits).toEqual(['api outage 5s', 'many-replicas outage 30s', 'few-errors outage 0s']);
  expect(notify).toEqual([
    { url: 'https://hooks.example.com/${SHOP_TOKEN}', format: 'slack', when: 'always' },
  ]);
});

test('clusters are inventories, whose power commands a shell completes', () => {
  vi.stubEnv('BMC_PASSWORD', 'a secret');
  vi.stubEnv('LOGIN', 'admin');
  const { clusters } = parseSettings(
    `clusters:
  prod:
    ssh: { user: '\${LOGIN}' }
    hosts: [{ name: cp-1, address: 10.0.0.11, power: { off: 'bmc \${BMC_PASSWORD} off', on: bmc on } }]
`,
    'holdfast.yaml',
  );
  expect(clusters['prod']).toMatchObject({
    name: 'prod',
    hosts: [{ name: 'cp-1', ssh: { user: 'admin' }, power: { off: 'bmc ${BMC_PASSWORD} off' } }],
  });
});

test('every problem is reported with its place', () => {
  const yaml = `probes:
  Shop: { url: https://shop.example.com }
  api-write: { url: https://shop.example.com }
  search: { url: https://shop.example.com, evry: 1s }
  basket: { url: 'https://shop.example.com/\${NOT_SET}' }
limits:
  api outage: long
notify: [{ url: https://hooks.example.com, when: never }]
clusters:
  prod: { hosts: [{ name: cp-1 }, { name: cp-1 }] }
`;
  expect(() => parseSettings(yaml, 'holdfast.yaml')).toThrow(
    new RegExp(
      [
        'invalid settings file holdfast.yaml, 7 problems:',
        'holdfast.yaml:2:3: probes.Shop: invalid probe .*',
        'holdfast.yaml:3:3: probes.api-write: .* holdfast has a probe with this name',
        'holdfast.yaml:4:44: probes.search.evry: unknown key; did you mean every\\? .*',
        'holdfast.yaml:5:13: probes.basket.url: the environment variable NOT_SET is not set',
        'holdfast.yaml:7:3: limits.api outage: invalid limit "api outage long"',
        'holdfast.yaml:8:44: notify\\[0\\].when: found "never", expected always or problem',
        'holdfast.yaml:10:37: clusters.prod.hosts\\[1\\].name: found cp-1 twice; .*',
      ].join('\n'),
    ),
  );
});

test.each([
  ['probe: {}', 'holdfast.yaml:1:1: probe: unknown key; did you mean probes?'],
  ['probes: { a: { url: http://a, ever: 1s } }', 'unknown key; did you mean every?'],
  ['probes: { a: { url: http://a, every: 1 } }', 'found 1, expected a text'],
  ['probes: { a: { url: http://a, every: 5ms } }', 'found "5ms", expected a duration from 100ms to 60s'],
  ["notify: [{ url: '${NOT_SET}' }]", 'notify[0].url: the environment variable NOT_SET is not set'],
])('%s is refused', (yaml, words) => {
  expect(() => parseSettings(yaml, 'holdfast.yaml')).toThrow(words);
});

test('a settings file that does not exist is an error only if it was named', () => {
  const topology = join(import.meta.dirname, '../../../fixtures/topologies/reference.yaml');
  expect(() => loadSettings(topology)).toThrow('invalid settings file');
  expect(() => loadSettings('missing.yaml')).toThrow('no settings file missing.yaml');
  expect(loadSettings()).toEqual({ clusters: {}, probes: [], limits: [], notify: [] });
});

test('docs/settings.schema.json is up to date (update it with: npx vitest run --project unit harness/run/settings-file -u)', async () => {
  const config = await resolveConfig(SCHEMA);
  const schema = await format(JSON.stringify(settingsJsonSchema()), { ...config, parser: 'json' });
  await expect(schema).toMatchFileSnapshot(SCHEMA);
});
