// Huge and deeply nested files are refused with their place, and large real ones are read.
import { expect, test } from 'vitest';
import { written } from '../../test/no-lab/unit/advice/files.ts';
import { lint } from '../advise/lint-files.ts';
import { parseInventory } from '../cluster/survey/inventory.ts';
import { parseKubeconfig } from '../kube/login/kubeconfig.ts';
import { parseHaproxyCfg } from './haproxy/haproxy-cfg.ts';
import { parseYaml } from './yaml-documents.ts';

const times = (count: number, text: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => text(index)).join('');

const VRRP = 'vrrp_instance V { \n}\n';
const PROXY = 'global\n';
const TENFOLD = times(5, (n) => `k${n + 1}: &k${n + 1} [${`*k${n},`.repeat(10)}]\n`);

test.each([
  ['a long list', 'a.yaml', `hosts: [${'1,'.repeat(900_000)}]`, /a.yaml:1:\d+: too large: .*split/],
  ['a list of too many hosts', 'a.yaml', `hosts: [${'1,'.repeat(10_001)}]`, /:1:8: .*10000 items/],
  ['nested lists', 'a.yaml', `hosts:\n${'- '.repeat(20_000)}1\nvip: a`, /a.yaml:\d+:\d+: .*100 levels/],
  ['keys within keys', 'a.yaml', `${'? '.repeat(60)}a`, /:1:\d+: .*32 MiB/],
  ['aliases in many documents', 'a.yaml', `---\nk0: &k0 x\n${TENFOLD}`.repeat(20), /million values/],
  ['aliases of a long text', 'a.yaml', `a: &a ${'x'.repeat(99_000)}\nb: [${'*a,'.repeat(400)}]`, /32 MiB/],
  ['nested blocks', 'k.conf', `${VRRP}${'a {\n'.repeat(9_000)}`, /k.conf:103: .*100 levels/],
  ['many blocks', 'k.conf', `${VRRP}${`${'a{}'.repeat(3_000)}\n`.repeat(30)}`, /k.conf:25: .*200000 words/],
  ['alternatives that multiply', 'k.conf', `${VRRP}include ${'{a,b}'.repeat(40)}`, /k.conf:3: .*wildcards/],
  ['an include again and again', 'k.conf', `${VRRP}~SEQ(i, 9000) include comments`, /comments:1: .*4 MiB/],
  ['empty repetitions', 'k.conf', `${VRRP}${'~SEQ(i, 19000)\n'.repeat(9_000)}`, /k.conf:5: .*20000 lines/],
  ['nested conditions', 'h.cfg', `${PROXY}${'.if 1\n'.repeat(200)}`, /h.cfg:102: .*100 levels/],
  ['nested parentheses', 'h.cfg', `${PROXY}.if ${'('.repeat(50_000)}`, /h.cfg:2: .*condition/],
  ['a variable that doubles', 'h.cfg', `${PROXY}${'setenv A "x$A$A"\n'.repeat(40)}`, /h.cfg:\d+: .*a line/],
  ['many sections', 'h.cfg', `${PROXY}${'backend b\n'.repeat(30_000)}`, /h.cfg:20002: .*sections/],
])('a file with %s is refused', (_, name, text, message) => {
  const [path = ''] = written({ [name]: text, comments: '#'.repeat(100_000) });
  expect(() => lint([path])).toThrow(
    expect.objectContaining({
      exitCode: 3,
      message: expect.stringMatching(message),
      hint: expect.any(String),
    }),
  );
});

test('a kubeconfig has the same limits', () => {
  expect(() => parseKubeconfig(`users: ${'['.repeat(200)}`, 'config')).toThrow(/config:1:108: .*100 levels/);
});

test('an error lists only the first of many problems', () => {
  expect(() => parseInventory(`hosts: [${'1,'.repeat(500)}]`, 'a.yaml')).toThrow(
    /500 problems:\n(.+\n){50}and 450 more$/,
  );
});

test('the files of large clusters are read', () => {
  const hosts = times(5_000, (n) => `  - { name: w-${n}, address: 10.0.${n >> 8}.${n % 256} }\n`);
  expect(parseInventory(`hosts:\n${hosts}`, 'a.yaml').hosts).toHaveLength(5_000);
  const settings = times(12_000, (n) => `  setting-${n}: a\n`);
  expect(parseYaml(`kind: ConfigMap\ndata:\n${settings}`, true).mistakes).toEqual([]);
  const backends = times(5_000, (n) => `backend b${n}\n  server a 10.0.0.1:80\n`);
  expect(parseHaproxyCfg(`defaults\n  mode http\n${backends}`).backends).toHaveLength(5_000);
});
