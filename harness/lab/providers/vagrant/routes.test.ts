import { expect, test } from 'vitest';
import { parseRoutes } from './routes.ts';

test('parses all routes except the default one and its replacements by a VPN', () => {
  const json = JSON.stringify([
    { dst: 'default', gateway: '192.0.2.1', dev: 'eth0' },
    { dst: '0.0.0.0/1', dev: 'tun0' },
    { dst: '128.0.0.0/1', dev: 'tun0' },
    { dst: '172.17.0.0/16', dev: 'docker0' },
    { dst: '198.51.100.7', dev: 'tun0' },
    { type: 'blackhole', dst: '203.0.113.0/24' },
  ]);
  expect(parseRoutes(json)).toEqual([
    { cidr: '172.17.0.0/16', holder: 'a route of this machine (docker0)' },
    { cidr: '198.51.100.7/32', holder: 'a route of this machine (tun0)' },
    { cidr: '203.0.113.0/24', holder: 'a route of this machine (no interface)' },
  ]);
});

test('accepts a machine without routes', () => {
  expect(parseRoutes('')).toEqual([]);
});
