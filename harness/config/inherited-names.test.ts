// Every JavaScript object has a `constructor`, so a lookup table must not treat that name as one of its entries.
import { expect, test } from 'vitest';
import { resolveFormerName } from '../domain/former-names.ts';
import { resolveHostList } from '../domain/topology/host-lists.ts';
import { parseKubeVipSettings } from './kube-vip/settings.ts';
import { loadTopology } from './read-topology.ts';

test('"constructor" is not a former name', () => {
  expect(resolveFormerName('constructor')).toBe('constructor');
});

test('"constructor" is not a group of hosts', () => {
  expect(() => resolveHostList(loadTopology().topology, 'constructor')).toThrow('unknown host "constructor"');
});

test('"constructor" is not a flag of kube-vip', () => {
  expect(parseKubeVipSettings(['--constructor=1'], {})).toEqual({});
});
