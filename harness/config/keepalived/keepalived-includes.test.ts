import { expect, test } from 'vitest';
import { includeMatcher } from './keepalived-includes.ts';

const PATHS = ['/k/1.conf', '/k/a.conf', '/k/.a.conf', '/k/sub/a.conf', '/k/a_conf'];

test.each([
  ['/k/*.conf', ['/k/1.conf', '/k/a.conf']],
  ['/k/[0-9].conf', ['/k/1.conf']],
  ['/k/[!0-9].conf', ['/k/a.conf']],
  ['/k/{sub/a,1}.conf', ['/k/1.conf', '/k/sub/a.conf']],
  ['/k/[a.conf', []],
])('the include %s names the files that glob(3) finds', (pattern, expected) => {
  const matcher = includeMatcher(pattern, 'keepalived.conf:1');
  expect(PATHS.filter((path) => matcher.test(path))).toEqual(expected);
});
