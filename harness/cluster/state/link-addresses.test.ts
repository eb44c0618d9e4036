// Finds the interface with the host's address, regardless of its name.
import { expect, test } from 'vitest';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { findMainInterface } from './link-addresses.ts';

test('finds the interface with the host’s address', async () => {
  const host = new FakeHost('m1', '10.10.102.91').when('ip -4 -oneline address show to 10.10.102.91/32', {
    stdout:
      '3: enp1s0.7    inet 10.10.102.91/23 brd 10.10.103.255 scope global enp1s0.7\\       valid_lft forever\n',
  });
  expect(await findMainInterface(host)).toBe('enp1s0.7');
});

test('the error names the host and the missing address', async () => {
  const host = new FakeHost('m1', '10.10.102.91').when('ip', { stdout: '' });
  await expect(findMainInterface(host)).rejects.toThrow('m1 has no address 10.10.102.91');
});
