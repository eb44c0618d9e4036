import { expect, test } from 'vitest';
import { parseUserProbe } from './user-probes.ts';

test('a probe of the user requests its URL on a new connection each time', () => {
  expect(parseUserProbe('checkout=https://shop.example.com/health?full=1')).toEqual({
    name: 'checkout',
    kind: 'https',
    url: 'https://shop.example.com/health?full=1',
    connection: 'new',
    intervalMs: 500,
    timeoutMs: 2000,
    capability: 'own',
  });
});

test.each([
  ['checkout', 'expected a name and an http or https URL'],
  ['checkout=shop', 'expected a name and an http or https URL'],
  ['Check out=http://shop/', 'expected a name and an http or https URL'],
  ['shop=ftp://shop/', 'expected a name and an http or https URL'],
  ['api-write=http://shop/', 'holdfast has a probe with this name'],
  ['shop=http://me:secret@shop/', 'contains a password'],
])('%s is refused', (text, words) => {
  expect(() => parseUserProbe(text)).toThrow(words);
});
