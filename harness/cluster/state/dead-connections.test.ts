import { expect, test } from 'vitest';
import { FakeHost } from '../../../test/support/hosts/fake-host.ts';
import { flushHalfOpenConnections } from './dead-connections.ts';

test('half-open connections are deleted, of one client if it is given', async () => {
  const host = new FakeHost('one').when('sh', {});
  await flushHalfOpenConnections([host]);
  await flushHalfOpenConnections([host], '10.0.0.5');
  const scripts = host.commands.map(({ argv }) => argv.at(-1));
  expect(scripts[0]).not.toContain('-s ');
  expect(scripts[1]).toContain('--state SYN_SENT -s 10.0.0.5 ');
});
