import { expect, test } from 'vitest';
import { HAPROXY, KEEPALIVED, written } from '../../test/no-lab/unit/advice/files.ts';
import { readClusterFiles } from './cluster-files.ts';
import { parseTopology } from './read-topology.ts';

test.each([
  ['after a colon', 'name: a\nvip:\u00a010.0.0.1\n', 'a.yaml:2:5: found a no-break space (U+00A0)'],
  ['as indentation', 'observer:\n\u00a0\u00a0name: o\n', 'a.yaml:2:1: found a no-break space (U+00A0)'],
  ['without width', 'name: a\u200b\n', 'a.yaml:1:8: found a Unicode space (U+200B)'],
])('an unusual space %s is named in the error', (_, text, message) => {
  expect(() => parseTopology(text, 'a.yaml')).toThrow(message);
});

test.each([
  ['haproxy.cfg', HAPROXY.replace('mode tcp', 'mode\u00a0tcp')],
  ['keepalived.conf', KEEPALIVED.replace('interval 2', 'interval\u00a02')],
  ['nginx.conf', 'events {}\nstream {\n\u00a0server { listen 8443; proxy_pass a:6443; }\n}\n'],
  ['talos.yaml', 'machine:\n\u00a0\u00a0type: controlplane\n'],
])('a no-break space in %s is rejected with its line', (name, text) => {
  expect(() => readClusterFiles(written({ [name]: text }))).toThrow(/:\d+:\d+: found a no-break space/);
});

test('a no-break space in a comment is harmless', () => {
  const files = written({ 'haproxy.cfg': `# 2\u00a0s\n${HAPROXY}` });
  expect(readClusterFiles(files).balancers).toHaveLength(1);
});
