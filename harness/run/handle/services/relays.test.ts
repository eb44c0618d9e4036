import { expect, test } from 'vitest';
import { addressOfService } from './relays.ts';

const clusterIP = '10.96.0.7';
const ports = [
  { name: 'web', port: 80 },
  { name: 'dns', port: 53, protocol: 'UDP' },
  { name: 'metrics', port: 9090, protocol: 'TCP' },
];

test.each([
  ['80', ports, 80],
  ['metrics', ports, 9090],
  [undefined, ports.slice(0, 2), 80],
])('the port %s of a Service is found', (wanted, own, port) => {
  expect(addressOfService({ spec: { clusterIP, ports: own } }, 'shop', wanted)).toEqual({
    address: clusterIP,
    port,
  });
});

test.each([
  [undefined, clusterIP, 'which has 80, 9090'],
  ['53', clusterIP, 'which has 80, 9090'],
  ['80', 'None', 'has no cluster IP'],
])('the port %s of a Service at %s is refused', (wanted, address, message) => {
  expect(() => addressOfService({ spec: { clusterIP: address, ports } }, 'shop', wanted)).toThrow(message);
});
