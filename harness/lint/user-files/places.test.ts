import { expect, test } from 'vitest';
import { quoteLines } from './places.ts';

const quote = (line: string): string | undefined =>
  quoteLines({ read: () => `# first\n  ${line}\r\n` }, ['a.conf:2'])['a.conf:2'];

test.each(['advert_int 10', 'curl -sfk https://127.0.0.1:6443/readyz | logger'])('%s is quoted', (line) => {
  expect(quote(line)).toBe(line);
});

test.each([
  'auth_pass 1111',
  'curl -su 104711:pw https://127.0.0.1:6443/readyz',
  'curl ann:pw@localhost/readyz',
  'curl -H "X-Mine: pw" localhost',
  'curl localhost/3f786850e387550fdab836ed7e6dc881de23001b',
])('%s may hold a secret, and is not quoted', (line) => {
  expect(quote(line)).toBeUndefined();
});

test('a whole file and a line beyond its end are not quoted', () => {
  expect(quoteLines({ read: () => 'one' }, ['a.conf', 'a.conf:2'])).toEqual({});
});
