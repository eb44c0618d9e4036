import { expect, test } from 'vitest';
import { isPublicAddress } from './sites.ts';

test.each(
  '127.0.0.1 0.0.0.0 10.1.2.3 172.16.0.1 192.168.1.1 169.254.169.254 100.100.100.200 168.63.129.16 192.0.0.192 224.0.0.1 ::1 :: fe80::1 fd00:ec2::254 ::ffff:10.0.0.1 64:ff9b::a00:1 2002:a00:1::'.split(
    ' ',
  ),
)('%s is not public', (address) => {
  expect(isPublicAddress(address)).toBe(false);
});

test.each(['172.32.0.1', '151.101.2.132', '2a04:4e42::644'])('%s is public', (address) => {
  expect(isPublicAddress(address)).toBe(true);
});
